/*
  Timers and cancellation. All waiting goes through a Clock, so that tests can inject one.
*/

/** Time, injected so that tests need not wait. */
export interface Clock {
  /** Milliseconds of a clock that never goes back. Its zero has no meaning. */
  now(): number
  /**
   * Resolves after `millis` milliseconds.
   *
   * @throws the signal's reason when it is aborted first
   */
  sleep(millis: number, options?: { readonly signal?: AbortSignal }): Promise<void>
  /**
   * Calls back after `millis` milliseconds, which costs less than `sleep`. A clock may do without it.
   *
   * @returns a function that cancels the timer
   */
  setTimer?(millis: number, callback: () => void): () => void
}

/** setTimeout fires at once for anything longer. */
const MAX_TIMEOUT = 0x7fffffff

export interface SystemClockOptions {
  /** Whether its timers keep the process alive. Default true. */
  readonly ref?: boolean
}

/** The process's monotonic clock. Its timers keep the process alive. */
export const systemClock: Clock = createSystemClock()

/** A clock like {@link systemClock}, with other options. */
export function createSystemClock({ ref = true }: SystemClockOptions = {}): Clock {
  const setTimer = (millis: number, callback: () => void): (() => void) => {
    const timer = setTimeout(callback, Math.min(Math.max(millis, 0), MAX_TIMEOUT))
    // eslint-disable-next-line @typescript-eslint/no-unnecessary-condition -- timers are numbers in workerd
    if (!ref) timer.unref?.()
    return () => clearTimeout(timer)
  }
  return {
    now: () => {
      // performance.now() loads a module of Node that takes as long as the configuration and the keyring.
      const [seconds, nanos] = process.hrtime()
      return seconds * 1000 + nanos / 1e6
    },
    sleep: (millis, { signal } = {}) => abortable(signal, resolve => setTimer(millis, resolve)),
    setTimer
  }
}

/** The reason of an abort that nobody sees. Without one, Node makes a DOMException, which is slow. */
const DONE = new Error('Done')

/** Calls back after a time, by any clock. @returns a function that cancels the timer */
export function setTimer(clock: Clock, millis: number, callback: () => void): () => void {
  if (clock.setTimer !== undefined) return clock.setTimer(millis, callback)
  const cancel = new AbortController()
  clock.sleep(millis, { signal: cancel.signal }).then(callback, () => undefined)
  return () => cancel.abort(DONE)
}

/** Those who wait for a signal. However many they are, it has one listener: Node warns about more than ten. */
interface Waiting {
  readonly callbacks: Set<() => void>
  readonly listener: () => void
}

/**
 * Where a signal has them. In a WeakMap they would survive each minor garbage collection, and with them all that they know:
 * a whole client.
 */
const waiting = Symbol('waiting')

interface Awaited extends AbortSignal {
  [waiting]?: Waiting | undefined
}

/**
 * Calls back when a signal is aborted. Like a listener, it is not called if that has happened before.
 *
 * @returns stops waiting
 */
export function onAbort(signal: Awaited | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined
  const { callbacks, listener } = (signal[waiting] ??= listen(signal))
  // The same callback may wait several times.
  const entry = (): void => callback()
  callbacks.add(entry)
  return () => {
    if (!callbacks.delete(entry) || callbacks.size > 0) return
    signal.removeEventListener('abort', listener)
    signal[waiting] = undefined
  }
}

function listen(signal: Awaited): Waiting {
  const callbacks = new Set<() => void>()
  const listener = (): void => {
    signal[waiting] = undefined
    for (const callback of callbacks) callback()
  }
  signal.addEventListener('abort', listener, { once: true })
  return { callbacks, listener }
}

/**
 * A promise that rejects with the signal's reason as soon as it is aborted.
 *
 * @param start starts what is waited for, unless the signal is aborted already; returns what to do if it is given up
 */
export function abortable<T>(
  signal: AbortSignal | undefined,
  start: (resolve: (value: T) => void, reject: (error: Error) => void) => () => void
): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal === undefined) {
      start(resolve, reject)
      return
    }
    signal.throwIfAborted()
    const stopWaiting = onAbort(signal, () => {
      giveUp()
      reject(signal.reason as Error)
    })
    const giveUp = start(
      value => {
        stopWaiting()
        resolve(value)
      },
      error => {
        stopWaiting()
        reject(error)
      }
    )
  })
}

/** What ends {@link withDeadline} early. */
interface DeadlineInit {
  readonly clock: Clock
  /** Milliseconds. Default: no limit. */
  readonly timeout?: number | undefined
  /** Makes the error for the end of the time; undefined: begins the time anew. */
  readonly late: () => Error | undefined
  /** Each of them ends it too, with its reason. */
  readonly signals?: readonly (AbortSignal | undefined)[]
}

/**
 * Runs something with a signal that is aborted when the time is over, or by one of the caller's signals.
 *
 * @throws the reason once the signal is aborted: it says more than the error that it causes in `run`
 */
export async function withDeadline<T>(
  { clock, timeout, late, signals = [] }: DeadlineInit,
  run: (signal: AbortSignal) => Promise<T>
): Promise<T> {
  for (const signal of signals) signal?.throwIfAborted()
  const giveUp = new AbortController()
  const stopWaiting = signals.map(signal => onAbort(signal, () => giveUp.abort(signal?.reason)))
  let stopTime: (() => void) | undefined
  const begin = (timeout: number): void => {
    stopTime = setTimer(clock, timeout, () => {
      const error = late()
      if (error === undefined) begin(timeout)
      else giveUp.abort(error)
    })
  }
  if (timeout !== undefined) begin(timeout)
  try {
    return await run(giveUp.signal)
  } catch (error) {
    throw giveUp.signal.aborted ? giveUp.signal.reason : error
  } finally {
    stopTime?.()
    for (const stop of stopWaiting) stop()
  }
}
