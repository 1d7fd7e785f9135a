import { randomBytes } from 'node:crypto'
import { CEPH_FEATURES_ALL, CephFeature, EntityType } from '@cephwire/codec'
import { ConMode } from '../constants.js'
import type { EntityAddr, Features } from '@cephwire/codec'
import type { Clock } from '@cephwire/internal'
import type { ClientAuthenticator } from '../authenticator.js'
import type { Keepalive2Options } from '../keepalive.js'
import type { MessengerLimits } from '../limits.js'
import type { Dial } from '../transport.js'

/** Options that `connect` and `accept` share. */
export interface SessionInit {
  /** Features to advertise. Default: all that the codec knows; a client leaves out SERVER_UMBRELLA. */
  readonly features?: Features
  /** Default true; false for a peer with ms_crc_data = false. */
  readonly verifyCrc?: boolean
  /** A number that grows with each connection. Default 1. */
  readonly globalSeq?: bigint
  readonly clock?: Clock
  /** Sends KEEPALIVE2 by itself, and ends the connection when the peer is silent. Default: off. */
  readonly keepalive2?: Keepalive2Options
  readonly limits?: Partial<MessengerLimits>
  /** Gives up the handshake. It has no effect after that. */
  readonly signal?: AbortSignal
}

/** How this side presents itself. */
export interface Self {
  /** An EntityType. Default: a client. */
  readonly type?: EntityType
  /**
   * Our address. Default: the one that the peer sees, with type `any` and a nonce. A client with several connections must pass
   * the `selfAddr` of its first connection to all later ones: the blocklist fences an address, and another route gives another
   * default.
   */
  readonly addr?: EntityAddr
  /** u32 that tells clients on one host apart. Default: random. */
  readonly nonce?: number
}

/** Options of `connect`. */
export interface ConnectInit extends SessionInit {
  /** The peer's address as its map has it. Its type chooses the protocol: `legacy` is msgr1, `msgr2` is msgr2. */
  readonly addr: EntityAddr
  /** Where to dial instead, for a forwarded port or another network. The peer is still told `addr`. */
  readonly dialAddr?: EntityAddr
  readonly self?: Self
  /** msgr2 needs one. On msgr1 a monitor does not use it: its clients authenticate by messages, after `connect`. */
  readonly authenticator?: ClientAuthenticator
  /** What the peer must be. Default: anything on msgr2, a monitor on msgr1. */
  readonly peerType?: EntityType
  /** Allowed connection modes, the most wanted first. Default: secure, then crc. msgr2 only. */
  readonly preferredModes?: readonly ConMode[]
  /** Features that the peer must have. Default: MSG_ADDR2. */
  readonly requiredFeatures?: Features
  /**
   * Whether to accept a session that the peer keeps for a reconnect, as an MDS does. It still ends with its connection.
   * Default false.
   */
  readonly acceptLossless?: boolean
  /** Opens the byte stream: any Duplex, a pair of web streams or a Transport. Default: TCP. */
  readonly dial?: Dial
  /**
   * Called with each step of the attempt, in the words of ProtocolV2.cc and ProtocolV1.cc: first `CONNECTING`, which is
   * dialling, at last `READY`. An error that it throws ends the attempt.
   */
  readonly onPhase?: (phase: string) => void
}

/** What the client's half of both handshakes needs: the options with their defaults. */
export type HandshakeInit = ConnectInit &
  Required<Pick<ConnectInit, 'features' | 'verifyCrc' | 'globalSeq' | 'preferredModes' | 'requiredFeatures'>> & {
    readonly self: Self & { readonly type: EntityType }
  }

/**
 * No daemon of Umbrella has proved its encodings here yet. To a client without this bit it writes as Tentacle does, which is
 * proved.
 */
const SERVER_UMBRELLA = 1n << 52n

export function withDefaults(init: ConnectInit): HandshakeInit {
  return Object.assign({}, init, {
    self: { type: EntityType.Client, ...init.self },
    features: init.features ?? CEPH_FEATURES_ALL & ~SERVER_UMBRELLA,
    requiredFeatures: init.requiredFeatures ?? CephFeature.MSG_ADDR2,
    preferredModes: init.preferredModes ?? [ConMode.Secure, ConMode.Crc],
    verifyCrc: init.verifyCrc ?? true,
    globalSeq: init.globalSeq ?? 1n
  })
}

/** Our address for a peer that sees us at `seen`: any protocol, and no port, since nobody can connect to it. */
export function selfAddr({ addr, nonce }: Self, seen: EntityAddr): EntityAddr {
  return addr ?? { type: 'any', nonce: nonce ?? randomBytes(4).readUInt32LE(), host: seen.host, port: 0 }
}
