import { readOptions } from '@cephwire/internal'
import type { Features, Uuid } from '@cephwire/codec'
import type { OptionKinds } from '@cephwire/internal'

/**
 * Faults to inject into a monitor. Frame numbers count the frames that the monitor sends on one connection, starting at
 * 1: on msgr2 the banner is frame 1 and HELLO is frame 2.
 */
export interface Faults {
  /** Closes the connection after this many frames. */
  readonly dropAfterFrame?: number | undefined
  /** Sends half of the frame with this number, then closes the connection. */
  readonly cutFrame?: number | undefined
  /** Flips a bit in the frame with this number, which invalidates its CRC or GCM tag. */
  readonly corruptFrame?: number | undefined
  /** Closes the connection after this many bytes, even inside a frame. */
  readonly dropAfterByte?: number | undefined
  /** Stops sending after this many frames. The connection stays open. */
  readonly stallAfterFrame?: number | undefined
  /** Stops sending at the first frame larger than this many bytes, like an MTU black hole. */
  readonly stallAtBytes?: number | undefined
  /** Skips this many sequence numbers before every message. */
  readonly seqGap?: number | undefined
  /** Sends every message with the sequence number of the previous message. */
  readonly repeatSeq?: boolean | undefined
  /** Delay in milliseconds before the monitor processes each request. A disconnect discards the delayed requests. */
  readonly delay?: number | undefined
  /** Message types (see MessageType) that the monitor drops without a reply. */
  readonly silentTypes?: readonly number[] | undefined
  /** Command prefixes that the monitor never replies to; the empty string matches all commands. */
  readonly silentCommands?: readonly string[] | undefined
  /** Never acknowledges KEEPALIVE2. */
  readonly silentKeepalive?: boolean | undefined
  /** Sends replies with tid 0 instead of the request's tid. */
  readonly tidZero?: boolean | undefined
  /** Sends monmaps with this fsid. */
  readonly wrongFsid?: Uuid | undefined
  /** Unknown message types to send at the start of each session. */
  readonly unknownMessages?: readonly number[] | undefined
  /** Feature bits that the monitor requires of clients. */
  readonly requiredFeatures?: Features | undefined
  /** Rejects clients that try to reclaim a global_id. */
  readonly refuseReclaim?: boolean | undefined
  /**
   * While out of quorum, accepts returning clients on msgr2, and serves the maps and commands such as `health`, as
   * Ceph's monitors do. Without this fault, all requests wait for the quorum.
   */
  readonly staleReads?: boolean | undefined
  /** Speaks msgr1 on the msgr2 port. */
  readonly v1OnV2Port?: boolean | undefined
  /** Negotiates msgr2.0 instead of msgr2.1. */
  readonly msgr20?: boolean | undefined
  /** Closes every new connection immediately. */
  readonly refuseConnections?: boolean | undefined
}

const faultKinds = {
  dropAfterFrame: 'size',
  cutFrame: 'size',
  corruptFrame: 'size',
  dropAfterByte: 'size',
  stallAfterFrame: 'size',
  stallAtBytes: 'size',
  seqGap: 'size',
  repeatSeq: 'boolean',
  delay: 'number',
  silentTypes: 'object',
  silentCommands: 'object',
  silentKeepalive: 'boolean',
  tidZero: 'boolean',
  wrongFsid: 'string',
  unknownMessages: 'object',
  requiredFeatures: 'bigint',
  refuseReclaim: 'boolean',
  staleReads: 'boolean',
  v1OnV2Port: 'boolean',
  msgr20: 'boolean',
  refuseConnections: 'boolean'
} as const satisfies OptionKinds<Faults>

/** The mutable set of faults injected into a monitor or a single connection. */
export class FaultSet {
  #faults: Faults = {}

  get current(): Faults {
    return this.#faults
  }

  /** Adds faults. Setting a fault to undefined removes it. */
  set(faults: Faults): void {
    this.#faults = { ...this.#faults, ...readOptions(faults, faultKinds, 'faults.set') }
  }

  clear(): void {
    this.#faults = {}
  }
}

/** The faults injected into one connection. They override those of its monitor. */
export class ConnectionFaults extends FaultSet {
  readonly #monitor: FaultSet

  constructor(monitor: FaultSet) {
    super()
    this.#monitor = monitor
  }

  override get current(): Faults {
    return { ...this.#monitor.current, ...super.current }
  }
}
