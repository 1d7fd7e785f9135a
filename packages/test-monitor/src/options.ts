import { AuthMethod, CryptoKeyType } from '@cephwire/auth'
import { ConMode } from '@cephwire/messenger'
import { isIP } from 'node:net'
import { wrongOption } from '@cephwire/internal'
import { listenTcp } from './connection/listener.js'
import { TestMonitorError } from './errors.js'
import type { Clock } from '@cephwire/messenger'
import type { RandomBytes } from '@cephwire/auth'
import type { OptionKinds } from '@cephwire/internal'
import type { Uuid } from '@cephwire/codec'
import type { Listen } from './connection/listener.js'

/** Limits for the clients of a monitor: see docs/limits.md. Times are in milliseconds, sizes in bytes. */
export interface TestMonitorLimits {
  /** Open sockets of one monitor. It closes others at once. */
  readonly maxSockets: number
  /** Open sockets of peers that have not authenticated yet. */
  readonly maxUnauthenticated: number
  /** From the first byte to READY. */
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

const optionKinds = {
  monitors: 'number',
  auth: ['cephx', 'none'],
  keyType: ['aes', 'aes256k'],
  osds: 'number',
  managers: 'number',
  msModes: 'object',
  host: 'string',
  port: 'number',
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

const MAX_MONITORS = 26

export function placeOf({ listen = listenTcp, host = '127.0.0.1' }: TestClusterOptions): PlaceOfMonitors {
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

type PlaceOfMonitors = Pick<TestMonitorInit, 'listen' | 'host'>

/** Names and ports of the monitors. @throws TestMonitorError for invalid options */
export function planMonitors(options: TestClusterOptions): TestMonitorInit[] {
  const wrong = wrongOption(options, optionKinds, true)
  if (wrong !== undefined) throw new TestMonitorError(`Option ${wrong.option}: ${wrong.message}`)
  const { monitors = 3, port = 0 } = options
  const { listen, host } = placeOf(options)
  if (!Number.isInteger(monitors) || monitors < 1 || monitors > MAX_MONITORS) {
    throw new TestMonitorError(`A cluster has 1 to ${MAX_MONITORS} monitors, not ${monitors}`)
  }
  if (isIP(host) === 0) throw new TestMonitorError(`Not an IP address: ${JSON.stringify(host)}`)
  if (!Number.isInteger(port) || port < 0 || port + 2 * monitors - 1 > 65_535) {
    throw new TestMonitorError(`Not a port that ${2 * monitors} fit behind: ${port}`)
  }
  return Array.from({ length: monitors }, (_, i) => ({
    name: String.fromCharCode(97 + i),
    listen,
    host,
    ports: port === 0 ? { v2: 0, v1: 0 } : { v2: port + 2 * i, v1: port + 2 * i + 1 }
  }))
}
