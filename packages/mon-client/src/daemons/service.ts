import { arch, cpus, hostname, release, totalmem, version } from 'node:os'
import { Errno } from '@cephwire/codec'
import { decodeFront, encodeMessage, mgrClose, mgrConfigure, mgrOpen, mgrReport } from '@cephwire/messages'
import { checkOptions, setTimer } from '@cephwire/internal'
import { destroyedBy, inTime, Waiters } from '../abort.js'
import { checkCall, checkString, waitOptions } from '../call-options.js'
import { invalidArgument, MonClientClosedError, MonCommandError, printable } from '../errors.js'
import { daemonsOf } from './connection.js'
import { untilLeft, withActiveMgr } from './locate.js'
import { NO_MGR, TellProgress } from './tell-daemon.js'
import type { Connection, OutgoingMessage } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { WaitOptions } from '../requests/request.js'
import type { TimeoutCause } from '../requests/silence.js'
import type { ActiveMgr } from './locate.js'

/** A service that is not part of Ceph, such as a gateway. */
export interface ServiceInit {
  /** The kind of service. It gets a line of its own in `ceph -s`. */
  readonly service: string
  /** Which one of its kind: no other may have this name. */
  readonly daemon: string
  /**
   * What does not change while it runs: `ceph service dump` shows it. The client adds `hostname`, `arch`, `cpu`,
   * `kernel_version`, `kernel_description` and `mem_total_kb`; yours take their place.
   */
  readonly metadata?: Readonly<Record<string, string>>
  /** The first status. Default: none. */
  readonly status?: Readonly<Record<string, string>>
}

/** A service that the cluster shows for as long as this client lives, or until it is closed. */
export interface RegisteredService extends AsyncDisposable {
  /** Replaces the whole status, which `ceph service status` shows. It is sent with the next report: every 5 seconds. */
  setStatus(status: Readonly<Record<string, string>>): void
  /**
   * Waits until a manager has taken the registration. `ceph -s` shows it a little later.
   *
   * @throws MonTimeoutError, which says why; MonClientClosedError; the signal's reason
   */
  waitUntilReady(options?: WaitOptions): Promise<void>
  /** Takes the service out of the cluster's list. Waits for the manager, but not for longer than a second. Idempotent. */
  close(): Promise<void>
}

/** Entities of Ceph itself: librados refuses these names too. */
const RESERVED = new Set(['osd', 'mds', 'client', 'mon', 'mgr'])

/** Milliseconds from one attempt to the next: mgr_connect_retry_interval. They double up to the longest. */
const INTERVAL = 1000
const MAX_INTERVAL = 30_000
/** Milliseconds to wait for the answer to MMgrClose: mgr_client_service_daemon_unregister_timeout */
const GOODBYE = 1000

const NOTHING = new Uint8Array(0)
/** A struct of version 1 with no values. */
const NO_COUNTERS = Uint8Array.of(1, 1, 0, 0, 0, 0)

/**
 * Registers a service with the active manager, and with each one that follows it.
 *
 * @throws TypeError for an invalid name; MonCommandError with EEXIST for a second service of one client, as librados
 */
export function registerService(core: Core, init: ServiceInit): RegisteredService {
  core.requests.throwIfClosed()
  checkOptions(
    init,
    { service: 'string', daemon: 'string', metadata: 'object', status: 'object' },
    'mon.registerService'
  )
  const { service, daemon, metadata = {}, status = {} } = init
  checkString(service, 'service')
  checkString(daemon, 'daemon')
  checkStrings(metadata, 'metadata')
  checkStrings(status, 'status')
  if (service === '' || daemon === '' || RESERVED.has(service)) {
    const message = `Not a service that can register: ${JSON.stringify(printable(`${service}.${daemon}`, 128))}`
    throw invalidArgument('service', `${message}, expected two names, the first none of ${[...RESERVED].join(', ')}`)
  }
  if (core.service !== undefined) {
    const status = 'this client has registered a service: close that first, or use another client'
    throw new MonCommandError({ code: -Errno.EEXIST, status }, 'service register')
  }
  return (core.service = new Registration(core, init))
}

/** @throws TypeError unless the value is an object whose values are strings */
function checkStrings(record: unknown, argument: string): void {
  if (typeof record === 'object' && record !== null && Object.values(record).every(value => typeof value === 'string'))
    return
  throw invalidArgument(argument, `The ${argument} must be an object whose values are strings`)
}

/** Keeps a session with the active manager. */
class Registration implements RegisteredService {
  readonly #core: Core
  readonly #name: { readonly serviceName: string; readonly daemonName: string }
  readonly #metadata: ReadonlyMap<string, string>
  #status: ReadonlyMap<string, string>
  /** The status that the present manager knows; undefined until one has taken the registration. */
  #reported: ReadonlyMap<string, string> | undefined
  /** To the manager that has taken the registration. */
  #session: Connection | undefined
  /** Woken when there is such a manager, and when there is none any more. */
  readonly #changes = new Waiters()
  readonly #progress = new TellProgress()
  #mgr: ActiveMgr | undefined
  readonly #over = new AbortController()
  readonly #running: Promise<void>
  #closed: Promise<void> | undefined

  constructor(core: Core, { service, daemon, metadata, status = {} }: ServiceInit) {
    this.#core = core
    this.#name = { serviceName: service, daemonName: daemon }
    this.#metadata = new Map(Object.entries({ ...ofThisHost(), ...metadata }))
    this.#status = new Map(Object.entries(status))
    this.#running = this.#run(this.#over.signal)
  }

  setStatus(status: Readonly<Record<string, string>>): void {
    checkStrings(status, 'status')
    this.#status = new Map(Object.entries(status))
  }

  async waitUntilReady(options: WaitOptions = {}): Promise<void> {
    checkCall(options, waitOptions, 'service.waitUntilReady')
    const what = `registration of ${this.#name.serviceName}.${this.#name.daemonName}`
    const explain = (): TimeoutCause | undefined =>
      this.#mgr?.map?.available === false
        ? NO_MGR
        : this.#core.inquiry.explain({ what, hints: { caps: 'mon r' }, attempts: 0 })
    const run = async (signal: AbortSignal): Promise<void> => {
      while (this.#session === undefined) {
        if (this.#closed !== undefined) throw new MonClientClosedError('The service is closed: register it again')
        await this.#changes.next(signal)
      }
    }
    return this.#core.requests.inTime(what, options, run, () => this.#progress.facts(explain))
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#core.requests.holding(() => this.#close()))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    if (this.#session?.state === 'ready') {
      this.#session.send(encodeMessage(mgrClose, this.#name))
      const goodbye = async (signal: AbortSignal): Promise<void> => {
        while (this.#session !== undefined) await this.#changes.next(signal)
      }
      // Without an answer the manager drops the service when it has not reported for a minute.
      await inTime('goodbye', { timeout: GOODBYE }, this.#core.clock, goodbye).catch(() => undefined)
    }
    this.#over.abort(new MonClientClosedError())
    this.#changes.wake()
    await this.#running
    this.#core.service = undefined
  }

  /** One session after the other. */
  async #run(signal: AbortSignal): Promise<void> {
    const { maps, clock } = daemonsOf(this.#core)
    for (let wait = INTERVAL; !signal.aborted; wait = Math.min(2 * wait, MAX_INTERVAL)) {
      const started = clock.now()
      await withActiveMgr(maps.mgrMaps(), '', signal, async mgr => {
        await this.#register(mgr, signal).catch((error: unknown) => this.#progress.failed(error))
        if (this.#reported !== undefined) wait = INTERVAL
        this.#reported = undefined
        await clock.sleep(started + INTERVAL - clock.now(), { signal })
        // Another manager has not refused anything yet.
        const left = (signal: AbortSignal): Promise<void> => mgr.left(signal)
        await untilLeft({ name: 'The manager' }, left, signal, signal =>
          clock.sleep(started + wait - clock.now(), { signal })
        )
      }).catch(() => undefined)
    }
  }

  async #register(mgr: ActiveMgr, signal: AbortSignal): Promise<void> {
    this.#mgr = mgr
    this.#progress.stage = 'locating'
    const daemon = await mgr.locate(signal)
    this.#progress.daemon = daemon.name
    this.#progress.stage = 'connecting'
    const left = (signal: AbortSignal): Promise<void> => mgr.left(signal)
    await untilLeft(daemon, left, signal, async signal => {
      const connection = await daemonsOf(this.#core).connectAsClient(daemon, {}, signal)
      await destroyedBy(signal, connection, () => this.#converse(connection))
      await connection.close()
    })
  }

  /** Resolves when the manager has let go of the service. @throws what ends the connection */
  async #converse(connection: Connection): Promise<void> {
    let cancel = (): void => undefined
    connection.send(this.#open())
    this.#progress.stage = 'sent'
    try {
      for await (const message of connection) {
        if (message.type === mgrClose.type) return
        if (message.type !== mgrConfigure.type) continue
        const { statsPeriod } = decodeFront(mgrConfigure, message)
        const report = (): void => {
          if (connection.state !== 'ready') return
          connection.send(this.#report())
          if (statsPeriod > 0) cancel = setTimer(this.#core.clock, statsPeriod * 1000, report)
        }
        cancel()
        report()
        this.#session = connection
        this.#changes.wake()
      }
    } finally {
      cancel()
      this.#session = undefined
      this.#changes.wake()
    }
  }

  #open(): OutgoingMessage {
    const serviceDaemon = { daemonMetadata: this.#metadata, daemonStatus: this.#status }
    return encodeMessage(mgrOpen, { ...this.#name, serviceDaemon, configBl: NOTHING, configDefaultsBl: NOTHING })
  }

  /** A sign of life, with the status if it has changed. */
  #report(): OutgoingMessage {
    const daemonStatus = this.#status === this.#reported ? undefined : this.#status
    this.#reported = this.#status
    return encodeMessage(mgrReport, {
      ...this.#name,
      daemonStatus,
      declareTypes: [],
      packed: NO_COUNTERS,
      undeclareTypes: [],
      daemonHealthMetrics: [],
      configBl: NOTHING
    })
  }
}

/** As Ceph names what it knows of a host: src/common/util.cc, collect_sys_info() */
function ofThisHost(): Readonly<Record<string, string>> {
  return {
    hostname: process.env['NODE_NAME'] ?? hostname(),
    arch: arch(),
    cpu: cpus()[0]?.model ?? '',
    kernel_version: release(),
    kernel_description: version(),
    mem_total_kb: String(Math.floor(totalmem() / 1024))
  }
}
