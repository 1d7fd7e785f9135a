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
  /**
   * Remaining grace time in milliseconds, granted after a blocked event loop so that a pending reply can still be read.
   */
  grace: number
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
  /** Time at which the next deadline check is due. */
  #nextCheckAt = Infinity
  #timer: NodeJS.Timeout | undefined
  /** Time of the deadline check that is currently running; -Infinity between checks. */
  #checkTime = -Infinity

  /**
   * @param pending the in-flight ops
   * @param onTimeout called for each op that has timed out; must remove it from `pending`
   */
  constructor(pending: Pending<T>, onTimeout: (pending: T) => void) {
    this.#pending = pending
    this.#onTimeout = onTimeout
  }

  /** Returns whether the running deadline check is timing this op out, possibly before its callback has been called. */
  isExpiring({ deadline }: T): boolean {
    return deadline <= this.#checkTime
  }

  /** Arms the timer for a new op. */
  opStarted({ deadline }: T): void {
    if (deadline < this.#nextCheckAt) this.#schedule(deadline)
    // An in-flight op keeps the process alive.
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
    if (lag > BLOCKED_LAG_MS) for (const pending of this.#pending.values()) extendDeadline(pending, lag, now)
    this.#nextCheckAt = Infinity
    this.#timer = undefined
    this.#checkTime = now
    for (const pending of [...this.#pending.values()]) if (pending.deadline <= now) this.#onTimeout(pending)
    this.#checkTime = -Infinity
    let next = Infinity
    for (const { deadline } of this.#pending.values()) next = Math.min(next, deadline)
    if (next < Infinity) this.#schedule(Math.max(next, now + MIN_CHECK_INTERVAL_MS))
  }
}

/**
 * Extends a deadline by the time that the event loop was blocked. An op that would still expire gets grace time for its
 * reply.
 */
function extendDeadline(pending: Timed, lag: number, now: number): void {
  pending.deadline += lag
  if (pending.deadline > now) return
  const more = Math.min(lag, pending.grace)
  pending.deadline += more
  pending.grace -= more
}

/** Returns the timer if it supports ref() and unref(). In workerd, setTimeout() returns a number. */
function timerHandle(timer: NodeJS.Timeout | number | undefined): NodeJS.Timeout | undefined {
  return typeof timer === 'object' ? timer : undefined
}
