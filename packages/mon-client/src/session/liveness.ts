/*
  Decides whether the client leaves its monitor. It does no I/O and has no timer: events and the time go in, and a verdict
  comes out. ARCHITECTURE.md has the table of the four kinds of silence, each of which is one method here.

  Monitors do not detect duplicates, and a reset does not reach the buffers of a proxy or of a stopped monitor. The old copy of a
  resent change could therefore be executed late, and undo newer ones. So a change in flight postpones every verdict.
*/
import type { KeepaliveOptions } from '../options.js'

/** Time without activity, while requests are pending, after which the monitor is probed with a keepalive. */
const PROBE_DELAY_MS = 750
/** Time allowed for a keepalive ack. The monitor's messenger acks even while the monitor itself is busy. */
export const ACK_TIMEOUT_MS = 750
/** Time without a message after which the monitor is probed with an MMonGetMap, which needs no caps. */
const IDLE_PROBE_DELAY_MS = 20_000
/** Time allowed for the reply to that MMonGetMap. */
const HANG_TIMEOUT_MS = 15_000

export type Silence =
  /** Nothing has arrived for the keepalive timeout. */
  | 'dead'
  /** A request has timed out, and the monitor has not replied to a ping either. */
  | 'stalled'
  /** Requests are pending and a keepalive has no ack: the process is stopped, or the network is partitioned. */
  | 'stopped'
  /** The messenger acks keepalives, but the monitor replies to nothing, for example because its disk hangs. */
  | 'hung'

export type Verdict =
  | { readonly action: 'wait' }
  /** Send the probe, and ask again. */
  | { readonly action: 'probe'; readonly probe: 'keepalive' | 'monmap' }
  | { readonly action: 'leave'; readonly silence: Silence }

/** State of the session at the time of a check. */
export interface SessionFacts {
  /** Clock time of the last bytes from the monitor. */
  readonly lastActivity: number
  readonly hasPendingRequests: boolean
  /** Whether a pending request that changes something has been sent on this session. */
  readonly hasPendingChange: boolean
  readonly hasOtherMonitor: boolean
}

/** The liveness of one monitor session. Times are clock times in milliseconds. */
export class Liveness {
  /** Read at each check, because the configuration database can change it. */
  readonly #keepalive: Readonly<Required<KeepaliveOptions>>
  #due: number
  #lastActivity: number
  #lastMessage: number
  #keepalivesSent = 0
  #keepalivesAcked = 0
  /** Number of the keepalive whose ack proves that the monitor has read all abandoned changes. */
  #abandonedUntil = 0
  /** The last periodic keepalive, and whether its ack has been checked. */
  #tick: { readonly sentAt: number; isChecked: boolean }
  #isStalled = false
  /** Time since which requests have been pending; undefined if none was at the last check. */
  #waitingSince: number | undefined
  /** Time of the keepalive that probes a stopped monitor. */
  #probedAt: number | undefined
  /** The MMonGetMap that probes a hung monitor; the keepalive behind the changes in flight, and the time of its ack. */
  #hang: { readonly probedAt: number; keepalive?: number; ackedAt?: number } | undefined

  constructor(keepalive: Readonly<Required<KeepaliveOptions>>, now: number) {
    this.#keepalive = keepalive
    this.#due = this.#lastActivity = this.#lastMessage = now
    this.#tick = { sentAt: now, isChecked: true }
  }

  /** Time of the next check. An event may bring it forward. */
  get due(): number {
    return this.#due
  }

  /** Time of the monitor's last activity, as of the last check. */
  get lastActivity(): number {
    return this.#lastActivity
  }

  /** Whether a change that was rejected without a reply may still be in transit. A timeout recalls nothing. */
  get hasAbandonedChange(): boolean {
    return this.#keepalivesAcked < this.#abandonedUntil
  }

  /** Records that a message was sent. */
  sent(now: number): void {
    this.#waitingSince ??= now
    this.#reached(this.#waitingSince + PROBE_DELAY_MS, now)
  }

  /** Records that a message has arrived. */
  received(now: number): void {
    this.#lastActivity = this.#lastMessage = now
    this.#hang = undefined
    this.#isStalled = false
  }

  /** Records the ack of the oldest unacknowledged keepalive probe. The monitor's messenger has read all that was sent before it. */
  acked(now: number): void {
    this.#lastActivity = now
    this.#keepalivesAcked++
    if (this.#hang?.keepalive === this.#keepalivesAcked) this.#hang.ackedAt = now
  }

  /** Records that a change in flight has timed out or was aborted. */
  abandoned(now: number): void {
    this.#abandonedUntil = this.#keepalivesSent + 1
    this.#due = Math.min(this.#due, now)
  }

  /** Records that a request has timed out, and that the monitor has not replied to a ping either. */
  stalled(): void {
    this.#isStalled = true
  }

  /** Returns what to do now, and sets `due`. A verdict to leave is repeated for as long as it holds. */
  check(now: number, facts: SessionFacts): Verdict {
    this.#due = Infinity
    this.#lastActivity = Math.max(this.#lastActivity, facts.lastActivity)
    if (this.#keepalivesSent < this.#abandonedUntil) return this.#probeByKeepalive()
    const hasChange = facts.hasPendingChange || this.hasAbandonedChange
    const mayLeaveEarly = facts.hasOtherMonitor && !hasChange
    return (
      this.#checkDead(now, hasChange) ??
      this.#checkStalled(mayLeaveEarly) ??
      this.#checkStopped(now, facts.hasPendingRequests, mayLeaveEarly) ??
      this.#checkHung(now, hasChange, facts.hasOtherMonitor) ?? { action: 'wait' }
    )
  }

  /** Ceph's rule: a keepalive at each interval, and the session ends if nothing has arrived for the timeout. */
  #checkDead(now: number, hasChange: boolean): Verdict | undefined {
    const { interval, timeout } = this.#keepalive
    const { sentAt, isChecked } = this.#tick
    if (timeout > 0 && !isChecked && this.#reached(sentAt + Math.min(interval, timeout), now)) {
      // The last ack may be one interval older than the fault. With that added, a change outlasts every fault that librados sits out.
      const limit = hasChange ? timeout + interval : timeout
      if (this.#lastActivity < sentAt && now - this.#lastActivity >= limit) return { action: 'leave', silence: 'dead' }
      this.#tick.isChecked = true
    }
    if (!this.#reached(sentAt + interval, now)) return undefined
    this.#tick = { sentAt: now, isChecked: false }
    return this.#probeByKeepalive()
  }

  #checkStalled(mayLeaveEarly: boolean): Verdict | undefined {
    return this.#isStalled && mayLeaveEarly ? { action: 'leave', silence: 'stalled' } : undefined
  }

  #checkStopped(now: number, hasPendingRequests: boolean, mayLeaveEarly: boolean): Verdict | undefined {
    if (this.#probedAt !== undefined && this.#lastActivity < this.#probedAt && mayLeaveEarly) {
      return this.#reached(this.#probedAt + ACK_TIMEOUT_MS, now) ? { action: 'leave', silence: 'stopped' } : undefined
    }
    this.#probedAt = undefined
    if (!hasPendingRequests) return (this.#waitingSince = undefined)
    if (this.#waitingSince === undefined || !mayLeaveEarly) this.#waitingSince = now
    if (!this.#reached(Math.max(this.#waitingSince, this.#lastActivity) + PROBE_DELAY_MS, now)) return undefined
    this.#probedAt = now
    return this.#probeByKeepalive()
  }

  #checkHung(now: number, hasChange: boolean, hasOtherMonitor: boolean): Verdict | undefined {
    const hang = this.#hang
    if (hang === undefined) {
      if (!this.#reached(this.#lastMessage + IDLE_PROBE_DELAY_MS, now)) return undefined
      this.#hang = { probedAt: now }
      return { action: 'probe', probe: 'monmap' }
    }
    if (!this.#reached(hang.probedAt + HANG_TIMEOUT_MS, now) || !hasOtherMonitor) return undefined
    // With a change in flight, rule out the network first. A messenger that has read the change discards it at the reset.
    if (hasChange && hang.keepalive === undefined) {
      hang.keepalive = this.#keepalivesSent + 1
      return this.#probeByKeepalive()
    }
    if (hasChange && !this.#reached((hang.ackedAt ?? Infinity) + HANG_TIMEOUT_MS, now)) return undefined
    return { action: 'leave', silence: 'hung' }
  }

  #probeByKeepalive(): Verdict {
    this.#keepalivesSent++
    return { action: 'probe', probe: 'keepalive' }
  }

  /** Returns whether `time` has come. If not, the next check is due by then. */
  #reached(time: number, now: number): boolean {
    if (now < time) this.#due = Math.min(this.#due, time)
    return now >= time
  }
}
