import { systemClock } from '@cephwire/internal'

/** Minimum interval between deadline checks in milliseconds, so that timeouts are handled in batches. */
const MIN_CHECK_INTERVAL_MS = 5
/** Maximum interval between deadline checks in milliseconds. */
const MAX_CHECK_INTERVAL_MS = 200
/** Timer lag in milliseconds above which the event loop is considered to have been blocked. */
const BLOCKED_LAG_MS = 50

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
 * Uses a Node timer rather than a Clock, so that it can be unref'ed while no op is in flight.
 */
export class OpDeadlines<T extends Timed> {
  readonly #pending: Pending<T>
  readonly #onTimeout: (pending: T) => void
  readonly #beforeCheck: ((now: number) => void) | undefined
  /** Time at which the next deadline check is due. */
  #nextCheckAt = Infinity
  #timer: NodeJS.Timeout | undefined
  /** Time of the last deadline check. The event loop has read the replies that had arrived by then. */
  #lastCheckAt = -Infinity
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
    clearTimeout(this.#timer)
  }

  #schedule(at: number): void {
    clearTimeout(this.#timer)
    const now = systemClock.now()
    this.#nextCheckAt = Math.min(Math.max(at, now), now + MAX_CHECK_INTERVAL_MS)
    this.#timer = setTimeout(this.#check, this.#nextCheckAt - now)
  }

  readonly #check = (): void => {
    const now = systemClock.now()
    const lag = now - this.#nextCheckAt
    const wasBlocked = lag > BLOCKED_LAG_MS
    // After a blocked event loop, replies may be unread. What has become due since the last check waits for the next.
    const due = wasBlocked ? this.#lastCheckAt : now
    this.#lastCheckAt = now
    this.#nextCheckAt = Infinity
    this.#timer = undefined
    this.#beforeCheck?.(now)
    this.#checkTime = due
    for (const pending of [...this.#pending.values()]) {
      if (pending.deadline <= due) this.#onTimeout(pending)
      else if (wasBlocked) extendDeadline(pending, lag)
    }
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
