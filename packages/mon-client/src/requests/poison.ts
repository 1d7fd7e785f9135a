/*
  Poison request isolation. A monitor drops the session of a client that sends a request it cannot decode, and the replies in
  flight are lost with the session. Resending everything would drop each new session too, so the suspects are sent alone until
  the poison request is identified. Isolation only delays requests: it never changes their order.
*/
import { FrameTooLargeError } from '@cephwire/messenger'

/** The fields of a pending request that poison request isolation uses. */
export interface Suspect {
  readonly tid: bigint
  /** Clock time at which the request was sent on the current session; undefined if it has not been. */
  readonly sentAt: number | undefined
  /** Number of sessions that ended right after this request was sent alone. */
  sessionsEnded: number
}

/** Time within which a monitor drops the session after it has received a poison request. */
const DROP_WINDOW_MS = 250
/**
 * Time within which a session that has had replies must end to count against a request. It is longer than DROP_WINDOW_MS
 * because the monitor is known to work: a monitor without a quorum also drops sessions, but replies to nothing.
 */
const DROP_WINDOW_AFTER_REPLY_MS = 3000
/** Number of sessions without any reply after which the oldest request becomes a suspect. */
const MAX_SILENT_SESSIONS = 2
/** Number of sessions that one request may end before it is rejected as a poison request. */
export const MAX_SESSIONS_ENDED = 4

/** Finds the request that makes monitors drop the session, by sending the suspects alone. */
export class PoisonIsolation {
  /** Number of consecutive sessions that ended with requests in flight and without a reply. */
  #silentSessions = 0
  #isolatesOldest = false
  /** Whether the last admitted request is a suspect, which has to stay alone in flight. */
  #lastWasSuspect = false
  #lastAdmittedAt = 0

  /**
   * Decides whether the next request may be sent now. A suspect waits for the requests before it, and the requests after it
   * wait for the suspect: until these have their replies, or for as long as a monitor needs to drop the session.
   *
   * @param inFlight number of requests that were sent on this session and have no reply yet
   * @returns undefined to send the request now, otherwise the clock time until which it has to wait
   */
  admit(request: Suspect, inFlight: number, now: number): number | undefined {
    const isSuspect = this.#isolatesOldest || request.sessionsEnded > 0
    const until = this.#lastAdmittedAt + DROP_WINDOW_MS
    if ((isSuspect || this.#lastWasSuspect) && inFlight > 0 && now < until) return until
    this.#isolatesOldest = false
    this.#lastWasSuspect = isSuspect
    this.#lastAdmittedAt = now
    return undefined
  }

  /** Chooses the suspects for a new session. Connection faults during the hunt point to the network and clear all requests. */
  sessionOpened(pending: readonly Suspect[], { hadConnectionFaults }: { readonly hadConnectionFaults: boolean }): void {
    this.#isolatesOldest = pending.length > 0 && this.#silentSessions >= MAX_SILENT_SESSIONS
    this.#lastWasSuspect = false
    if (hadConnectionFaults) for (const request of pending) request.sessionsEnded = 0
  }

  /**
   * Records a lost session, and returns the requests that must not be resent: one that has ended `MAX_SESSIONS_ENDED`
   * sessions, and one whose reply exceeds the frame size limit.
   */
  sessionLost<T extends Suspect>(
    pending: readonly T[],
    { cause, hadReply, now }: { readonly cause: unknown; readonly hadReply: boolean; readonly now: number }
  ): readonly T[] {
    const inFlight = pending.filter(({ sentAt }) => sentAt !== undefined)
    const poison = pending.filter(({ tid }) => cause instanceof FrameTooLargeError && cause.tid === tid)
    const alone = inFlight.length === 1 ? inFlight[0] : undefined
    const dropWindow = hadReply ? DROP_WINDOW_AFTER_REPLY_MS : DROP_WINDOW_MS
    if (alone !== undefined && now - alone.sentAt! <= dropWindow && ++alone.sessionsEnded >= MAX_SESSIONS_ENDED) {
      poison.push(alone)
    }
    const wasSilent = !hadReply && inFlight.length > 0 && poison.length === 0
    this.#silentSessions = wasSilent ? this.#silentSessions + 1 : 0
    this.#isolatesOldest = this.#lastWasSuspect = false
    return poison
  }
}
