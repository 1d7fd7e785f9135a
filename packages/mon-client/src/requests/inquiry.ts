import { decodeFront, encodeMessage, ping } from '@cephwire/messages'
import { MonClientClosedError, MonSessionError } from '../errors.js'
import { explainSilence, isInQuorum } from './silence.js'
import type { Clock, Message } from '@cephwire/messenger'
import type { SessionKeeper } from '../session/keeper.js'
import type { Findings, MonStatus, RequestFacts, TimeoutCause, SilenceExplainer } from './silence.js'

type InquirySession = Pick<SessionKeeper, 'send' | 'monitor' | 'attempts'>

/** Whom an inquiry asks beside the monitor of the session. */
interface InquiryInit {
  readonly clock: Pick<Clock, 'now'>
  /** Asks each monitor how it is, on connections of their own. */
  readonly pingAll: (timeout: number, signal: AbortSignal) => readonly Promise<unknown>[]
}

/** Milliseconds to wait for an answer. */
const PATIENCE = 1000
/** Milliseconds: deadlines that are no farther apart are inquired about once. */
const TOGETHER = 500
/** Milliseconds that findings hold. */
const LIFE = 2 * PATIENCE

/**
 * Finds out why monitors are silent, just before a deadline. It asks the monitor of the session for its status, which
 * needs neither caps nor a quorum. Without a session it asks all monitors.
 */
export class Inquiry implements SilenceExplainer {
  readonly #session: InquirySession
  readonly #init: InquiryInit
  #status: MonStatus | undefined
  /** The monitor of the present session was asked. */
  #asked = false
  #since = -Infinity
  /** When the monitor of the session last said how it is. */
  #seenAt = -Infinity
  #pinging: AbortController | undefined

  constructor(session: InquirySession, init: InquiryInit) {
    this.#session = session
    this.#init = init
  }

  /** Why an answer is missing, as far as the client can tell. */
  explain(facts: RequestFacts): TimeoutCause | undefined {
    const { monitor, attempts } = this.#session
    return explainSilence(facts, { monitor, attempts, findings: this.findings })
  }

  /** Undefined when nothing was found out lately. */
  get findings(): Findings | undefined {
    if (!this.#asked && this.#status === undefined) return undefined
    if (this.#init.clock.now() - this.#since > LIFE) return undefined
    return { status: this.#status }
  }

  /** What was found out held for a session that is no more, but for the quorum: its loss ends sessions. */
  sessionEnded(): void {
    this.#asked = false
    if (this.#status !== undefined && isInQuorum(this.#status)) this.#status = undefined
  }

  /** Nobody wants to know any more. */
  end(): void {
    this.#pinging?.abort(new MonClientClosedError())
  }

  inquire(): void {
    const now = this.#init.clock.now()
    if (now - this.#since <= TOGETHER) return
    this.#since = now
    this.#asked = this.#session.send(encodeMessage(ping, { text: '' }))
    // Its last answer is kept for a moment, for deadlines that pass before the next one.
    if (!this.#asked || now - this.#seenAt > PATIENCE) this.#status = undefined
    if (!this.#asked) void this.#pingAll()
  }

  /** @returns whether the message was waited for */
  handle(message: Message): boolean {
    if (message.type !== ping.type || !this.#asked) return false
    this.#status = statusOf(JSON.parse(decodeFront(ping, message).text))
    this.#seenAt = this.#init.clock.now()
    return true
  }

  /** The status of a monitor in the quorum counts more than that of another. */
  #saw(answer: unknown): void {
    if (this.#status === undefined || !isInQuorum(this.#status)) this.#status = statusOf(answer)
  }

  async #pingAll(): Promise<void> {
    this.#pinging?.abort(new MonSessionError('Monitors are asked anew'))
    this.#pinging = new AbortController()
    const answers = this.#init.pingAll(PATIENCE, this.#pinging.signal)
    await Promise.all(answers.map(answer => answer.then(answer => this.#saw(answer)).catch(() => undefined)))
  }
}

function statusOf(answer: unknown): MonStatus {
  const { mon_status: status } = answer as {
    readonly mon_status?: { readonly name?: unknown; readonly state?: unknown }
  }
  return { name: String(status?.name), state: String(status?.state) }
}
