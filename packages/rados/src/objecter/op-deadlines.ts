import { setDeadline, systemClock, timers } from '@cephwire/internal'
import type { Clock } from '@cephwire/internal'

/** Minimum interval between deadline checks in milliseconds, so that timeouts are handled in batches. */
const MIN_CHECK_INTERVAL_MS = 5
/** Maximum interval between deadline checks in milliseconds. */
const MAX_CHECK_INTERVAL_MS = 200

/** An op with a deadline on the system clock; Infinity for no timeout. */
export interface Timed {
  deadline: number
  /** Milliseconds by which the deadline has been extended: the longest time that the event loop was blocked. */
  extension: number
}

/** Live collection of the in-flight ops. */
interface Pending<T> {
  readonly size: number
  values(): Iterable<T>
}

/**
 * Enforces the timeouts of all in-flight ops with a single timer. Ops that complete in time cost almost nothing.
 *
 * The timer is unref'ed while no op is in flight.
 */
export class OpDeadlines<T extends Timed> {
  readonly #pending: Pending<T>
  readonly #onTimeout: (pending: T) => void
  readonly #beforeCheck: ((now: number) => void) | undefined
  /** Time at which the next deadline check is due. */
  #nextCheckAt = Infinity
  #timer: NodeJS.Timeout | undefined
  /** The system clock, except that `setTimer()` stores its Node timer in `#timer`. */
  readonly #clock: Clock = {
    ...systemClock,
    now: () => systemClock.now(),
    setTimer: (millis, callback) => {
      this.#timer = timers.setTimeout(callback, millis)
      return () => this.close()
    }
  }
  /** Latest deadline that the running check is timing out; -Infinity between checks. */
  #checkTime = -Infinity

  /**
   * @param pending the in-flight ops
   * @param onTimeout called for each op that has timed out; must remove it from `pending`
   * @param beforeCheck called before each deadline check; may postpone deadlines
   */
  constructor(pending: Pending<T>, onTimeout: (pending: T) => void, beforeCheck?: (now: number) => void) {
    this.#pending = pending
    this.#onTimeout = onTimeout
    this.#beforeCheck = beforeCheck
  }

  /** Returns whether the running deadline check is timing this op out, possibly before its callback has been called. */
  isExpiring({ deadline }: T): boolean {
    return deadline <= this.#checkTime
  }

  /** Arms the timer for a new op. */
  opStarted({ deadline }: T): void {
    if (this.#timer === undefined || deadline < this.#nextCheckAt) this.#schedule(deadline)
    // An in-flight op keeps the process alive, even without a timeout.
    else if (this.#pending.size === 1) timerHandle(this.#timer)?.ref()
  }

  /** Lets the process exit if the last op has completed. */
  opFinished(): void {
    if (this.#pending.size === 0) timerHandle(this.#timer)?.unref()
  }

  /** Cancels the timer. */
  close(): void {
    timers.clearTimeout(this.#timer)
  }

  #schedule(at: number): void {
    timers.clearTimeout(this.#timer)
    const now = systemClock.now()
    this.#nextCheckAt = Math.min(Math.max(at, now), now + MAX_CHECK_INTERVAL_MS)
    setDeadline(this.#clock, this.#nextCheckAt - now, this.#check)
  }

  readonly #check = (now: number, lag: number): void => {
    this.#nextCheckAt = Infinity
    this.#timer = undefined
    if (lag > 0) for (const pending of this.#pending.values()) extendDeadline(pending, lag)
    this.#beforeCheck?.(now)
    this.#checkTime = now
    for (const pending of [...this.#pending.values()]) if (pending.deadline <= now) this.#onTimeout(pending)
    this.#checkTime = -Infinity
    let next = Infinity
    for (const { deadline } of this.#pending.values()) next = Math.min(next, deadline)
    if (this.#pending.size > 0) this.#schedule(Math.max(next, now + MIN_CHECK_INTERVAL_MS))
  }
}

/**
 * Extends a deadline by the time that the event loop was blocked, because the op may not even have been sent. Only the
 * longest block counts: their sum would postpone the timeout for as long as the process is busy.
 */
function extendDeadline(pending: Timed, lag: number): void {
  if (lag <= pending.extension) return
  pending.deadline += lag - pending.extension
  pending.extension = lag
}

/** Returns the timer if it supports ref() and unref(). In workerd, setTimeout() returns a number. */
function timerHandle(timer: NodeJS.Timeout | number | undefined): NodeJS.Timeout | undefined {
  return typeof timer === 'object' ? timer : undefined
}
