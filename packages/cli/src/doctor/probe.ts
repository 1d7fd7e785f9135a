import { AuthMethodRejectedError, authNone, cephx } from '@cephwire/auth'
import { CodecError, EntityType, decode } from '@cephwire/codec'
import { monMapCodec } from '@cephwire/maps'
import { SubscribeFlag, decodeFront, encodeMessage, monMap, monSubscribe, ping } from '@cephwire/messages'
import { ConMode, connect } from '@cephwire/messenger'
import { authenticateLegacy } from '@cephwire/mon-client'
import { isInQuorum, knownClusterOf, parseMonStatus } from './mon-status.js'
import type { Message } from '@cephwire/messenger'
import type { AuthMethod, Credentials, MsMode } from '@cephwire/mon-client'
import type { Proxy } from '../proxy.js'
import type { Target } from './mon-host.js'
import type { KnownCluster, KnownMonitor, MonStatus } from './mon-status.js'

/** What an attempt to connect to one address has found out. */
interface Facts {
  readonly target: Target
  readonly method: AuthMethod
  /** The last phase: one of the messenger's, then PING, MAUTH, MAUTH_MORE, MONMAP, and DONE if all went well. */
  phase: string
  /** `msgr2.1`; undefined before the end of the handshake. */
  protocol: string | undefined
  conMode: ConMode | undefined
  /** The answer to a ping. On msgr1 monitors answer anybody. */
  status: MonStatus | undefined
  /** The cluster by the monmap of the session. */
  cluster: KnownCluster | undefined
}

export interface Probe extends Readonly<Facts> {
  /** Why it ended early. */
  readonly error: unknown
  /** Whether it ran into the timeout. */
  readonly silent: boolean
  readonly millis: number
  /** Whether the connection went through a proxy. */
  readonly isProxied: boolean
}

interface ProbeInit {
  /** Undefined without a key. */
  readonly credentials: Credentials | undefined
  readonly entity: Credentials['entity']
  readonly msMode: MsMode
  /** Undefined without a proxy. */
  readonly proxy: Proxy | undefined
  /** Milliseconds. */
  readonly timeout: number
  readonly signal: AbortSignal
}

const ENOTSUP = -95

/**
 * Tries one address, with each authentication method until one is accepted.
 *
 * @throws only the reason of `signal`
 */
export async function probe(target: Target, init: ProbeInit): Promise<Probe> {
  const [first = 'none', ...others] = init.credentials?.methods ?? ['none' as const]
  let result = await probeBy(first, target, init)
  for (const method of others) {
    if (!(result.error instanceof AuthMethodRejectedError) || result.error.errno !== ENOTSUP) break
    result = await probeBy(method, target, init)
  }
  init.signal.throwIfAborted()
  return result
}

async function probeBy(method: AuthMethod, target: Target, init: ProbeInit): Promise<Probe> {
  const facts: Facts = {
    target,
    method,
    phase: 'CONNECTING',
    protocol: undefined,
    conMode: undefined,
    status: undefined,
    cluster: undefined
  }
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(new Error('Nothing came in time')), init.timeout)
  const started = performance.now()
  let error: unknown
  try {
    await converse(facts, init, AbortSignal.any([late.signal, init.signal]))
  } catch (cause) {
    error = cause
  } finally {
    clearTimeout(timer)
  }
  const silent = error !== undefined && late.signal.aborted
  const isProxied = init.proxy?.isUsedFor(target.addr) === true
  return { ...facts, error, silent, isProxied, millis: Math.round(performance.now() - started) }
}

const conModes: Readonly<Record<MsMode, readonly ConMode[]>> = {
  legacy: [ConMode.Secure, ConMode.Crc],
  crc: [ConMode.Crc],
  secure: [ConMode.Secure],
  'prefer-crc': [ConMode.Crc, ConMode.Secure],
  'prefer-secure': [ConMode.Secure, ConMode.Crc]
}

/** Connects, pings the monitor, authenticates and asks for the monmap. */
async function converse(facts: Facts, init: ProbeInit, signal: AbortSignal): Promise<void> {
  const { credentials, entity, msMode, proxy } = init
  const key = facts.method === 'none' ? undefined : credentials?.key
  const authenticator = key === undefined ? authNone({ entity }) : cephx({ entity, key })
  const onPhase = (phase: string): void => void (facts.phase = phase)
  const connection = await connect({
    addr: facts.target.addr,
    authenticator,
    peerType: EntityType.Mon,
    preferredModes: facts.method === 'none' ? [ConMode.Crc] : conModes[msMode],
    onPhase,
    signal,
    ...(proxy && { dial: proxy.dial })
  })
  facts.protocol = connection.protocol
  facts.conMode = connection.conMode
  const abort = (): void => connection.destroy(signal.reason as Error)
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  try {
    const messages = connection[Symbol.asyncIterator]()
    // Monitors answer this even without a quorum.
    facts.phase = 'PING'
    connection.send(encodeMessage(ping, { text: '' }))
    facts.status = parseMonStatus(decodeFront(ping, await take(messages, ping.type)).text)
    if (connection.protocol === 'msgr1') {
      await authenticateLegacy(connection, messages, authenticator, { maxEarly: MAX_OTHERS, monmapEpoch: 0, onPhase })
    }
    facts.phase = 'MONMAP'
    const what = new Map([['monmap', { start: 0n, flags: SubscribeFlag.Onetime }]])
    connection.send(encodeMessage(monSubscribe, { what, hostname: '' }))
    const { monmapBl } = decodeFront(monMap, await take(messages, monMap.type))
    facts.cluster = knownClusterOf(decode(monMapCodec, monmapBl))
    facts.phase = 'DONE'
  } finally {
    signal.removeEventListener('abort', abort)
    connection.destroy()
  }
}

/** The most messages that may come before an expected one. */
const MAX_OTHERS = 64

async function take(messages: AsyncIterator<Message>, type: number): Promise<Message> {
  for (let others = 0; others <= MAX_OTHERS; others++) {
    const next = await messages.next()
    if (next.done === true) break
    if (next.value.type === type) return next.value
  }
  throw new CodecError('The monitor sends other messages but no answer')
}

/** What all probes together say about the cluster. */
export interface ClusterView {
  /** By the newest monmap; undefined if no monitor has answered. */
  readonly cluster: KnownCluster | undefined
  /** Ids of all clusters that were found. */
  readonly fsids: readonly string[]
  /** One for each monitor that has answered a ping. */
  readonly statuses: readonly MonStatus[]
  readonly authenticated: readonly Probe[]
}

export function viewOf(probes: readonly Probe[]): ClusterView {
  const clusters = probes
    .flatMap(({ cluster, status }) => [cluster, status?.cluster])
    .filter(known => known !== undefined)
  const statuses = probes.flatMap(({ status }) => status ?? [])
  return {
    cluster: clusters.toSorted((a, b) => b.epoch - a.epoch)[0],
    fsids: [...new Set(clusters.map(({ fsid }) => fsid))],
    statuses: [...new Map(statuses.map(status => [status.name, status])).values()],
    authenticated: probes.filter(isAuthenticated)
  }
}

/** On msgr2 the handshake includes authentication. On msgr1 messages follow for it. */
export function isAuthenticated({ phase, protocol }: Probe): boolean {
  return protocol === 'msgr1' ? phase === 'MONMAP' || phase === 'DONE' : protocol !== undefined
}

export function monitorAt(cluster: KnownCluster | undefined, address: string): KnownMonitor | undefined {
  return cluster?.monitors.find(({ addrs }) => addrs.includes(address))
}

/** The names in the quorum; undefined if no monitor is in one. */
export function quorumOf({ statuses }: ClusterView): readonly string[] | undefined {
  return statuses.find(isInQuorum)?.quorum
}
