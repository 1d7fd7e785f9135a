/*
  Poison request isolation. A monitor drops the session of a client that sends a request it cannot decode, and the replies in
  flight are lost with the session. Resending everything would drop each new session too, so the suspects are sent alone until
  the poison request is identified. Isolation only delays requests: it never changes their order.
*/
import { FrameTooLargeError } from '@cephwire/messenger'

/**
 * The fields of a pending request that are needed to identify a poison request: a request that makes monitors drop the
 * session.
 */
export interface Suspect {
  readonly tid: bigint
  /** A background request is the client's own, which every monitor can decode. It is never blamed. */
  readonly request: { readonly background?: boolean | undefined }
  /**
   * Clock time at which the request was sent on the current session; undefined if it has not been sent on this session.
   */
  readonly sentAt: number | undefined
  /** Number of sessions that ended shortly after this request was sent, while it was the only request in flight. */
  sessionsEnded: number
}

/**
 * Time within which a monitor drops the session after it has received a request that it cannot decode (a poison
 * request).
 */
const DROP_WINDOW_MS = 250
/**
 * Maximum time between sending a request and losing the session for the request to be blamed for the loss, if the
 * session had already delivered replies.
 *
 * It is longer than DROP_WINDOW_MS because the replies rule out another cause: a monitor without a quorum also drops
 * sessions, but never replies.
 */
const DROP_WINDOW_AFTER_REPLY_MS = 3000
/**
 * Number of consecutive sessions lost without any reply after which the oldest pending request is suspected of making
 * monitors drop the session.
 */
const MAX_SILENT_SESSIONS = 2
/** Number of lost sessions that may be blamed on one request before that request is rejected instead of resent. */
export const MAX_SESSIONS_ENDED = 4

/**
 * Identifies a poison request, which makes monitors drop the session. Each suspected request is sent while no other
 * request is in flight, so that a lost session can be attributed to it.
 */
export class PoisonIsolation {
  /** Number of consecutive sessions that ended with requests in flight and without a reply. */
  #silentSessions = 0
  #isolatesOldest = false
  /**
   * Whether the request sent last is suspected of making monitors drop the session. If so, later requests are held
   * back.
   */
  #lastWasSuspect = false
  #lastAdmittedAt = 0

  /**
   * Decides whether the next request may be sent now.
   *
   * A suspected poison request is sent in isolation: it waits for earlier requests, and later requests wait for it.
   * Each wait ends when the replies have arrived, or after the time that a monitor needs to drop the session.
   *
   * @param inFlight number of requests that were sent on this session and have no reply yet
   * @returns undefined to send the request now, otherwise the clock time until which the request has to wait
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

  /**
   * Decides which pending requests are sent in isolation on a new session. If connections dropped during the hunt, the
   * network is the likely cause of the lost sessions, so every request's `sessionsEnded` is reset.
   */
  sessionOpened(pending: readonly Suspect[], { hadConnectionFaults }: { readonly hadConnectionFaults: boolean }): void {
    this.#isolatesOldest = pending.length > 0 && this.#silentSessions >= MAX_SILENT_SESSIONS
    this.#lastWasSuspect = false
    if (hadConnectionFaults) for (const request of pending) request.sessionsEnded = 0
  }

  /**
   * Records a lost session, and returns the requests that must not be resent. A request must not be resent if it is
   * blamed for `MAX_SESSIONS_ENDED` lost sessions, or if its reply exceeds the frame size limit.
   */
  sessionLost<T extends Suspect>(
    pending: readonly T[],
    { cause, hadReply, now }: { readonly cause: unknown; readonly hadReply: boolean; readonly now: number }
  ): readonly T[] {
    const inFlight = pending.filter(({ sentAt }) => sentAt !== undefined)
    const poison = pending.filter(({ tid }) => cause instanceof FrameTooLargeError && cause.tid === tid)
    const alone = inFlight.length === 1 && inFlight[0]!.request.background !== true ? inFlight[0] : undefined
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
