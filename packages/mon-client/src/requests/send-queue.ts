/*
  Decides when a request is first sent on a session. Normally that is at once. Three things hold requests back, and none changes
  their order:

  - A change waits while the monitor is in doubt (session/liveness.ts).
  - Backpressure, while the daemon reads more slowly than requests are made.
  - Poison request isolation. A monitor drops the session of a client that sends a request it cannot decode, and the replies in
    flight are lost with the session. Resending everything would drop each new session too, so each suspect is sent alone, until
    a lost session can be attributed to it.
*/
import { setTimer } from '@cephwire/internal'
import { FrameTooLargeError } from '@cephwire/messenger'
import type { PendingMap } from '@cephwire/internal'
import type { Clock } from '@cephwire/messenger'
import type { PendingRequest } from './request.js'

/** Time within which a monitor drops the session after it has received a poison request. */
const DROP_WINDOW_MS = 250
/** The same for a session that has delivered replies. They rule out a monitor without a quorum, which also drops sessions. */
const DROP_WINDOW_AFTER_REPLY_MS = 3000
/** Number of consecutive sessions lost without any reply after which the oldest pending request is a suspect. */
const MAX_SILENT_SESSIONS = 2
/** Number of lost sessions that may be blamed on one request before that request is rejected instead of resent. */
export const MAX_SESSIONS_ENDED = 4
/** The same on an unstable network, where a few sessions in a row are lost by chance. */
const MAX_SESSIONS_ENDED_IF_UNSTABLE = 8

interface SessionLoss {
  readonly hadReply: boolean
  readonly wasLeft: boolean
  readonly isNetworkUnstable: boolean
}

type RequestTable = Pick<PendingMap<bigint, PendingRequest>, 'has' | 'values'>

interface Sender {
  /** Writes a request to the session, if there is one, and sets its `sentAt`. */
  send(pending: PendingRequest): void
  /** Returns a promise that resolves when the send buffer has drained, or undefined if there is no backpressure. */
  drain(): Promise<void> | undefined
  /** Returns undefined if a change may be sent now. Otherwise calls `release` later, unless the returned function is called. */
  holdChange(release: () => void): (() => void) | undefined
}

export class SendQueue {
  readonly #table: RequestTable
  readonly #clock: Clock
  readonly #sender: Sender
  /** Number of requests that were sent on the current session and have no reply yet. */
  #inFlight = 0
  /** Cancels the pause; undefined while sending is not paused. */
  #pause: (() => void) | undefined
  /** The change for which sending is paused while the monitor is in doubt. */
  #held: PendingRequest | undefined
  /** Number of consecutive sessions that ended with requests in flight and without a reply. */
  #silentSessions = 0
  #suspectsOldest = false
  /** Whether the request sent last is a suspect, for which later requests wait. */
  #lastWasSuspect = false
  #lastSentAt = 0

  constructor(table: RequestTable, clock: Clock, sender: Sender) {
    this.#table = table
    this.#clock = clock
    this.#sender = sender
  }

  /**
   * Sends a request, unless it has to wait. A suspect waits for earlier requests, and later requests wait for it: until the
   * replies have arrived, or for the time that a monitor needs to drop the session.
   */
  push(pending: PendingRequest): void {
    if (this.#pause !== undefined) return
    const drained = this.#sender.drain()
    if (drained !== undefined) return this.#pauseUntil(drained)
    const isSuspect = this.#suspectsOldest || pending.sessionsEnded > 0
    if ((isSuspect || this.#lastWasSuspect) && this.#inFlight > 0) {
      const wait = this.#lastSentAt + DROP_WINDOW_MS - this.#clock.now()
      if (wait > 0) return this.#pauseFor(wait)
    }
    if (pending.request.readOnly !== true) this.#pause = this.#sender.holdChange(() => this.#flush())
    if (this.#pause !== undefined) {
      this.#held = pending
      return
    }
    this.#suspectsOldest = false
    this.#lastWasSuspect = isSuspect
    this.#sender.send(pending)
    if (pending.sentAt === undefined) return
    this.#inFlight++
    this.#lastSentAt = pending.sentAt
  }

  /** Records that a request has left the table with its reply. */
  answered(pending: PendingRequest): void {
    if (this.#remove(pending)) this.#flush()
  }

  /** Records that a request has left the table without a reply. */
  cancelled(pending: PendingRequest): void {
    // The flush is deferred, because the same signal or deadline may be about to end the requests behind this one.
    if (this.#remove(pending)) this.#pauseFor(0)
  }

  /** Returns whether other requests were waiting for the removed one. */
  #remove(pending: PendingRequest): boolean {
    if (pending.sentAt === undefined) return pending === this.#held
    this.#inFlight--
    return this.#inFlight === 0 && this.#pause !== undefined && this.#held === undefined
  }

  /** Sends all requests on a new session. If connections dropped during the hunt, the network is to blame for the lost sessions. */
  sessionOpened({ hadConnectionFaults }: { readonly hadConnectionFaults: boolean }): void {
    const all = [...this.#table.values()]
    if (hadConnectionFaults) for (const pending of all) pending.sessionsEnded = 0
    this.#suspectsOldest = all.length > 0 && this.#silentSessions >= MAX_SILENT_SESSIONS
    this.#lastWasSuspect = false
    this.#inFlight = 0
    this.#flush()
  }

  /**
   * Records a lost session, and returns the poison requests, which must not be resent: one that is blamed for
   * too many lost sessions, or whose reply exceeds the frame size limit. No request is blamed for a session
   * that the client has left.
   */
  sessionLost(cause: unknown, { hadReply, wasLeft, isNetworkUnstable }: SessionLoss): readonly PendingRequest[] {
    this.stop()
    this.#suspectsOldest = false
    this.#lastWasSuspect = false
    if (wasLeft) return []
    const inFlight = [...this.#table.values()].filter(({ sentAt }) => sentAt !== undefined)
    const poison = cause instanceof FrameTooLargeError ? inFlight.filter(pending => isReplyTo(pending, cause)) : []
    // A background request is the client's own, which every monitor can decode.
    const alone = inFlight.length === 1 && inFlight[0]!.request.background !== true ? inFlight[0] : undefined
    const dropWindow = hadReply ? DROP_WINDOW_AFTER_REPLY_MS : DROP_WINDOW_MS
    const isBlamed = alone !== undefined && this.#clock.now() - alone.sentAt! <= dropWindow
    const limit = isNetworkUnstable ? MAX_SESSIONS_ENDED_IF_UNSTABLE : MAX_SESSIONS_ENDED
    if (isBlamed && ++alone.sessionsEnded >= limit) poison.push(alone)
    const wasSilent = !hadReply && inFlight.length > 0 && poison.length === 0
    this.#silentSessions = wasSilent ? this.#silentSessions + 1 : 0
    return poison
  }

  /** Cancels the pause without sending anything. */
  stop(): void {
    this.#pause?.()
    this.#pause = undefined
    this.#held = undefined
  }

  /** Sends the requests that have not been sent on the current session, oldest first, until sending is paused. */
  #flush(): void {
    this.stop()
    for (const pending of [...this.#table.values()]) {
      if (this.#pause !== undefined) return
      // A subscriber to the diagnostics of one request may have aborted another.
      if (pending.sentAt === undefined && this.#table.has(pending.tid)) this.push(pending)
    }
  }

  #pauseFor(millis: number): void {
    this.stop()
    this.#pause = setTimer(this.#clock, millis, () => this.#flush())
  }

  #pauseUntil(drained: Promise<void>): void {
    const pause = (): void => undefined
    this.#pause = pause
    void drained.then(() => (this.#pause === pause ? this.#flush() : undefined))
  }
}

/** Returns whether an oversized message was the reply to a request. Some replies have no tid. */
const isReplyTo = ({ tid, request }: PendingRequest, message: FrameTooLargeError): boolean =>
  request.isReply === undefined ? message.tid === tid : message.messageType === request.replyType
