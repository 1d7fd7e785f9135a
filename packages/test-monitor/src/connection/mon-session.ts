import { AuthMethod } from '@cephwire/auth'
import { EntityType } from '@cephwire/codec'
import { encodeMessage } from '@cephwire/messages'
import { ConMode, MessagePriority } from '@cephwire/messenger'
import { MonCap } from '../caps/mon-cap.js'
import { TENTACLE } from '../state/first-maps.js'
import type { AuthEntity } from '@cephwire/auth'
import type { AuthServer, AuthSession } from '@cephwire/auth/server'
import type { EntityAddrvec, EntityName, Features } from '@cephwire/codec'
import type { MessageCodec } from '@cephwire/messages'
import type { Connection, Message } from '@cephwire/messenger'
import type { CommandMonitor, CommandTable, SessionInfo } from '../command/command-table.js'
import type { ConnectionFaults } from '../faults/faults.js'
import type { TestMonitorLimits } from '../options.js'
import type { Topic } from '../state/change-feed.js'
import type { ClusterState } from '../state/cluster-state.js'
import type { InFlight } from './in-flight.js'

/** What all monitors of a cluster share. */
export interface ClusterContext {
  readonly state: ClusterState
  readonly commands: CommandTable
  /** The commands of `ceph tell mon.a`. */
  readonly tellCommands: CommandTable
  readonly authServer: AuthServer
  readonly limits: TestMonitorLimits
  readonly inFlight: InFlight
  /** mon_lease in milliseconds. */
  readonly monLease: number
  /** mon_mgr_digest_period in milliseconds. */
  readonly digestPeriod: number
  readonly monitors: () => readonly CommandMonitor[]
}

/** What sessions and handlers see of their monitor. */
export interface MonitorContext extends CommandMonitor {
  /** @internal as in TestMonitor */
  readonly cluster: ClusterContext
  /** Resolves when the monitor is in the quorum; undefined when it is. */
  readonly quorumAwaited: Promise<void> | undefined
}

/** A subscription of a client. */
interface Subscription {
  readonly name: string
  readonly onetime: boolean
  /** The first version to send. */
  next: bigint
}

/**
 * Sends everything from `sub.next` on.
 *
 * @returns the version that was sent, or undefined when there is nothing new
 */
export type CheckSub = (session: MonSession, sub: Subscription) => bigint | number | undefined

/** Something that clients can subscribe to. The monitor keeps other subscriptions, too, and never sends anything. */
export interface SubscriptionKind {
  /** A name that ends with a colon or a dot stands for all names that begin with it. */
  readonly names: readonly string[]
  /** The change after which there may be something new. */
  readonly topic: Topic
  /** The service whose `r` the peer needs, before Tentacle besides that of `mon`; undefined when everybody may subscribe. */
  readonly service: string | undefined
  /** Whether a session has one subscription of this kind at a time. */
  readonly exclusive?: boolean
  readonly check: CheckSub
}

/** The subscriptions of one session. */
export class Subscriptions {
  readonly #session: MonSession
  readonly #kinds: readonly SubscriptionKind[]
  readonly #subs = new Map<string, Subscription>()

  constructor(session: MonSession, kinds: readonly SubscriptionKind[]) {
    this.#session = session
    this.#kinds = kinds
  }

  get names(): readonly string[] {
    return [...this.#subs.keys()]
  }

  has(name: string): boolean {
    return this.#subs.has(name)
  }

  #kindOf(name: string): SubscriptionKind | undefined {
    const isNamed = (known: string): boolean => (/[:.]$/.test(known) ? name.startsWith(known) : name === known)
    return this.#kinds.find(({ names }) => names.some(isNamed))
  }

  /** Takes a subscription and sends what there is. A peer without the caps gets no answer. */
  want(name: string, start: bigint, onetime: boolean): void {
    const { limits, state } = this.#session.monitor.cluster
    const { maxSubscriptions, maxSubscriptionName } = limits
    if (name.length > maxSubscriptionName || (!this.has(name) && this.#subs.size >= maxSubscriptions)) return
    const kind = this.#kindOf(name)
    const isPublic = kind !== undefined && kind.service === undefined
    const ownCapsSuffice = kind !== undefined && state.monmap.map.minMonRelease >= TENTACLE
    if (!isPublic && !ownCapsSuffice && !this.#session.isCapable('mon', 'r')) return
    if (kind?.exclusive === true) for (const other of kind.names) if (other !== name) this.#subs.delete(other)
    const sub = { name, onetime, next: start }
    this.#subs.set(name, sub)
    if (kind !== undefined) this.#check(kind, sub)
  }

  /** Sends what is new of a topic, or of all. */
  check(topic?: Topic): void {
    for (const sub of [...this.#subs.values()]) {
      const kind = this.#kindOf(sub.name)
      if (kind !== undefined && (topic === undefined || kind.topic === topic)) this.#check(kind, sub)
    }
  }

  #check({ service, check }: SubscriptionKind, sub: Subscription): void {
    if (service !== undefined && !this.#session.isCapable(service, 'r')) return
    const sent = check(this.#session, sub)
    if (sent === undefined) return
    if (sub.onetime) this.#subs.delete(sub.name)
    else sub.next = BigInt(sent) + 1n
  }
}

interface MonSessionInit {
  readonly monitor: MonitorContext
  readonly connection: Connection
  readonly auth: AuthSession
  readonly faults: ConnectionFaults
  readonly kinds: readonly SubscriptionKind[]
}

/** What a monitor knows of a peer: who it is, what it may do and what it subscribes to. */
export class MonSession implements SessionInfo {
  readonly monitor: MonitorContext
  readonly connection: Connection
  readonly auth: AuthSession
  readonly faults: ConnectionFaults
  readonly subs: Subscriptions
  readonly features: Features
  /** From MMonSubscribe. */
  hostname = ''
  /** The newest osdmap that the peer has. */
  osdEpoch = 0
  /** The configuration that the peer has, as text. */
  configSent: string | undefined
  readonly #ended = new AbortController()
  #commandsInFlight = 0
  #inputInFlight = 0
  #roomMade: (() => void) | undefined
  #caps = MonCap.nothing

  constructor({ monitor, connection, auth, faults, kinds }: MonSessionInit) {
    this.monitor = monitor
    this.connection = connection
    this.auth = auth
    this.faults = faults
    this.features = connection.peer.features
    this.subs = new Subscriptions(this, kinds)
  }

  /** Aborted when the peer has gone. */
  get ended(): AbortSignal {
    return this.#ended.signal
  }

  /** @internal */
  end(): void {
    this.#ended.abort()
    this.#roomMade?.()
  }

  /**
   * @internal
   * @param inputBytes size of the input that the command keeps in memory
   */
  commandStarted(inputBytes: number): void {
    this.#commandsInFlight++
    this.#inputInFlight += inputBytes
  }

  /** @internal */
  commandEnded(inputBytes: number): void {
    this.#commandsInFlight--
    this.#inputInFlight -= inputBytes
    this.#roomMade?.()
  }

  /** @internal Resolves when another command may be read. */
  async roomForCommands(): Promise<void> {
    const { maxCommandsInFlight, maxInputInFlight } = this.monitor.cluster.limits
    const full = (): boolean => this.#commandsInFlight >= maxCommandsInFlight || this.#inputInFlight >= maxInputInFlight
    while (full() && !this.ended.aborted) {
      await new Promise<void>(resolve => (this.#roomMade = resolve))
    }
  }

  get authenticated(): boolean {
    return this.auth.authenticated
  }

  get entity(): AuthEntity {
    return this.auth.entity ?? { type: EntityType.Client, id: '?' }
  }

  get globalId(): bigint {
    return this.auth.globalId
  }

  get name(): EntityName {
    return { type: this.connection.peer.name.type, num: this.globalId }
  }

  get addrs(): EntityAddrvec {
    return this.connection.peer.addrs
  }

  get conMode(): 'crc' | 'secure' {
    return this.connection.conMode === ConMode.Secure ? 'secure' : 'crc'
  }

  get protocol(): SessionInfo['protocol'] {
    return this.connection.protocol
  }

  /** The caps that the keyring has now. Before authentication there are none; without cephx all are allowed. */
  get caps(): MonCap {
    if (!this.authenticated) return MonCap.nothing
    if (this.auth.method === AuthMethod.None || this.entity.type === EntityType.Mon) return MonCap.allowAll
    const text = this.monitor.cluster.state.auth.get(this.entity)?.caps.get('mon') ?? ''
    if (this.#caps.text !== text) this.#caps = new MonCap(text)
    return this.#caps
  }

  isCapable(service: string, perm: string): boolean {
    const { entity, addrs } = this
    const host = addrs[0]?.host
    return this.caps.isCapable({ entity, service, perm, ...(host === undefined ? {} : { host }) })
  }

  /** Sends a message that answers no other. */
  send<T>(codec: MessageCodec<T>, value: T): void {
    this.#send(codec, value, 0n)
  }

  /** Answers a message. */
  reply<T>(request: Message, codec: MessageCodec<T>, value: T, data?: Uint8Array): void {
    this.#send(codec, value, this.faults.current.tidZero === true ? 0n : request.tid, data)
  }

  #send<T>(codec: MessageCodec<T>, value: T, tid: bigint, data?: Uint8Array): void {
    if (this.connection.state !== 'ready') return
    if (this.connection.bufferedBytes > this.monitor.cluster.limits.maxBufferedBytes) {
      this.connection.destroy()
      return
    }
    const message = encodeMessage(codec, value, this.features)
    this.connection.send({ ...message, tid, priority: MessagePriority.High, ...(data === undefined ? {} : { data }) })
  }
}
