import { MCommandReply, MMgrCommandReply } from '@cephwire/messages'
import { onAbort, setTimer } from '@cephwire/internal'
import { destroyOnAbort } from '../abort.js'
import { MonClientClosedError, MonSessionError } from '../errors.js'
import { withFreshNonce } from '../session/mon-connection.js'
import { daemonsOf, forCommands } from './connection.js'
import { withActiveMgr } from './locate.js'
import { isRetryable, NO_MGR, TellProgress } from './progress.js'
import type { Features } from '@cephwire/codec'
import type { Connection, OutgoingMessage } from '@cephwire/messenger'
import type { ClientContext } from '../context.js'
import type { Request } from '../requests/request.js'
import type { Requests } from '../requests/requests.js'
import type { RequestFacts, TimeoutCause } from '../requests/timeout-cause.js'
import type { DaemonContext } from './connection.js'
import type { ActiveMgr } from './locate.js'

export type MgrContext = DaemonContext & Pick<ClientContext, 'requests' | 'explainer' | 'capsCheck'>

/** Interval between connection attempts to the manager (mgr_connect_retry_interval). */
const RETRY_INTERVAL_MS = 1000
/** Idle time after the last command before the manager connection is closed. */
const IDLE_TIMEOUT_MS = 10_000
/** Time to wait for the mgrmap before checking whether the client's caps allow reading it. */
const CAPS_CHECK_DELAY_MS = 1000

/** Sends commands to the active manager over one shared connection. Counterpart of Ceph's MgrClient. */
class MgrSession {
  readonly #context: MgrContext
  readonly #requests: Requests
  readonly #progress = new TellProgress()
  #mgr: ActiveMgr | undefined
  #connection: Connection | undefined
  /** Aborts the manager lookup and the connection. Undefined while the session is idle. */
  #running: AbortController | undefined
  #cancelIdle = (): void => undefined
  /** Whether a command on this connection has timed out or was aborted, and may still be in transit. */
  #hasAbandoned = false
  /** The monitor session in which access to the mgrmap was denied, and the resulting error. */
  #mgrMapDenied: { readonly session: unknown; readonly error: unknown } | undefined

  constructor(context: MgrContext) {
    this.#context = context
    this.#requests = context.requests.fork(
      { send: message => this.#send(message), abandoned: () => (this.#hasAbandoned = true) },
      { ping: () => context.explainer.ping(), explain: facts => this.#explain(facts) }
    )
    onAbort(context.calls.closing, () => {
      this.#requests.rejectAll(new MonClientClosedError())
      this.#end()
    })
  }

  /** Features of the active manager; 0 before the mgrmap has arrived. */
  get features(): Features {
    return this.#mgr?.map?.activeMgrFeatures ?? 0n
  }

  /**
   * Sends a request to the active manager and returns its reply.
   *
   * @param throughMonitors sends the same request by way of the monitors, for a client that may not read the mgrmap
   * @throws the errors of Requests#run()
   */
  async run<T>(request: Request<T>, throughMonitors: () => Promise<T>): Promise<T> {
    const { keeper } = this.#context
    if (this.#mgrMapDenied !== undefined && this.#mgrMapDenied.session === keeper.session) return throughMonitors()
    try {
      const reply = this.#requests.run(request)
      this.#cancelIdle()
      if (this.#requests.size > 0 && this.#running === undefined) {
        this.#running = new AbortController()
        void this.#serve(this.#running.signal)
      }
      return await reply
    } catch (error) {
      if (error === this.#mgrMapDenied?.error) return await throughMonitors()
      throw error
    } finally {
      this.#endIfIdle()
    }
  }

  /** Starts the idle timeout. The connection stays until the manager has read an abandoned command, so that no later one overtakes it. */
  #endIfIdle(): void {
    this.#cancelIdle()
    if (this.#running === undefined || this.#requests.size > 0) return
    let isIdle = true
    const cancelTimer = setTimer(this.#context.clock, IDLE_TIMEOUT_MS, () => {
      const read = this.#hasAbandoned ? this.#connection?.keepalive2() : undefined
      const end = (): void => (isIdle ? this.#end() : undefined)
      if (read === undefined) end()
      else read.then(end, end)
    })
    this.#cancelIdle = () => {
      isIdle = false
      cancelTimer()
    }
  }

  #send(message: OutgoingMessage): boolean {
    if (this.#connection?.state !== 'ready') return false
    this.#connection.send(message)
    return true
  }

  #explain(facts: RequestFacts): TimeoutCause | undefined {
    if (this.#mgr?.map?.available === false) return NO_MGR
    return this.#progress.timeoutCause(() => this.#context.explainer.explain({ ...facts, hints: { caps: 'mon r' } }))
  }

  #end(): void {
    this.#cancelIdle()
    const running = this.#running
    this.#running = undefined
    running?.abort(new MonClientClosedError())
  }

  /** Connects and reconnects to the active manager while requests are pending. */
  async #serve(signal: AbortSignal): Promise<void> {
    const { clock, capsCheck, keeper } = this.#context
    const serve = async (mgr: ActiveMgr): Promise<void> => {
      this.#mgr = mgr
      const checkCaps = (): void => (mgr.map === undefined ? capsCheck.checkNow() : undefined)
      clock.sleep(CAPS_CHECK_DELAY_MS, { signal }).then(checkCaps, () => undefined)
      while (this.#requests.size > 0) {
        const started = clock.now()
        try {
          await this.#connect(mgr, signal)
        } catch (error) {
          if (signal.aborted) return
          this.#progress.failed(error)
          if (mgr.map === undefined) this.#mgrMapDenied = { session: keeper.session, error }
          if (!isRetryable(error)) this.#requests.rejectAll(error as Error)
        }
        if (this.#requests.size > 0) await clock.sleep(started + RETRY_INTERVAL_MS - clock.now(), { signal })
      }
      if (!signal.aborted) this.#end()
    }
    await withActiveMgr(daemonsOf(this.#context).maps.mgrMaps(), '', signal, serve).catch(() => undefined)
  }

  /** Connects to the active manager and serves requests until the connection closes. Rejects if connecting fails. */
  async #connect(mgr: ActiveMgr, signal: AbortSignal): Promise<void> {
    await mgr.whileActive(this.#progress, signal, async (daemon, signal) => {
      const init = withFreshNonce(this.#context.sessionInit)
      const connection = await daemonsOf(this.#context).connectAsClient(daemon, forCommands(init), signal, init)
      this.#progress.stage = 'sent'
      const lost = await destroyOnAbort(signal, connection, () => this.#runSession(connection)).catch(
        (error: unknown) => error
      )
      this.#progress.failed(lost)
      this.#connection = undefined
      this.#requests.sessionLost(lost)
    })
  }

  async #runSession(connection: Connection): Promise<never> {
    this.#connection = connection
    this.#hasAbandoned = false
    this.#requests.sessionOpened()
    for await (const message of connection) {
      const { type, tid } = message
      // MCommandReply and MMgrCommandReply have the same fields.
      const reply = type === MCommandReply.type ? { ...message, type: MMgrCommandReply.type } : message
      this.#requests.handleReply(tid, reply)
    }
    throw new MonSessionError('The manager closed the connection')
  }
}

const sessions = new WeakMap<MgrContext, MgrSession>()

/** Returns the manager session of a client, creating it on the first manager command. */
export function mgrSessionOf(context: MgrContext): MgrSession {
  const session = sessions.get(context) ?? new MgrSession(context)
  sessions.set(context, session)
  return session
}
