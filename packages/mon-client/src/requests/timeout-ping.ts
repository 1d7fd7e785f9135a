import { decodeFront, encodeMessage, MPing } from '@cephwire/messages'
import { MonClientClosedError, MonSessionError } from '../errors.js'
import { explainTimeout, isInQuorum } from './timeout-cause.js'
import type { Clock, Message } from '@cephwire/messenger'
import type { SessionKeeper } from '../session/keeper.js'
import type { PingResult, MonStatus, RequestFacts, TimeoutCause, TimeoutExplainer } from './timeout-cause.js'

type PingSession = Pick<SessionKeeper, 'send' | 'monitor' | 'attempts'>

/** Dependencies of a TimeoutPing. */
interface TimeoutPingInit {
  readonly clock: Pick<Clock, 'now'>
  /** Pings every monitor, each on a separate connection. */
  readonly pingAll: (timeout: number, signal: AbortSignal) => readonly Promise<unknown>[]
}

/** Timeout for the reply to the ping that diagnoses why a request is about to time out. */
const PING_TIMEOUT_MS = 1000
/** Minimum interval between pings. Requests whose deadlines are closer together share one ping. */
const MIN_PING_INTERVAL_MS = 500
/** Time for which the result of a ping stays valid. */
const RESULT_TTL_MS = 2 * PING_TIMEOUT_MS

/**
 * Diagnoses request timeouts. Shortly before a request's deadline, it pings the session's monitor for its status. A
 * ping needs neither caps nor a quorum. If there is no session, it pings all monitors.
 */
export class TimeoutPing implements TimeoutExplainer {
  readonly #session: PingSession
  readonly #init: TimeoutPingInit
  #status: MonStatus | undefined
  /** Whether the monitor of the current session has been pinged. */
  #pingedSession = false
  #pingedAt = -Infinity
  /** Clock time of the last status reply from the session's monitor. */
  #seenAt = -Infinity
  #pinging: AbortController | undefined

  constructor(session: PingSession, init: TimeoutPingInit) {
    this.#session = session
    this.#init = init
  }

  /** Returns the most likely cause of a request's timeout, or undefined if there is no evidence. */
  explain(facts: RequestFacts): TimeoutCause | undefined {
    const { monitor, attempts } = this.#session
    return explainTimeout(facts, { monitor, attempts, pingResult: this.pingResult })
  }

  /** Result of the latest ping; undefined if there is no recent one. */
  get pingResult(): PingResult | undefined {
    if (!this.#pingedSession && this.#status === undefined) return undefined
    if (this.#init.clock.now() - this.#pingedAt > RESULT_TTL_MS) return undefined
    return { status: this.#status }
  }

  /**
   * Discards the last ping result when a session ends. A result that shows a lost quorum is kept, because it may
   * explain why the session ended. Without such a result, a ping that is under way continues with all monitors.
   */
  sessionEnded(): void {
    const isPinging = this.#pingedSession && this.#init.clock.now() - this.#pingedAt < PING_TIMEOUT_MS
    this.#pingedSession = false
    if (this.#status !== undefined && isInQuorum(this.#status)) this.#status = undefined
    if (isPinging && this.#status === undefined) void this.#pingAll()
  }

  /** Aborts the pings in flight when the client shuts down. */
  end(): void {
    this.#pinging?.abort(new MonClientClosedError())
  }

  ping(): void {
    const now = this.#init.clock.now()
    if (now - this.#pingedAt <= MIN_PING_INTERVAL_MS) return
    this.#pingedAt = now
    this.#pingedSession = this.#session.send(encodeMessage(MPing, { text: '' }))
    // Keep a recent status for deadlines that expire before the next reply.
    if (!this.#pingedSession || now - this.#seenAt > PING_TIMEOUT_MS) this.#status = undefined
    if (!this.#pingedSession) void this.#pingAll()
  }

  /** Records the monitor's reply to a ping. Returns false if the message is not such a reply. */
  handle(message: Message): boolean {
    if (message.type !== MPing.type || !this.#pingedSession) return false
    this.#status = statusOf(JSON.parse(decodeFront(MPing, message).text))
    this.#seenAt = this.#init.clock.now()
    return true
  }

  /** Records a ping reply. The status of a monitor in the quorum takes precedence over any other. */
  #record(reply: unknown): void {
    if (this.#status === undefined || !isInQuorum(this.#status)) this.#status = statusOf(reply)
  }

  async #pingAll(): Promise<void> {
    this.#pinging?.abort(new MonSessionError('Superseded by a newer ping'))
    this.#pinging = new AbortController()
    const replies = this.#init.pingAll(PING_TIMEOUT_MS, this.#pinging.signal)
    await Promise.all(replies.map(reply => reply.then(reply => this.#record(reply)).catch(() => undefined)))
  }
}

function statusOf(reply: unknown): MonStatus {
  const { mon_status: status } = reply as {
    readonly mon_status?: { readonly name?: unknown; readonly state?: unknown }
  }
  return { name: String(status?.name), state: String(status?.state) }
}
