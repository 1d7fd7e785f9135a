/*
  Poison request isolation. A monitor drops the session of a client that sends a request it cannot decode, and the replies in
  flight are lost with the session. Resending everything would drop each new session too, so the suspects are sent alone until
  the poison request is identified. Isolation only delays requests: it never changes their order.
*/

/** The state that isolation keeps in each request. */
export interface Suspect {
  /** Time at which the request was sent on the present session, by the clock. */
  readonly sentAt: number | undefined
  /** Number of sessions that ended right after this request was sent alone. */
  sessionsEnded: number
}

/** Time within which a monitor drops the session after a poison request. */
export const DROP_WINDOW_MS = 250
/** The same on a session that has had replies. A monitor without a quorum also drops sessions, but replies to nothing. */
const DROP_WINDOW_AFTER_REPLY_MS = 3000
/** Number of sessions without any reply after which the oldest request becomes a suspect. */
const MAX_SILENT_SESSIONS = 2
/** Number of sessions that one request may end before it fails. */
export const MAX_SESSIONS_ENDED = 4

/** Decides which requests are sent alone, and which request is the cause of lost sessions. */
export class PoisonIsolation {
  /** Number of consecutive sessions that ended with requests in flight and without a reply. */
  #silentSessions = 0
  #isolatesOldest = false

  /**
   * Prepares for a new session.
   *
   * @param smoothly false if connections broke while hunting: then the network is the suspect, not a request
   */
  sessionOpened(requests: Iterable<Suspect>, smoothly: boolean): void {
    this.#isolatesOldest = this.#silentSessions >= MAX_SILENT_SESSIONS
    if (!smoothly) for (const request of requests) request.sessionsEnded = 0
  }

  /** Returns whether the request, which is the next to be sent, must be the only one in flight. */
  isolates(request: Suspect): boolean {
    return this.#isolatesOldest || request.sessionsEnded > 0
  }

  /** Records that the oldest request was sent again. */
  resent(): void {
    this.#isolatesOldest = false
  }

  /**
   * Records a lost session.
   *
   * @param inFlight the requests that were sent on the session and have no reply
   * @param hadReply whether the session replied to any request
   * @returns the poison request, once it has ended `MAX_SESSIONS_ENDED` sessions
   */
  sessionLost<T extends Suspect>(inFlight: readonly T[], hadReply: boolean, now: number): T | undefined {
    this.#silentSessions = hadReply || inFlight.length === 0 ? 0 : this.#silentSessions + 1
    const [request] = inFlight
    if (request === undefined || inFlight.length > 1) return undefined
    if (now - request.sentAt! > (hadReply ? DROP_WINDOW_AFTER_REPLY_MS : DROP_WINDOW_MS)) return undefined
    return ++request.sessionsEnded >= MAX_SESSIONS_ENDED ? request : undefined
  }

  /** Ends the isolation, because the request that ended the sessions has failed. */
  reset(): void {
    this.#silentSessions = 0
  }
}
