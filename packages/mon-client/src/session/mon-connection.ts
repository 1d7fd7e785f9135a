import { authNone, AuthMethodRejectedError, cephx, TicketStore } from '@cephwire/auth'
import { EntityType } from '@cephwire/codec'
import { ConMode, connect } from '@cephwire/messenger'
import { destroyedBy } from '../abort.js'
import { ConfigError, MonSessionError } from '../errors.js'
import { authenticateLegacy } from './legacy-auth.js'
import type { CryptoKey, MonAuthenticator } from '@cephwire/auth'
import type { Features } from '@cephwire/codec'
import type { Clock, ConnectInit, Connection, Dial, Message, MessengerLimits } from '@cephwire/messenger'
import type { Credentials } from '../config/credentials.js'
import type { AuthMethod } from '../config/resolve-config.js'
import type { KeepaliveOptions, MsMode } from '../options.js'
import type { MonTarget } from './targets.js'

/** What all sessions of one client have in common. */
export interface MonSessionInit {
  readonly credentials: Credentials
  readonly msMode: MsMode
  readonly keepalive: Readonly<Required<KeepaliveOptions>>
  readonly clock: Clock
  readonly dial: Dial | undefined
  /** Nonce of our address, the same for the life of a client: whoever blocks the client blocks all its connections. */
  readonly nonce?: number
  /**
   * Gives nonces for connections beside those, which may be several to one daemon: of two from the same address, daemons
   * end the older one.
   */
  readonly otherNonce?: () => number
  /**
   * Returns the host part of our address, once the first session has learned it. Every later connection presents that host,
   * whatever its source address is, so one blocklist entry fences the client at every daemon: AsyncMessenger::learned_addr.
   */
  readonly learnedHost?: () => string | undefined
  /** Undefined for all. */
  readonly features?: Features | undefined
  /** What peers may send, where it is not the default. */
  readonly limits?: Partial<MessengerLimits> | undefined
  /** The cluster that is expected; undefined for any. */
  readonly fsid: string | undefined
  /** Epoch of the known monmap. On msgr1 monitors send a newer one unasked. Default: 0. */
  readonly monmapEpoch?: number
  /** Reports the progress of an attempt: the messenger's phases, then MAUTH on msgr1, then MONMAP. */
  readonly onPhase?: ((phase: string) => void) | undefined
}

/** An authenticated connection to a monitor. */
export interface MonConnection extends OwnConnection {
  readonly method: AuthMethod
  readonly authenticator: MonAuthenticator
  readonly globalId: bigint
  /** Messages that came during authentication, in order. */
  readonly early: readonly Message[]
}

/** An authenticated connection beside the client's session. */
export interface OwnConnection {
  readonly connection: Connection
  readonly messages: AsyncIterableIterator<Message>
}

/** How a connection is opened: connectToMonitor, unless a test plays the monitor. */
export type ConnectToMonitor = typeof connectToMonitor

/** For a connection that is not the only one to its daemon. */
export function besides<T extends Pick<MonSessionInit, 'nonce' | 'otherNonce'>>(init: T): T {
  return init.otherNonce === undefined ? init : { ...init, nonce: init.otherNonce() }
}

/**
 * Opens a separate connection to one monitor. It has its own global_id, since that of the client belongs to its session.
 *
 * @throws as openConnection()
 */
export function openOwnConnection(
  target: MonTarget,
  init: MonSessionInit,
  signal: AbortSignal,
  connectTo?: ConnectToMonitor
): Promise<OwnConnection> {
  return openConnection(target, besides(init), new TicketStore(), signal, connectTo)
}

/**
 * Connects to a monitor and authenticates, with the first method that it supports.
 *
 * @throws what messenger and auth throw; the signal's reason
 */
export async function openConnection(
  target: MonTarget,
  init: MonSessionInit,
  tickets: TicketStore,
  signal: AbortSignal,
  connectTo: ConnectToMonitor = connectToMonitor
): Promise<MonConnection> {
  const methods = [...init.credentials.methods]
  for (let reclaimed = false; ;) {
    const { key } = init.credentials
    const method = methods[0]!
    try {
      return await authenticateIfLegacy(method, await connectTo(method, target, init, tickets, signal), init, signal)
    } catch (error) {
      if (!(error instanceof AuthMethodRejectedError) || signal.aborted) throw error
      // The monitors refused old tickets, which are dropped now: try again as a new client.
      if (error.reclaim && !reclaimed) reclaimed = true
      // Without cephx there is no ticket to drop, only the old global_id.
      else if (method === 'none' && error.errno === EACCES && tickets.globalId !== 0n) tickets.clear()
      else if (methods.length > 1 && error.errno === ENOTSUP) methods.shift()
      else if (!(await hasAnotherKey(error, key, init))) throw error
    }
  }
}

const EACCES = -13
const ENOTSUP = -95

/** Whether the keyring has another key by now, so that another attempt makes sense. */
async function hasAnotherKey(
  { errno }: AuthMethodRejectedError,
  refused: CryptoKey | undefined,
  { credentials, clock }: MonSessionInit
): Promise<boolean> {
  return errno === EACCES && (await credentials.renew?.(refused, clock.now())) === true
}

/** Messages that may come during authentication on msgr1: a monmap. */
const MAX_EARLY = 64

/** On msgr2 the connection has authenticated already. */
async function authenticateIfLegacy(
  method: AuthMethod,
  { connection, authenticator }: Connected,
  init: MonSessionInit,
  signal: AbortSignal
): Promise<MonConnection> {
  const opened = { connection, messages: connection[Symbol.asyncIterator](), method, authenticator }
  if (connection.protocol !== 'msgr1') return { globalId: connection.globalId, early: [], ...opened }
  const options = { maxEarly: MAX_EARLY, monmapEpoch: init.monmapEpoch ?? 0, onPhase: init.onPhase }
  return destroyedBy(signal, connection, async () => ({
    ...opened,
    ...(await authenticateLegacy(connection, opened.messages, authenticator, options))
  }))
}

interface Connected {
  readonly connection: Connection
  readonly authenticator: MonAuthenticator
}

/** Connects to a monitor. Only on msgr2 this authenticates as well. */
export async function connectToMonitor(
  method: AuthMethod,
  target: MonTarget,
  init: MonSessionInit,
  tickets: TicketStore,
  signal: AbortSignal
): Promise<Connected> {
  const authenticator = createAuthenticator(method, init, tickets)
  const connection = await connect({
    addr: target.addr,
    peerType: EntityType.Mon,
    authenticator,
    preferredModes: conModesFor(init.msMode, method),
    ...commonInit(init, signal),
    ...(init.onPhase === undefined ? {} : { onPhase: init.onPhase })
  })
  return { connection, authenticator }
}

/** `pg dump` of a large cluster has more than the messenger allows (docs/limits.md). */
const MAX_ANSWER_BYTES = 256 * 1024 * 1024

/** The settings that connections to monitors and to other daemons share. */
export type CommonSessionInit = Pick<
  MonSessionInit,
  'keepalive' | 'clock' | 'nonce' | 'learnedHost' | 'dial' | 'features' | 'limits'
>

/** How every connection of a client is opened, to monitors and to other daemons. */
export function commonInit(
  { keepalive, clock, nonce, learnedHost, dial, features, limits }: CommonSessionInit,
  signal: AbortSignal
): Omit<ConnectInit, 'addr' | 'peerType' | 'authenticator' | 'preferredModes'> {
  return {
    keepalive2: keepalive,
    clock,
    signal,
    limits: { maxDataBytes: MAX_ANSWER_BYTES, ...limits },
    ...(nonce === undefined ? {} : { self: selfOf(nonce, learnedHost?.()) }),
    ...(dial === undefined ? {} : { dial }),
    ...(features === undefined ? {} : { features })
  }
}

const selfOf = (nonce: number, host: string | undefined): NonNullable<ConnectInit['self']> =>
  host === undefined ? { nonce } : { addr: { type: 'any', host, port: 0, nonce } }

function createAuthenticator(method: AuthMethod, init: MonSessionInit, tickets: TicketStore): MonAuthenticator {
  const { entity, key } = init.credentials
  if (method === 'none' || key === undefined) return authNone({ entity, globalId: tickets.globalId })
  return cephx({ entity, key, tickets, clock: init.clock })
}

const conModes: Readonly<Record<MsMode, readonly ConMode[]>> = {
  legacy: [],
  crc: [ConMode.Crc],
  secure: [ConMode.Secure],
  'prefer-crc': [ConMode.Crc, ConMode.Secure],
  'prefer-secure': [ConMode.Secure, ConMode.Crc]
}

/** @throws ConfigError where only secure mode is allowed and the method has none */
export function conModesFor(msMode: MsMode, method: AuthMethod, option = 'msMode'): readonly ConMode[] {
  return method === 'none' ? withoutSecure(msMode, option) : conModes[msMode]
}

function withoutSecure(msMode: MsMode, option: string): readonly ConMode[] {
  if (msMode !== 'secure') return conModes[msMode].filter(mode => mode === ConMode.Crc)
  throw new ConfigError('Secure mode needs cephx: authentication method none has no key to encrypt with, allow crc', {
    option
  })
}

/** The first message that is the answer. @throws MonSessionError when the connection ends without it */
export async function answerOn(
  messages: AsyncIterator<Message>,
  isAnswer: (message: Message) => boolean,
  who = 'The monitor'
): Promise<Message> {
  for (;;) {
    const next = await messages.next()
    if (next.done === true) throw new MonSessionError(`${who} closed the connection instead of answering`)
    if (isAnswer(next.value)) return next.value
  }
}
