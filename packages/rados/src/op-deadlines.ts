import { systemClock } from '@cephwire/internal'

/** Milliseconds by which a deadline may be looked at too late, so that many of them are looked at together. */
const TOGETHER = 5
/** Milliseconds from one look to the next at most. */
const LOOK = 200
/** Milliseconds by which a look is late only if this process was busy. */
const BUSY = 50

/** What has a deadline, by the clock; Infinity for none. */
export interface Timed {
  deadline: number
  /** Milliseconds that it may have beyond, after a time in which this process was busy and heard no answer. */
  spare: number
}

/** What waits at any time. */
interface Pending<T> {
  readonly size: number
  values(): Iterable<T>
}

/**
 * One timer for the deadlines of many operations. Nearly all are over long before, and then cost nothing.
 *
 * It is a timer of Node, not of a Clock: it keeps the process alive only while something waits.
 */
export class OpDeadlines<T extends Timed> {
  readonly #pending: Pending<T>
  readonly #late: (pending: T) => void
  /** When the next look is due. */
  #at = Infinity
  #timer: NodeJS.Timeout | undefined
  /** Deadlines up to here are over. */
  #over = -Infinity

  /**
   * @param pending what waits at any time
   * @param late called for what has waited too long, and takes it from there
   */
  constructor(pending: Pending<T>, late: (pending: T) => void) {
    this.#pending = pending
    this.#late = late
  }

  /** Whether something is late in this moment: of many, one is called back after the other. */
  isLate({ deadline }: T): boolean {
    return deadline <= this.#over
  }

  /** Something has begun to wait. */
  begun({ deadline }: T): void {
    if (deadline < this.#at) this.#wake(deadline)
    // Whoever waits keeps the process alive.
    else if (this.#pending.size === 1) timerHandle(this.#timer)?.ref()
  }

  /** Something does not wait any more. */
  ended(): void {
    if (this.#pending.size === 0) timerHandle(this.#timer)?.unref()
  }

  /** Looks at nothing any more. */
  end(): void {
    clearTimeout(this.#timer)
  }

  #wake(at: number): void {
    clearTimeout(this.#timer)
    const now = systemClock.now()
    this.#at = Math.min(Math.max(at, now), now + LOOK)
    this.#timer = setTimeout(this.#look, this.#at - now)
  }

  readonly #look = (): void => {
    const now = systemClock.now()
    const missed = now - this.#at
    if (missed > BUSY) for (const pending of this.#pending.values()) putOff(pending, missed, now)
    this.#at = Infinity
    this.#timer = undefined
    this.#over = now
    for (const pending of [...this.#pending.values()]) if (pending.deadline <= now) this.#late(pending)
    this.#over = -Infinity
    let next = Infinity
    for (const { deadline } of this.#pending.values()) next = Math.min(next, deadline)
    if (next < Infinity) this.#wake(Math.max(next, now + TOGETHER))
  }
}

/** The time in which this process was busy does not count. What has no time left gets some to be answered. */
function putOff(pending: Timed, missed: number, now: number): void {
  pending.deadline += missed
  if (pending.deadline > now) return
  const more = Math.min(missed, pending.spare)
  pending.deadline += more
  pending.spare -= more
}

/** Returns the timer if it has ref() and unref(). In workerd, setTimeout() returns a number. */
function timerHandle(timer: NodeJS.Timeout | number | undefined): NodeJS.Timeout | undefined {
  return typeof timer === 'object' ? timer : undefined
}
