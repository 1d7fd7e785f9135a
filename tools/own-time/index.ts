import { availableParallelism, loadavg } from 'node:os'
import { performance } from 'node:perf_hooks'
import { install } from '@sinonjs/fake-timers'

/**
 * Starts a timer that counts this process's CPU time and idle time, but not the time for which it is preempted. Time
 * limits in tests then hold on a busy machine.
 *
 * @returns A function that returns the elapsed milliseconds.
 */
export function ownTime(): () => number {
  const [start, cpu, loop] = [performance.now(), process.cpuUsage(), performance.eventLoopUtilization()]
  return () => {
    const { user, system } = process.cpuUsage(cpu)
    const { idle } = performance.eventLoopUtilization(loop)
    // CPU time includes the concurrent garbage collector threads.
    return idle + Math.min((user + system) / 1000, performance.now() - start - idle)
  }
}

/**
 * Lets setTimeout() and the system clock advance by at most `stepMs` milliseconds in each turn of the event loop, so that no
 * timeout expires because the process was preempted. For clients without a clock option whose servers are in this
 * process.
 *
 * @returns A function that restores real time. Timers that are still pending then never fire.
 */
export function stepTime(stepMs = 1): () => void {
  const clock = install({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'], shouldClearNativeTimers: true })
  const steps = setInterval(() => clock.tick(stepMs), 1)
  return () => {
    clearInterval(steps)
    clock.uninstall()
  }
}

/** Duration of {@link standardWork} in milliseconds on the reference machine. */
const STANDARD_MILLIS = 18
const ROUNDS = 10

function standardWork(): number {
  const numbers = new Map<string, number>()
  for (let i = 0; i < 60_000; i++) numbers.set(`key ${i} of many`, i)
  let sum = 0
  for (const [key, value] of numbers) sum += key.length + value
  return sum
}

/**
 * Returns how many times slower this machine currently is than the reference machine, at least 1. Contention inflates
 * even the CPU time of a process.
 */
export function slowness(): number {
  let least = Infinity
  for (let i = 0; i < ROUNDS; i++) {
    const taken = ownTime()
    standardWork()
    least = Math.min(least, taken())
  }
  return Math.max(1, least / STANDARD_MILLIS)
}

/**
 * Scales a time limit that includes work of Ceph's daemons, whose preemption {@link ownTime} cannot exclude: five times
 * as long while other processes compete for the CPUs, as they do in `npm test`.
 */
export function scaleTimeout(millis: number): number {
  const isBusy = process.env['CI'] !== undefined || loadavg()[0]! > availableParallelism() / 2
  return isBusy ? 5 * millis : millis
}
