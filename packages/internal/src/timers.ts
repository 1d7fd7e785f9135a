/*
  The real timers, which the fake timers of a test runner do not replace

  A client talks to real sockets, and outlives a test. A fake timer would never fire, or be dropped when the test ends, and the
  client would stop sending or lose its timeouts for good. The functions are therefore captured when this module loads, or, if
  they are fake at that time, at their first use after the real ones are back.
*/
import nodeTimers, { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from 'node:timers'

/** Node's functions for scheduling and monotonic time. */
export interface Timers {
  readonly setTimeout: (callback: () => void, millis: number) => NodeJS.Timeout
  readonly clearTimeout: (timer: NodeJS.Timeout | undefined) => void
  readonly setInterval: (callback: () => void, millis: number) => NodeJS.Timeout
  readonly clearInterval: (timer: NodeJS.Timeout | undefined) => void
  readonly setImmediate: (callback: () => void) => void
  readonly nextTick: (callback: () => unknown) => void
  readonly queueMicrotask: (callback: () => void) => void
  readonly hrtime: () => readonly [seconds: number, nanos: number]
}

/** Returns whether a function is from @sinonjs/fake-timers, which Jest can install before any module loads. */
const isFake = (method: 'nextTick' | 'hrtime'): boolean => 'clock' in process[method]

type Schedulers = Omit<Timers, 'nextTick' | 'queueMicrotask' | 'hrtime'>

/** Returns whether none of the functions is from @sinonjs/fake-timers, or from node:test, whose fakes have other names. */
const areReal = (functions: Schedulers): boolean =>
  (['setTimeout', 'setInterval', 'setImmediate'] as const).every(
    name => functions[name].name === name && !('clock' in functions[name])
  )

function captureSchedulers(): Schedulers {
  let captured: Schedulers = { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate }
  if (areReal(captured)) return captured
  const current = (): Schedulers => {
    if (!areReal(captured)) captured = { ...nodeTimers }
    return captured
  }
  return {
    setTimeout: (callback, millis) => current().setTimeout(callback, millis),
    clearTimeout: timer => current().clearTimeout(timer),
    setInterval: (callback, millis) => current().setInterval(callback, millis),
    clearInterval: timer => current().clearInterval(timer),
    setImmediate: callback => current().setImmediate(callback)
  }
}

function captureTimers(): Timers {
  const schedulers = captureSchedulers()
  return {
    ...schedulers,
    nextTick: isFake('nextTick') ? schedulers.setImmediate : process.nextTick.bind(process),
    queueMicrotask: callback => void Promise.resolve().then(callback),
    hrtime: isFake('hrtime') ? () => [process.uptime(), 0] : process.hrtime
  }
}

/** Key under which all copies of this package share the timers. Cephwire's own tests simulate time through it. */
const TIMERS = Symbol.for('cephwire.timers')

const shared = globalThis as unknown as Record<symbol, Timers | undefined>
shared[TIMERS] ??= captureTimers()

export const timers: Timers = shared[TIMERS]

/** Resolves in the next turn of the event loop, after pending I/O. */
export const nextTurn = (): Promise<void> => new Promise(resolve => timers.setImmediate(resolve))
