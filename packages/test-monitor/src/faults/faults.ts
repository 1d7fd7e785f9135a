import { checkOptions } from '@cephwire/internal'
import type { Features, Uuid } from '@cephwire/codec'
import type { OptionKinds } from '@cephwire/internal'

/**
 * Faults of a monitor. Frames are those that the monitor sends over one connection, counted from 1: on msgr2 the banner
 * is the first, HELLO the second.
 */
export interface Faults {
  /** Closes the connection after this many frames. */
  readonly dropAfterFrame?: number | undefined
  /** Sends half of this frame, then closes. */
  readonly cutFrame?: number | undefined
  /** Flips a bit of this frame, so that its CRC or GCM tag is wrong. */
  readonly corruptFrame?: number | undefined
  /** Closes the connection after this many bytes, even inside a frame. */
  readonly dropAfterByte?: number | undefined
  /** Stops sending after this many frames. The connection stays open. */
  readonly stallAfterFrame?: number | undefined
  /** Stops sending at the first frame of more bytes than this, like a path that loses large packets. */
  readonly stallAtBytes?: number | undefined
  /** Skips this many sequence numbers before every message. */
  readonly seqGap?: number | undefined
  /** Sends every message with the sequence number of the one before. */
  readonly repeatSeq?: boolean | undefined
  /** Milliseconds before the monitor reads a request. */
  readonly delay?: number | undefined
  /** Never answers requests of these types: see MessageType. */
  readonly silentTypes?: readonly number[] | undefined
  /** Never answers commands with these prefixes; '' stands for all commands. */
  readonly silentCommands?: readonly string[] | undefined
  /** Never answers KEEPALIVE2. */
  readonly silentKeepalive?: boolean | undefined
  /** Answers with the tid 0. */
  readonly tidZero?: boolean | undefined
  /** Sends monmaps with this fsid. */
  readonly wrongFsid?: Uuid | undefined
  /** Sends messages of these unknown types when a session begins. */
  readonly unknownMessages?: readonly number[] | undefined
  /** Features that clients must have. */
  readonly requiredFeatures?: Features | undefined
  /** Refuses clients that reclaim a global_id. */
  readonly refuseReclaim?: boolean | undefined
  /** Speaks msgr1 on the port of msgr2. */
  readonly v1OnV2Port?: boolean | undefined
  /** Speaks msgr2.0. */
  readonly msgr20?: boolean | undefined
  /** Closes every connection at once. */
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
  v1OnV2Port: 'boolean',
  msgr20: 'boolean',
  refuseConnections: 'boolean'
} as const satisfies OptionKinds<Faults>

/** Faults of a monitor or of one connection. */
export class FaultSet {
  #faults: Faults = {}

  get current(): Faults {
    return this.#faults
  }

  /** Adds faults. Setting a fault to undefined removes it. */
  set(faults: Faults): void {
    checkOptions(faults, faultKinds, 'faults.set')
    this.#faults = { ...this.#faults, ...faults }
  }

  clear(): void {
    this.#faults = {}
  }
}

/** The faults of a connection. They override those of its monitor. */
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
