import { setDeadline } from '@cephwire/internal'
import type { Clock } from '@cephwire/messenger'
import type { PendingRequest } from './request.js'

/** Time before a request's deadline at which the monitor is pinged to diagnose the timeout. */
export const PING_LEAD_MS = 1000
/** Initial delay before a read-only request without a reply is retransmitted on the same session. */
const RETRANSMIT_MS = 5000
/** Delay from the last transmission to the next, once another call has started waiting for the same reply. */
const EARLY_RETRANSMIT_MS = 1000

/** Returns the time from the start of a call to the ping that diagnoses its timeout. */
export const pingDelay = (timeout: number): number => timeout - Math.min(PING_LEAD_MS, timeout / 2)

interface TimerActions {
  /** Fails the request, which removes it from the table. */
  expire(pending: PendingRequest): void
  ping(): void
  retransmit(pending: PendingRequest): void
}

/** The deadlines, pings and retransmissions of all pending requests, on a single timer. */
export class RequestTimers {
  readonly #table: { values(): Iterable<PendingRequest> }
  readonly #clock: Clock
  readonly #actions: TimerActions
  #due = Infinity
  #cancel = (): void => undefined
  /** Lowest tid that has had a reply since the last sweep. */
  #lowestAnswered: bigint | undefined
  #lastReplyAt = 0

  constructor(table: { values(): Iterable<PendingRequest> }, clock: Clock, actions: TimerActions) {
    this.#table = table
    this.#clock = clock
    this.#actions = actions
  }

  /** Starts the deadline of a new request. */
  registered(pending: PendingRequest): void {
    const { started, timeout, request } = pending
    if (timeout === 0) return
    pending.expireAt = started + timeout
    if (request.timeoutHints !== undefined) pending.pingAt = started + pingDelay(timeout)
    this.#schedule(Math.min(pending.pingAt, pending.expireAt))
  }

  /** Schedules the retransmission of a read. A monitor may drop a request during an election, and keep the session. */
  sent(pending: PendingRequest, now: number): void {
    const { readOnly, skipsBackoff } = pending.request
    if (readOnly !== true) return
    pending.retransmitAt = now + RETRANSMIT_MS * (skipsBackoff === true ? 1 : 2 ** (pending.sessionAttempts - 1))
    this.#schedule(pending.retransmitAt)
  }

  /** Records a reply, also one whose call has ended. The monitor has had to work on that request all the same. */
  answered(tid: bigint): void {
    if (tid <= (this.#lowestAnswered ?? tid)) this.#lowestAnswered = tid
    this.#lastReplyAt = this.#clock.now()
  }

  /** Brings a retransmission forward, so that a call with the given timeout does not wait for the accumulated backoff. */
  retransmitEarly(pending: PendingRequest, timeout: number): void {
    if (pending.sentAt === undefined) return
    const due = pending.sentAt + Math.min(EARLY_RETRANSMIT_MS, timeout / 2 || Infinity)
    pending.retransmitAt = Math.min(pending.retransmitAt, due)
    this.#schedule(pending.retransmitAt)
  }

  stop(): void {
    this.#cancel()
    this.#due = Infinity
  }

  #schedule(time: number): void {
    if (time >= this.#due) return
    this.#cancel()
    this.#due = time
    this.#cancel = setDeadline(this.#clock, time - this.#clock.now(), this.#sweep)
  }

  /** Each due time is moved before its action, or a dying connection would make the sweep loop. */
  readonly #sweep = (now: number): void => {
    this.#due = Infinity
    const lowestAnswered = this.#lowestAnswered ?? Infinity
    this.#lowestAnswered = undefined
    let next = Infinity
    for (const pending of this.#table.values()) {
      if (now >= pending.expireAt) {
        this.#actions.expire(pending)
        continue
      }
      if (now >= pending.pingAt) {
        pending.pingAt = Infinity
        this.#actions.ping()
      }
      // A monitor that is still answering earlier requests has not come to this one, and a copy would only add to its load.
      if (pending.tid > lowestAnswered && this.#lastReplyAt > (pending.sentAt ?? Infinity)) {
        pending.retransmitAt = Math.max(pending.retransmitAt, this.#lastReplyAt + RETRANSMIT_MS)
      }
      if (now >= pending.retransmitAt) {
        pending.retransmitAt = Infinity
        this.#actions.retransmit(pending)
      }
      next = Math.min(next, pending.expireAt, pending.pingAt, pending.retransmitAt)
    }
    this.#schedule(next)
  }
}
