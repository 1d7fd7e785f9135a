import { AuthMethod, CryptoKeyType } from '@cephwire/auth'
import { ConMode } from '@cephwire/messenger'
import { isIP } from 'node:net'
import { checkOptions, optionError } from '@cephwire/internal'
import { listenTcp } from './connection/listener.js'
import type { Clock } from '@cephwire/messenger'
import type { RandomBytes } from '@cephwire/auth'
import type { OptionKinds, WrongOption } from '@cephwire/internal'
import type { Uuid } from '@cephwire/codec'
import type { Listen } from './connection/listener.js'

/** Limits for the clients of a monitor: see docs/limits.md. Times are in milliseconds, sizes in bytes. */
export interface TestMonitorLimits {
  /** Open sockets of one monitor. It closes others at once. */
  readonly maxSockets: number
  /** Open sockets of peers that have not authenticated yet. */
  readonly maxUnauthenticated: number
  /** From the first byte until the peer has authenticated. */
  readonly handshakeTimeout: number
  /** Silence after which the monitor closes a session. */
  readonly idleTimeout: number
  /** Unanswered commands of one session. Beyond it, the monitor stops reading from the socket. */
  readonly maxCommandsInFlight: number
  /** Input of the unanswered commands. Beyond it, the monitor stops reading, too. */
  readonly maxInputInFlight: number
  /** Subscriptions of one session. The monitor ignores others, and a message that is too long to have only so many. */
  readonly maxSubscriptions: number
  /** Bytes in the name of a subscription. The monitor ignores longer ones. */
  readonly maxSubscriptionName: number
  /** Time for the handler of a command. Then the answer is −110. */
  readonly handlerTimeout: number
  /** Output of a command. Beyond it, the answer is −5. */
  readonly maxOutputBytes: number
  /** Bytes that wait for one client. Beyond it, the monitor drops the client. */
  readonly maxBufferedBytes: number
  /** Failed authentications of one host in a second. Then its next connections wait. */
  readonly maxAuthFailures: number
}

export const defaultTestMonitorLimits: TestMonitorLimits = Object.freeze({
  maxSockets: 1024,
  maxUnauthenticated: 256,
  handshakeTimeout: 10_000,
  idleTimeout: 900_000,
  maxCommandsInFlight: 256,
  maxInputInFlight: 64 * 1024 * 1024,
  maxSubscriptions: 64,
  maxSubscriptionName: 1024,
  handlerTimeout: 60_000,
  maxOutputBytes: 64 * 1024 * 1024,
  maxBufferedBytes: 256 * 1024 * 1024,
  maxAuthFailures: 20
})

/** Options of a cluster. Each has a default. */
export interface TestClusterOptions {
  /** From 1 to 26; they are named a, b, c, … Default 3, for createTestMonitor() 1. */
  readonly monitors?: number
  /** Default cephx. */
  readonly auth?: 'cephx' | 'none'
  /** The type of new keys. aes256k needs clients of Tentacle. Default aes. */
  readonly keyType?: 'aes' | 'aes256k'
  /** OSDs that keep their objects in memory: osd.0, osd.1, … Default 0. */
  readonly osds?: number
  /** Managers that run the commands of the cluster: x, y, … The first is active. Default 0. */
  readonly managers?: number
  /**
   * Adds the pools `rbd` and `vms` with RBD images, snapshots and a clone, and the pool `data` with objects. Needs
   * `osds`. Default false.
   */
  readonly sampleData?: boolean
  /** Connection modes that clients may choose from. Default both. */
  readonly msModes?: readonly ('secure' | 'crc')[]
  /** Address to listen on. Default 127.0.0.1. */
  readonly host?: string
  /** The first port. Each monitor takes two: msgr2, then msgr1. Default 0: any free ports. */
  readonly port?: number
  /** How to listen. Default: TCP. See also `createMemoryNetwork()` of `@cephwire/messenger/testing`. */
  readonly listen?: Listen
  /** Default: random. */
  readonly fsid?: Uuid
  readonly clock?: Clock
  /** The time when the cluster starts, in milliseconds since 1970. Default: now. */
  readonly startTime?: number
  /** The source of keys, challenges and the fsid. Default: the operating system. */
  readonly random?: RandomBytes
  readonly limits?: Partial<TestMonitorLimits>
  /** mon_lease in milliseconds: how long a monitor out of the quorum keeps its clients waiting. Default 5000. */
  readonly monLease?: number
  /** mon_mgr_digest_period in milliseconds. Default 5000. */
  readonly digestPeriod?: number
  /** auth_mon_ticket_ttl in milliseconds. Default 72 hours. */
  readonly authTicketTtl?: number
  /** auth_service_ticket_ttl in milliseconds. Default one hour. */
  readonly serviceTicketTtl?: number
}

export const clusterOptionKinds = {
  monitors: 'size',
  auth: ['cephx', 'none'],
  keyType: ['aes', 'aes256k'],
  osds: 'size',
  managers: 'size',
  sampleData: 'boolean',
  msModes: 'object',
  host: 'string',
  port: 'size',
  listen: 'function',
  fsid: 'string',
  clock: 'object',
  startTime: 'number',
  random: 'function',
  limits: Object.fromEntries(Object.keys(defaultTestMonitorLimits).map(name => [name, 'number' as const])),
  monLease: 'number',
  digestPeriod: 'number',
  authTicketTtl: 'number',
  serviceTicketTtl: 'number'
} as const satisfies OptionKinds<TestClusterOptions>

export const keyTypes: Readonly<Record<'aes' | 'aes256k', CryptoKeyType>> = {
  aes: CryptoKeyType.Aes,
  aes256k: CryptoKeyType.Aes256k
}
export const authMethods: Readonly<Record<'cephx' | 'none', AuthMethod>> = {
  cephx: AuthMethod.Cephx,
  none: AuthMethod.None
}
export const conModes: Readonly<Record<'secure' | 'crc', ConMode>> = { secure: ConMode.Secure, crc: ConMode.Crc }

const DEFAULT_MONITORS = 3
const MAX_MONITORS = 26
export const MAX_PORT = 65_535

export function listenerOf({ listen = listenTcp, host = '127.0.0.1' }: TestClusterOptions): Listener {
  return { listen, host }
}

/** One monitor, which may not run yet. */
export interface TestMonitorInit {
  readonly name: string
  readonly listen: Listen
  readonly host: string
  /** 0: any free port. */
  readonly ports: { readonly v2: number; readonly v1: number }
}

type Listener = Pick<TestMonitorInit, 'listen' | 'host'>

/** @throws TypeError for an unknown option or a value of the wrong type, RangeError for a value out of range */
export function checkClusterOptions(options: TestClusterOptions, method: string): void {
  checkOptions(options, clusterOptionKinds, method)
  const { monitors = DEFAULT_MONITORS, port = 0, osds = 0, host, msModes } = options
  const refuse = (option: string, message: string, code: WrongOption['code']): never => {
    throw optionError(method, { option, message, code })
  }
  if (monitors < 1 || monitors > MAX_MONITORS) {
    refuse('monitors', `expected 1 to ${MAX_MONITORS}, not ${monitors}`, 'ERR_OUT_OF_RANGE')
  }
  if (port + 2 * monitors - 1 > MAX_PORT) {
    refuse('port', `${2 * monitors} ports from ${port} exceed ${MAX_PORT}`, 'ERR_OUT_OF_RANGE')
  }
  if (host !== undefined && isIP(host) === 0) refuse('host', 'expected an IP address', 'ERR_INVALID_ARG_VALUE')
  if (msModes !== undefined && !(Array.isArray(msModes) && msModes.every(isMode))) {
    refuse('msModes', 'expected an array of secure and crc', 'ERR_INVALID_ARG_VALUE')
  }
  if (options.sampleData === true && osds === 0) refuse('sampleData', 'needs the option osds', 'ERR_INVALID_ARG_VALUE')
}

const isMode = (mode: string): boolean => Object.hasOwn(conModes, mode)

/** Returns the names and ports of the monitors. */
export function planMonitors(options: TestClusterOptions): TestMonitorInit[] {
  const { monitors = DEFAULT_MONITORS, port = 0 } = options
  const { listen, host } = listenerOf(options)
  return Array.from({ length: monitors }, (_, i) => ({
    name: String.fromCharCode(97 + i),
    listen,
    host,
    ports: port === 0 ? { v2: 0, v1: 0 } : { v2: port + 2 * i, v1: port + 2 * i + 1 }
  }))
}
