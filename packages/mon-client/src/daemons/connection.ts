import { AuthMethodRejectedError, authNoneService, cephxService, ServiceId, TicketExpiredError } from '@cephwire/auth'
import { entityTypeName, formatEntityAddrvec } from '@cephwire/codec'
import { connect } from '@cephwire/messenger'
import { ConfigError, printable } from '../errors.js'
import { besides, commonInit, conModesFor } from '../session/mon-connection.js'
import { addrFor } from '../session/targets.js'
import { DaemonMaps } from './maps.js'
import type { Ticket, TicketStore } from '@cephwire/auth'
import type { OSDMap } from '@cephwire/maps'
import type { Clock, Connection, Keepalive2Options, MessengerLimits } from '@cephwire/messenger'
import type { ResolvedConfig } from '../config/resolve-config.js'
import type { Core } from '../core.js'
import type { MsMode } from '../options.js'
import type { WaitOptions } from '../requests/request.js'
import type { CommonSessionInit, MonSessionInit } from '../session/mon-connection.js'
import type { Daemon } from './locate.js'
import type { DaemonCredentials, TellOwner } from './tell-daemon.js'

/** The way to managers, OSDs and MDS daemons: where they are, and how they let this client in. */
export class Daemons implements TellOwner {
  readonly maps: DaemonMaps
  readonly clock: Clock
  readonly #core: Core

  constructor(core: Core) {
    this.#core = core
    this.clock = core.clock
    this.maps = new DaemonMaps(core)
  }

  get globalId(): bigint {
    return this.#core.keeper.globalId
  }

  /** A copy of those of the client; undefined without cephx. */
  get tickets(): TicketStore | undefined {
    const { keeper } = this.#core
    return keeper.hasTickets ? keeper.tickets : undefined
  }

  /** Asks a monitor for the ticket of a service. @returns whether it has answered */
  demandTicket(service: ServiceId, signal: AbortSignal): Promise<boolean> {
    return this.#core.tickets.demand(service, signal)
  }

  credentials(service: ServiceId, refused: Ticket | undefined, signal: AbortSignal): Promise<DaemonCredentials> {
    return credentialsFor(service, this, refused, signal)
  }

  /** For one command: others may be told to the same daemon at the same time. */
  async connect(daemon: Daemon, credentials: DaemonCredentials, signal: AbortSignal): Promise<Connection> {
    const mode = daemonMode(this.#core.config, daemon.service)
    return connectToDaemon(daemon, besides(this.#core.sessionInit), mode, credentials, signal)
  }

  /** As this client, with its own address unless `session` has another. @throws as connectToDaemon() */
  async connectAsClient(
    daemon: Daemon,
    options: ConnectToOptions,
    signal: AbortSignal,
    session = this.#core.sessionInit
  ): Promise<Connection> {
    let refused: Ticket | undefined
    for (;;) {
      const credentials = await this.credentials(daemon.service, refused, signal)
      try {
        const mode = daemonMode(this.#core.config, daemon.service)
        return await connectToDaemon(daemon, session, mode, credentials, signal, options)
      } catch (error) {
        // A daemon that was away may not know the secret of an old ticket.
        const ticket = credentials.tickets?.get(daemon.service)
        if (!(error instanceof AuthMethodRejectedError) || ticket === undefined || refused !== undefined) throw error
        refused = ticket
      }
    }
  }
}

const known = new WeakMap<Core, Daemons>()

/** The way of one client: made when it first needs it. */
export function daemonsOf(core: Core): Daemons {
  const daemons = known.get(core) ?? new Daemons(core)
  known.set(core, daemons)
  return daemons
}

/** What all connections to daemons of one client have in common. */
export type DaemonSessionInit = CommonSessionInit & Pick<MonSessionInit, 'credentials'>

/** How to connect to a daemon. */
export interface ConnectToOptions extends WaitOptions {
  /** Of the connection. Default: those of the client. */
  readonly limits?: Partial<MessengerLimits>
  /** Default: as for monitors. */
  readonly keepalive?: Keepalive2Options
  /** Where OSDs are, for who follows the osdmap. Default: the monitors are asked, which answer only with a quorum. */
  readonly osdmap?: OSDMap | undefined
  /** Whether `close()` aborts the attempt instead of waiting for it. Default: false. */
  readonly background?: boolean | undefined
}

/** How to speak with daemons other than monitors. */
export interface DaemonMode {
  readonly msMode: MsMode
  /** The option that has decided it, for errors. */
  readonly option: 'ms_client_mode' | 'ms_mon_client_mode' | 'msMode'
}

/**
 * Returns the connection mode for a daemon. As in Ceph, managers get the mode of the monitors. A client that speaks msgr1 with
 * the monitors does so with all daemons.
 *
 * @throws ConfigError if the configuration requires secure mode, which msgr1 does not have
 */
export function daemonMode(
  config: Pick<ResolvedConfig, 'msMode' | 'clientMsMode' | 'clientMsModeOption'>,
  service: ServiceId
): DaemonMode {
  const { msMode, clientMsMode, clientMsModeOption } = config
  if (service === ServiceId.Mgr) return { msMode, option: 'msMode' }
  const option = clientMsModeOption === 'ms_mode' ? 'msMode' : clientMsModeOption
  if (msMode !== 'legacy') return { msMode: clientMsMode, option }
  if (clientMsMode !== 'secure') return { msMode, option: 'msMode' }
  throw new ConfigError('Mode legacy has no secure mode for OSDs and MDS daemons: allow crc, or choose another mode', {
    option
  })
}

/**
 * Opens an authenticated connection to a daemon. Nothing is sent on it yet.
 *
 * @throws ConfigError for a daemon without an address that the mode allows; TicketExpiredError; what messenger and auth
 * throw; the signal's reason
 */
export async function connectToDaemon(
  daemon: Daemon,
  init: DaemonSessionInit,
  { msMode, option }: DaemonMode,
  { globalId, tickets }: DaemonCredentials,
  signal: AbortSignal,
  { limits, keepalive }: ConnectToOptions = {}
): Promise<Connection> {
  const { service } = daemon
  const addr = addrFor(daemon.addrs, msMode)
  if (addr === undefined) {
    const found = daemon.addrs.length === 0 ? 'no address' : printable(formatEntityAddrvec(daemon.addrs), 1024)
    throw new ConfigError(`${daemon.name} has ${found}, which mode ${msMode} has no use for`, { option })
  }
  const { entity } = init.credentials
  const common = commonInit(init, signal)
  return connect({
    ...common,
    limits: { ...common.limits, ...limits },
    addr,
    peerType: service,
    authenticator:
      tickets === undefined
        ? authNoneService({ entity, globalId, service })
        : cephxService({ tickets, service, clock: init.clock }),
    preferredModes: conModesFor(msMode, tickets === undefined ? 'none' : 'cephx', option),
    ...(keepalive === undefined ? {} : { keepalive2: keepalive }),
    // An MDS keeps a client's session for its next connection.
    acceptLossless: service === ServiceId.Mds
  })
}

/** Without a session, milliseconds until the next try to get a ticket. */
const NO_SESSION_WAIT = 500

/**
 * The credentials for a daemon: with the present ticket, or with a new one.
 *
 * @param refused a ticket that the daemon has refused, to be replaced
 * @throws TicketExpiredError when monitors give none; the signal's reason
 */
export async function credentialsFor(
  service: ServiceId,
  owner: Pick<Daemons, 'clock' | 'globalId' | 'tickets' | 'demandTicket'>,
  refused: Ticket | undefined,
  signal: AbortSignal
): Promise<DaemonCredentials> {
  for (let answered = false; ;) {
    const { globalId, tickets, clock } = owner
    if (tickets === undefined) return { globalId, tickets }
    const ticket = tickets.valid(service, clock.now())
    if (ticket !== undefined && ticket !== refused) return { globalId, tickets }
    if (answered) throw new TicketExpiredError(service, entityTypeName(service))
    answered = await owner.demandTicket(service, signal)
    if (!answered) await clock.sleep(NO_SESSION_WAIT, { signal })
  }
}
