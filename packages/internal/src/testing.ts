import { abortable } from './clock.js'
import type { Clock } from './clock.js'

/** A clock that stands still until it is moved. */
export interface FakeClock extends Clock {
  /** Moves on by `millis`. Wakes sleepers in the order of their time, and lets each one act before the next. */
  advance(millis: number): Promise<void>
  /** How many sleep. */
  readonly sleepers: number
}

/**
 * A clock for simulations: time stands still while anything can run, then jumps to the next sleeper.
 *
 * It notices promises and those who sleep on it. It does not wait for real sockets, files or timers.
 */
export interface VirtualClock extends FakeClock {
  /**
   * Lets time pass until a promise settles.
   *
   * @param limit milliseconds that may pass. Default: any time
   * @returns what it resolves to
   * @throws what it rejects with; an Error when it would wait for ever or beyond the limit
   */
  run<T>(promise: Promise<T>, limit?: number): Promise<T>
}

/** @param start milliseconds that `now()` says at first */
export function createFakeClock(start = 0): FakeClock {
  return createClock(start, async () => {
    // Several layers of promises, and what sockets have to say.
    for (let i = 0; i < 4; i++) await new Promise(resolve => setImmediate(resolve))
  })
}

/** @param start milliseconds that `now()` says at first */
export function createVirtualClock(start = 0): VirtualClock {
  // Comes after all promises and all ticks, whatever those start.
  return createClock(start, () => new Promise(resolve => setImmediate(resolve)))
}

interface Sleeper {
  readonly until: number
  readonly wake: () => void
}

/** @param settle lets everything run that can */
function createClock(now: number, settle: () => Promise<void>): VirtualClock {
  /** The next one first. Those of one time are in the order in which they came. */
  const sleepers: Sleeper[] = []

  /** @returns false if nobody wakes up to then */
  const wakeNext = (end: number): boolean => {
    const next = sleepers[0]
    if (next === undefined || next.until > end) return false
    sleepers.shift()
    now = Math.max(now, next.until)
    next.wake()
    return true
  }

  return {
    now: () => now,
    get sleepers() {
      return sleepers.length
    },
    sleep: (millis, { signal } = {}) =>
      abortable(signal, wake => {
        const sleeper = { until: now + Math.max(0, millis), wake }
        sleepers.splice(sleepers.findLastIndex(({ until }) => until <= sleeper.until) + 1, 0, sleeper)
        return () => void sleepers.splice(sleepers.indexOf(sleeper), 1)
      }),
    async run(promise, limit = Infinity) {
      const end = now + limit
      const outcome = { settled: false }
      const note = (): void => void (outcome.settled = true)
      promise.then(note, note)
      for (await settle(); !outcome.settled; await settle()) {
        if (wakeNext(end)) continue
        const why = sleepers.length === 0 ? 'nobody sleeps any more' : `${limit} ms have passed`
        throw new Error(`The promise does not settle: ${why}`)
      }
      return promise
    },
    async advance(millis) {
      const end = now + millis
      for (await settle(); wakeNext(end); await settle());
      now = end
      await settle()
    }
  }
}
