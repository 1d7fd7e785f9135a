import { CephFeature, haveFeature, NIL_UUID, toBytes } from '@cephwire/codec'
import { command, commandReply, decodeFront, encodeMessage, mgrCommand, mgrCommandReply } from '@cephwire/messages'
import { onAbort, setTimer } from '@cephwire/internal'
import { destroyedBy } from '../abort.js'
import { MonClientClosedError, MonSessionError } from '../errors.js'
import { commandReplyOf, commandRequest, prepareCommand } from '../requests/command.js'
import { besides } from '../session/mon-connection.js'
import { daemonsOf } from './connection.js'
import { untilLeft, withActiveMgr } from './locate.js'
import { isRetryable, NO_MGR, TellProgress } from './tell-daemon.js'
import type { Connection, OutgoingMessage } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { CommandOptions, CommandReply, MonCommand } from '../requests/command.js'
import type { Request } from '../requests/request.js'
import type { Requests } from '../requests/requests.js'
import type { RequestFacts, TimeoutCause } from '../requests/silence.js'
import type { ActiveMgr } from './locate.js'

/** Milliseconds from one attempt to the next: mgr_connect_retry_interval */
const INTERVAL = 1000
/** Milliseconds after the last command until the connection is closed. */
const IDLE = 10_000
/** Milliseconds to wait for the mgrmap, before the caps for it are checked. */
const PATIENCE = 1000

/** Commands for whichever manager is active, on one connection for all: MgrClient. */
class MgrSession {
  readonly #core: Core
  readonly #requests: Requests
  readonly #progress = new TellProgress()
  #mgr: ActiveMgr | undefined
  #connection: Connection | undefined
  /** Ends the search for a manager and the connection; undefined while there is neither. */
  #running: AbortController | undefined
  #cancelIdle = (): void => undefined
  /** The session in which the monitors do not show the mgrmap, and their refusal. */
  #hidden: { readonly session: unknown; readonly refusal: unknown } | undefined

  constructor(core: Core) {
    this.#core = core
    this.#requests = core.requests.beside(
      { send: message => this.#send(message) },
      { inquire: () => core.inquiry.inquire(), explain: facts => this.#explain(facts) }
    )
    onAbort(core.requests.closing, () => {
      this.#requests.end(new MonClientClosedError())
      this.#end()
    })
  }

  /**
   * @param since when the caller has begun to wait
   * @throws as MonClient.command()
   */
  async run(cmd: MonCommand, options: CommandOptions, since = this.#core.clock.now()): Promise<CommandReply> {
    const { keeper, requests, monmaps } = this.#core
    requests.throwIfClosed()
    // Monitors hand commands on to the manager, if the client has the caps for that.
    const throughMonitors = (): Promise<CommandReply> =>
      requests.run({ ...commandRequest(monmaps.monmap.fsid, cmd, options), since })
    if (this.#hidden !== undefined && this.#hidden.session === keeper.session) return throughMonitors()
    try {
      const answer = this.#requests.run({ ...this.#requestOf(cmd, options), since })
      this.#cancelIdle()
      if (this.#requests.size > 0 && this.#running === undefined) {
        this.#running = new AbortController()
        void this.#serve(this.#running.signal)
      }
      return await answer
    } catch (error) {
      if (error === this.#hidden?.refusal) return await throughMonitors()
      throw error
    } finally {
      this.#cancelIdle()
      const isIdle = this.#running !== undefined && this.#requests.size === 0
      if (isIdle) this.#cancelIdle = setTimer(this.#core.clock, IDLE, () => this.#end())
    }
  }

  #requestOf(cmd: MonCommand, options: CommandOptions): Request<CommandReply> {
    const { json, prefix } = prepareCommand(cmd, options.input)
    const input = options.input === undefined ? undefined : toBytes(options.input)
    return {
      ...options,
      what: `mgr command ${prefix}`,
      inputBytes: input?.length ?? 0,
      encode: tid => {
        // Without an fsid it is not a "tell". Managers before Octopus know only MCommand.
        const isNew = haveFeature(this.#mgr?.map?.activeMgrFeatures ?? 0n, CephFeature.SERVER_OCTOPUS)
        const message = { ...encodeMessage(isNew ? mgrCommand : command, { fsid: NIL_UUID, cmd: [json] }), tid }
        return input === undefined ? message : { ...message, data: input }
      },
      replyType: mgrCommandReply.type,
      silence: {},
      decode: reply => commandReplyOf(decodeFront(mgrCommandReply, reply), reply.data, prefix)
    }
  }

  #send(message: OutgoingMessage): boolean {
    if (this.#connection?.state !== 'ready') return false
    this.#connection.send(message)
    return true
  }

  #explain(facts: RequestFacts): TimeoutCause | undefined {
    if (this.#mgr?.map?.available === false) return NO_MGR
    return this.#progress.silence(() => this.#core.inquiry.explain({ ...facts, hints: { caps: 'mon r' } }))
  }

  #end(): void {
    this.#cancelIdle()
    const running = this.#running
    this.#running = undefined
    running?.abort(new MonClientClosedError())
  }

  /** One connection after the other, for as long as somebody waits. */
  async #serve(signal: AbortSignal): Promise<void> {
    const { clock, capsCheck, keeper } = this.#core
    const serve = async (mgr: ActiveMgr): Promise<void> => {
      this.#mgr = mgr
      const checkCaps = (): void => (mgr.map === undefined ? capsCheck.look() : undefined)
      clock.sleep(PATIENCE, { signal }).then(checkCaps, () => undefined)
      while (this.#requests.size > 0) {
        const started = clock.now()
        try {
          await this.#connect(mgr, signal)
        } catch (error) {
          if (signal.aborted) return
          this.#progress.failed(error)
          if (mgr.map === undefined) this.#hidden = { session: keeper.session, refusal: error }
          if (!isRetryable(error)) this.#requests.rejectAll(error as Error)
        }
        if (this.#requests.size > 0) await clock.sleep(started + INTERVAL - clock.now(), { signal })
      }
      if (!signal.aborted) this.#end()
    }
    await withActiveMgr(daemonsOf(this.#core).maps.mgrMaps(), '', signal, serve).catch(() => undefined)
  }

  /** Resolves when the connection has ended. @throws what keeps it from being opened */
  async #connect(mgr: ActiveMgr, signal: AbortSignal): Promise<void> {
    this.#progress.stage = 'locating'
    const daemon = await mgr.locate(signal)
    this.#progress.daemon = daemon.name
    this.#progress.stage = 'connecting'
    const left = (signal: AbortSignal): Promise<void> => mgr.left(signal)
    await untilLeft(daemon, left, signal, async signal => {
      const { sessionInit } = this.#core
      const connection = await daemonsOf(this.#core).connectAsClient(daemon, {}, signal, besides(sessionInit))
      this.#progress.stage = 'sent'
      const lost = await destroyedBy(signal, connection, () => this.#converse(connection)).catch(
        (error: unknown) => error
      )
      this.#progress.failed(lost)
      this.#connection = undefined
      this.#requests.sessionLost(lost)
    })
  }

  async #converse(connection: Connection): Promise<never> {
    this.#connection = connection
    this.#requests.sessionOpened()
    for await (const message of connection) {
      const { type, tid } = message
      // The two have the same fields.
      const reply = type === commandReply.type ? { ...message, type: mgrCommandReply.type } : message
      this.#requests.answer(tid, reply)
    }
    throw new MonSessionError('The manager closed the connection')
  }
}

const known = new WeakMap<Core, MgrSession>()

/** That of one client: made with its first command for the manager. */
export function mgrSessionOf(core: Core): MgrSession {
  const session = known.get(core) ?? new MgrSession(core)
  known.set(core, session)
  return session
}
