/*
  Timers and cancellation. All waiting goes through a Clock, so that tests can inject one.
*/
import { timers } from './timers.js'

/** Source of time and timers. Tests inject a fake clock so that they need not wait. */
export interface Clock {
  /** Returns monotonic time in milliseconds, from an arbitrary origin. */
  now(): number
  /**
   * Resolves after `millis` milliseconds.
   * @throws the signal's reason if the signal is aborted first
   */
  sleep(millis: number, options?: { readonly signal?: AbortSignal }): Promise<void>
  /**
   * Calls `callback` after `millis` milliseconds. Optional; cheaper than `sleep()`.
   * @returns a function that cancels the timer
   */
  setTimer?(millis: number, callback: () => void): () => void
}

/** Maximum delay of setTimeout(). A longer delay fires immediately. */
const MAX_TIMEOUT_MS = 0x7fffffff

export interface SystemClockOptions {
  /** Whether pending timers keep the process alive. Default: true. */
  readonly ref?: boolean
}

/** The process's monotonic clock. Its timers keep the process alive. */
export const systemClock: Clock = createSystemClock()

/** Creates a clock like {@link systemClock}, optionally with unref'd timers. */
export function createSystemClock({ ref = true }: SystemClockOptions = {}): Clock {
  const setTimer = (millis: number, callback: () => void): (() => void) => {
    const timer = timers.setTimeout(callback, Math.min(Math.max(millis, 0), MAX_TIMEOUT_MS))
    // oxlint-disable-next-line typescript/no-unnecessary-condition -- timers are numbers in workerd
    if (!ref) timer.unref?.()
    return () => timers.clearTimeout(timer)
  }
  return {
    now: () => {
      // Not performance.now(): loading its Node module takes as long as reading ceph.conf and the keyring.
      const [seconds, nanos] = timers.hrtime()
      return seconds * 1000 + nanos / 1e6
    },
    sleep: (millis, { signal } = {}) => abortable(signal, resolve => setTimer(millis, resolve)),
    setTimer
  }
}

/** Shared abort reason of cancelled timers. Without a reason, Node creates a DOMException, which is slow. */
const CANCELLED = new Error('Done')

/**
 * Calls `callback` after `millis` milliseconds, using `sleep()` if the clock has no `setTimer()`.
 * @returns a function that cancels the timer
 */
export function setTimer(clock: Clock, millis: number, callback: () => void): () => void {
  if (clock.setTimer !== undefined) return clock.setTimer(millis, callback)
  const cancel = new AbortController()
  clock.sleep(millis, { signal: cancel.signal }).then(callback, () => undefined)
  return () => cancel.abort(CANCELLED)
}

/** Timer lag above which the process counts as having been suspended or blocked. */
const MAX_TIMER_LAG_MS = 50

/**
 * Sets a timer that judges a peer's silence. If it fires late, the process was suspended or blocked, and the reply may be waiting
 * unread. The callback is then postponed once, by the lag or by `graceMs` if that is less.
 *
 * @param callback receives the clock time up to which input has been read, and the lag; 0 if the timer was on time
 * @returns a function that cancels the timer
 */
export function setDeadline(
  clock: Clock,
  millis: number,
  callback: (readUntil: number, lag: number) => void,
  graceMs = 1
): () => void {
  const due = clock.now() + Math.max(millis, 0)
  let cancel = setTimer(clock, millis, () => {
    const now = clock.now()
    const lag = now - due
    if (lag <= MAX_TIMER_LAG_MS) callback(now, 0)
    else cancel = setTimer(clock, Math.min(lag, graceMs), () => callback(now, lag))
  })
  return () => cancel()
}

/**
 * Sets the timeout of a call, so that a pause of the process does not fail a call whose reply is waiting unread. The timeout runs
 * in two halves. A pause that begins in the first leaves all of the second, even if it ends just when the timeout is due. A pause
 * that outlasts the second postpones the callback as `setDeadline()` does.
 *
 * @returns a function that cancels the timer
 */
export function setCallTimeout(clock: Clock, millis: number, callback: () => void): () => void {
  const half = Math.floor(millis / 2)
  let cancel = setTimer(clock, half, () => {
    cancel = setDeadline(clock, millis - half, callback, millis)
  })
  return () => cancel()
}

/** The abort callbacks of a signal. They share one event listener, because Node warns about more than ten. */
interface AbortCallbacks {
  readonly callbacks: Set<() => void>
  readonly listener: () => void
}

/**
 * Symbol of the property in which an AbortSignal stores its abort callbacks. A property is used instead of a WeakMap,
 * because V8 would keep the WeakMap's callbacks, and the client that they reference, alive until a major garbage
 * collection.
 */
const abortCallbacks = Symbol('waiting')

interface TrackedSignal extends AbortSignal {
  [abortCallbacks]?: AbortCallbacks | undefined
}

/**
 * Registers a callback for the abort of a signal. As with an event listener, the callback is not called if the signal
 * is already aborted.
 * @returns a function that unsubscribes
 */
export function onAbort(signal: TrackedSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined
  signal[abortCallbacks] ??= listen(signal)
  const { callbacks, listener } = signal[abortCallbacks]
  // The wrapper allows the same callback to be registered several times.
  const entry = (): void => callback()
  callbacks.add(entry)
  return () => {
    if (!callbacks.delete(entry) || callbacks.size > 0) return
    signal.removeEventListener('abort', listener)
    signal[abortCallbacks] = undefined
  }
}

function listen(signal: TrackedSignal): AbortCallbacks {
  const callbacks = new Set<() => void>()
  const listener = (): void => {
    signal[abortCallbacks] = undefined
    for (const callback of callbacks) callback()
  }
  signal.addEventListener('abort', listener, { once: true })
  return { callbacks, listener }
}

/**
 * Creates a promise that rejects with the signal's reason as soon as the signal is aborted.
 * @param start starts the operation and returns a function that cancels it; not called if the signal is already aborted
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
    const unsubscribe = onAbort(signal, () => {
      cancel()
      reject(signal.reason as Error)
    })
    const cancel = start(
      value => {
        unsubscribe()
        resolve(value)
      },
      error => {
        unsubscribe()
        reject(error)
      }
    )
  })
}

/** Timeout and abort signals of {@link withDeadline}. */
interface DeadlineInit {
  readonly clock: Clock
  /** Timeout in milliseconds. Default: none. */
  readonly timeout?: number | undefined
  /** Called when the timeout expires. Returns the error to abort with, or undefined to restart the timer. */
  readonly onTimeout: () => Error | undefined
  /** The caller's signals. An abort of any of them aborts the operation with the same reason. */
  readonly signals?: readonly (AbortSignal | undefined)[]
}

/**
 * Runs an operation with a signal that is aborted when the timeout expires or one of the caller's signals is aborted.
 * Until it settles, `run` may call `restartTimer` at each step, so that the timeout limits a step instead of the whole.
 * @throws The timeout error or the caller's abort reason, instead of the secondary error that the abort causes in
 *   `run`.
 */
export async function withDeadline<T>(
  { clock, timeout, onTimeout, signals = [] }: DeadlineInit,
  run: (signal: AbortSignal, restartTimer: () => void) => Promise<T>
): Promise<T> {
  for (const signal of signals) signal?.throwIfAborted()
  const controller = new AbortController()
  const unsubscribe = signals.map(signal => onAbort(signal, () => controller.abort(signal?.reason)))
  let cancelTimer: (() => void) | undefined
  const startTimer = (): void => {
    if (timeout === undefined) return
    cancelTimer?.()
    cancelTimer = setDeadline(clock, timeout, () => {
      const error = onTimeout()
      if (error === undefined) startTimer()
      else controller.abort(error)
    })
  }
  startTimer()
  try {
    return await run(controller.signal, startTimer)
  } catch (error) {
    throw controller.signal.aborted ? controller.signal.reason : error
  } finally {
    cancelTimer?.()
    for (const stop of unsubscribe) stop()
  }
}

/**
 * Settles like the promise, or rejects as soon as the signal is aborted. The work behind the promise is not cancelled.
 * @throws the signal's reason, even if the promise has already settled
 */
export function raceSignal<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise
  // The caller has handed the promise over, so its rejection must not count as unhandled.
  if (signal.aborted) promise.catch(() => undefined)
  return abortable(signal, (resolve, reject) => onSettled(promise, resolve, reject))
}

interface Reaction {
  resolve(value: unknown): void
  reject(error: unknown): void
}

const reactionsByPromise = new WeakMap<Promise<unknown>, Set<Reaction>>()

/**
 * Does the same as `promise.then()`, and returns a function that removes the callbacks. Otherwise a promise that stays pending
 * would retain every caller that has given up on it.
 */
export function onSettled<T>(
  promise: Promise<T>,
  resolve: (value: T) => void,
  reject: (error: Error) => void
): () => void {
  const reactions = reactionsByPromise.get(promise) ?? createReactions(promise)
  const reaction = { resolve, reject }
  reactions.add(reaction)
  return () => void reactions.delete(reaction)
}

function createReactions(promise: Promise<unknown>): Set<Reaction> {
  const reactions = new Set<Reaction>()
  const settle = (how: keyof Reaction) => (result: unknown) => {
    reactionsByPromise.delete(promise)
    for (const reaction of reactions) reaction[how](result)
  }
  promise.then(settle('resolve'), settle('reject'))
  reactionsByPromise.set(promise, reactions)
  return reactions
}

/**
 * Destroys a stream with the signal's reason. The option `signal` of node:stream would wrap that in an AbortError.
 * @returns the stream
 */
export function destroyOnAbort<
  Stream extends { destroy(error: Error): unknown; once(event: 'close', listener: () => void): unknown }
>(stream: Stream, signal: AbortSignal | undefined): Stream {
  if (signal === undefined) return stream
  const destroy = (): void => void stream.destroy(signal.reason as Error)
  if (signal.aborted) timers.queueMicrotask(destroy)
  else stream.once('close', onAbort(signal, destroy))
  return stream
}

/**
 * Runs the graceful part of `close({ signal, timeout })`, and calls `destroy` if the signal is aborted or the timeout
 * expires first. A timeout of 0 is no limit.
 *
 * @param close must settle once `destroy` has been called
 * @throws the error of `close`; the signal's reason
 */
export async function closeOrDestroy(
  { signal, timeout = 0 }: { readonly signal?: AbortSignal | undefined; readonly timeout?: number | undefined },
  {
    clock,
    close,
    destroy
  }: { readonly clock: Clock; readonly close: () => Promise<unknown>; readonly destroy: () => unknown }
): Promise<void> {
  if (signal?.aborted === true) destroy()
  const cancels = [onAbort(signal, destroy), ...(timeout > 0 ? [setCallTimeout(clock, timeout, destroy)] : [])]
  try {
    await close()
  } finally {
    for (const cancel of cancels) cancel()
  }
  signal?.throwIfAborted()
}
