import { availableParallelism, loadavg } from 'node:os'
import { performance } from 'node:perf_hooks'
import { setImmediate } from 'node:timers/promises'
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

/** Installs fake timers that Cephwire's packages follow too. They ignore those of a plain `install()`. */
export function installFakeTimers(config?: Parameters<typeof install>[0]): ReturnType<typeof install> {
  // See packages/internal/src/timers.ts. The object is missing if the test has loaded no package.
  const timers = (Reflect.get(globalThis, Symbol.for('cephwire.timers')) ?? {}) as object
  const real = { ...timers }
  // The tests and their hooks import node:timers/promises to wait in real time.
  const clock = install({ shouldSyncBuiltinESMExports: false, ...config })
  Object.assign(timers, { setTimeout, clearTimeout, hrtime: process.hrtime })
  const uninstall = clock.uninstall.bind(clock)
  clock.uninstall = () => {
    Object.assign(timers, real)
    return uninstall()
  }
  return clock
}

/**
 * Lets setTimeout() and the system clock advance by at most `stepMs` milliseconds in each turn of the event loop, so that no
 * timeout expires because the process was preempted. For clients without a clock option whose servers are in this
 * process.
 *
 * @returns A function that restores real time. Timers that are still pending then never fire.
 */
export function stepTime(stepMs = 1): () => void {
  const uptimeMs = Number(process.hrtime.bigint() / 1_000_000n)
  const clock = installFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'], shouldClearNativeTimers: true })
  // A fake clock starts at 0. A client that has connected before would wait for the machine's uptime before it reconnects.
  clock.tick(uptimeMs + 1)
  const steps = setInterval(() => clock.tick(stepMs), 1)
  return () => {
    clearInterval(steps)
    clock.uninstall()
  }
}

/** Time that passes only on request, and then jumps from timer to timer. */
export interface SimulatedTime {
  advance(millis: number): Promise<void>
  /** Lets time pass as in a paused process: the timers that were due meanwhile all fire at the end, before any input is read. */
  pause(millis: number): void
  /** Advances the time until the promise settles, for at most ten minutes. */
  run<T>(promise: Promise<T>): Promise<T>
  /** Advances the time like `run()`, and returns the milliseconds that have passed. */
  measure(promise: Promise<unknown>): Promise<number>
}

const MAX_SIMULATED_RUN_MS = 600_000

/** Simulates setTimeout(), Date and the system clock in the calling suite. For clients and servers on a memory network. */
export function useSimulatedTime(): SimulatedTime {
  let clock: ReturnType<typeof install>
  before(() => {
    clock = installFakeTimers({
      now: Date.now(),
      toFake: ['setTimeout', 'clearTimeout', 'hrtime', 'Date'],
      shouldClearNativeTimers: true
    })
  })
  after(() => clock.uninstall())

  async function measure(promise: Promise<unknown>): Promise<number> {
    const start = clock.now
    const settled: { at?: number } = {}
    void Promise.allSettled([promise]).then(() => (settled.at = clock.now))
    for (;;) {
      // Work that waits for setImmediate() takes no time.
      for (let turn = 0; turn < 4; turn++) await setImmediate()
      if (settled.at !== undefined) break
      if (clock.now - start > MAX_SIMULATED_RUN_MS) throw new Error('The promise has not settled in simulated time')
      clock.next()
    }
    await promise
    return settled.at - start
  }

  return {
    measure,
    pause: millis => void clock.jump(millis),
    run: promise => measure(promise).then(() => promise),
    advance: async millis => {
      await measure(new Promise(resolve => setTimeout(resolve, millis)))
    }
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
