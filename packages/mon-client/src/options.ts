import { optionError, wrongOption } from '@cephwire/internal'
import { CephError, parseUuid, redactKeys } from '@cephwire/codec'
import { defaultMessengerLimits } from '@cephwire/messenger'
import { settingError } from './errors.js'
import type { OptionKinds, WrongOption } from '@cephwire/internal'
import type { Features } from '@cephwire/codec'
import type { Clock, Dial, MessengerLimits } from '@cephwire/messenger'

/** How sessions are protected: the values of the kernel client's `ms_mode`. `legacy` is msgr1. */
export const MsMode = {
  Legacy: 'legacy',
  Crc: 'crc',
  Secure: 'secure',
  PreferCrc: 'prefer-crc',
  PreferSecure: 'prefer-secure'
} as const
export type MsMode = (typeof MsMode)[keyof typeof MsMode]

/** How monitors are tried until one of them answers: mon_client_hunt_* */
export interface HuntingOptions {
  /** Milliseconds for one round of tries: mon_client_hunt_interval. Default: 3000. */
  readonly interval?: number
  /**
   * Monitors tried at a time; 0 for all: mon_client_hunt_parallel. Default: 3. Before there was a session, the first has a
   * head start.
   */
  readonly parallel?: number
  /** The interval grows by this factor with each round: mon_client_hunt_interval_backoff. Default: 1.5. */
  readonly backoff?: number
  /** The least multiple of the interval: mon_client_hunt_interval_min_multiple. Default: 1. */
  readonly minMultiple?: number
  /** The greatest multiple of the interval: mon_client_hunt_interval_max_multiple. Default: 10. */
  readonly maxMultiple?: number
  /** By which part intervals vary at random, so that clients do not come back all at once: 0 to 1. Default: 0. */
  readonly jitter?: number
  /** Whether a round lasts its whole interval, even when all its monitors have failed. Default: false. */
  readonly wholeInterval?: boolean
}

/** How the kernel's client hunts: one monitor at a time, for twice as long after each round. */
export const kernelHuntingOptions = Object.freeze({
  interval: 3000,
  parallel: 1,
  backoff: 2,
  minMultiple: 1,
  maxMultiple: 10,
  jitter: 0,
  wholeInterval: true
} as const satisfies Required<HuntingOptions>)

/** How a dead session is noticed: mon_client_ping_* */
export interface KeepaliveOptions {
  /** Milliseconds between two keepalives: mon_client_ping_interval. Default: 10 000. */
  readonly interval?: number
  /** Milliseconds without an answer after which the session is given up: mon_client_ping_timeout. Default: 30 000. */
  readonly timeout?: number
}

/** Environment variables: CEPH_ARGS, CEPH_CONF, CEPH_KEYRING; HOME, NODE_NAME and PID for metavariables. */
export type Environment = Readonly<Record<string, string | undefined>>

/** The options of a client. Times are milliseconds. */
export interface MonClientOptions {
  /** Path of ceph.conf, or several with commas between them: the first that exists is read. As `-c`. */
  readonly conf?: string
  /** Cluster name, for `$cluster`. Default: that of the file given as `conf`, else `ceph`. */
  readonly cluster?: string
  /** Who authenticates. Default: `client.admin`. */
  readonly name?: string
  /** Path of the keyring, or several: the first that exists is read. */
  readonly keyring?: string
  /** The key itself, in base64. Not beside `keyring` or `keyfile`. */
  readonly key?: string
  /** Path of a file that holds nothing but the key. */
  readonly keyfile?: string
  /** Addresses of monitors, in the format of mon_host. */
  readonly monHost?: string
  /**
   * Connection mode for all daemons. `secure` holds whatever else is configured. Other modes do not weaken
   * `ms_client_mode = secure`. Default: ms_mon_client_mode (`prefer-secure`) for monitors and managers, ms_client_mode
   * (`prefer-crc`) for OSDs and MDS daemons.
   */
  readonly msMode?: MsMode
  /** For the first session; 0 for no limit. Default: client_mount_timeout of ceph.conf, else 10 000. */
  readonly connectTimeout?: number
  /** For one command; 0 for no limit. Default: rados_mon_op_timeout of ceph.conf, else 60 000. */
  readonly commandTimeout?: number
  readonly hunting?: HuntingOptions
  readonly keepalive?: KeepaliveOptions
  /**
   * Serve this client with the monitor of this rank alone, for as long as the monmap has such a rank: for tests and
   * repairs. Default: mon_client_target_rank of ceph.conf, else any.
   */
  readonly targetRank?: number
  /** The cluster that is expected; monitors of another one are refused. */
  readonly fsid?: string
  /**
   * Feature bits to claim. Monitors choose their encodings by them, so fewer bits look like an older client. Default:
   * those that real daemons have proved.
   */
  readonly features?: Features
  /** Other options by their Ceph names, as if given on a command line: `{ rados_mon_op_timeout: '30' }`. Unknown names are refused. */
  readonly config?: Readonly<Record<string, string>>
  /** Environment variables to read the configuration from. Default: `process.env`. */
  readonly env?: Environment
  /** Ends the client. */
  readonly signal?: AbortSignal
  /**
   * Whether the session and watches keep the process alive. With false only a request does, until it is answered. Works
   * only with the default `dial` and `clock`. Default: true.
   */
  readonly ref?: boolean
  /** What peers may send: of the messenger, but answers may have 256 MiB. */
  readonly limits?: Partial<MessengerLimits>
  /**
   * Opens the byte stream of each connection, for example through SOCKS5, SSH or a WebSocket. Returns any Duplex, a
   * `{ readable, writable }` pair of web streams, or a promise of either. Default: TCP.
   */
  readonly dial?: Dial
  /** Default: the system's clock. */
  readonly clock?: Clock
  /** Numbers from 0 to 1, 1 excluded. Default: from node:crypto. */
  readonly random?: () => number
}

/** Defaults of everything that has one: src/common/options/global.yaml.in; the two timeouts are this client's own. */
export const defaultMonClientOptions = Object.freeze({
  cluster: 'ceph',
  name: 'client.admin',
  msMode: MsMode.PreferSecure,
  connectTimeout: 10_000,
  commandTimeout: 60_000,
  hunting: Object.freeze({
    interval: 3000,
    parallel: 3,
    backoff: 1.5,
    minMultiple: 1,
    maxMultiple: 10,
    jitter: 0,
    wholeInterval: false
  }),
  keepalive: Object.freeze({ interval: 10_000, timeout: 30_000 })
} as const satisfies MonClientOptions)

/** What values {@link MonClientOptions} take, for packages with options of their own besides these. */
export const monClientOptionKinds = {
  conf: 'string',
  cluster: 'string',
  name: 'string',
  keyring: 'string',
  key: 'string',
  keyfile: 'string',
  monHost: 'string',
  msMode: Object.values(MsMode),
  connectTimeout: 'number',
  commandTimeout: 'number',
  hunting: {
    interval: 'number',
    parallel: 'number',
    backoff: 'number',
    minMultiple: 'number',
    maxMultiple: 'number',
    jitter: 'number',
    wholeInterval: 'boolean'
  } satisfies OptionKinds<HuntingOptions>,
  keepalive: { interval: 'number', timeout: 'number' } satisfies OptionKinds<KeepaliveOptions>,
  targetRank: 'number',
  fsid: 'string',
  features: 'bigint',
  config: 'object',
  env: 'object',
  signal: 'signal',
  ref: 'boolean',
  limits: Object.fromEntries(Object.keys(defaultMessengerLimits).map(name => [name, 'number' as const])),
  dial: 'function',
  clock: 'object',
  random: 'function'
} as const satisfies OptionKinds<MonClientOptions>

/** Validates the options of `connect()`. @throws TypeError or RangeError that names the option */
export function verifyOptions(options: MonClientOptions): void {
  const wrong = wrongOption(options, monClientOptionKinds, true)
  if (wrong !== undefined) failOption(wrong.option, wrong.message, wrong.code)
  for (const [option, value] of Object.entries(options)) {
    if (value === '') failOption(option, 'it is empty: leave it out for the default')
  }
  const keys = (['key', 'keyfile', 'keyring'] as const).filter(option => options[option] !== undefined)
  if (keys.length > 1) failOption(keys[0]!, `give only one of ${keys.join(' and ')}`)
  if (options.name !== undefined) parseConfigEntity(options.name, 'options')
  if (options.fsid !== undefined) verifyFsid(options.fsid)
  const { features = 0n, hunting = {}, keepalive = {} } = options
  if (features < 0n || features >= 1n << 64n) failOption('features', 'expected a bigint of 64 bits', 'ERR_OUT_OF_RANGE')
  verifyNumber('hunting.interval', hunting.interval, 1)
  verifyNumber('hunting.parallel', hunting.parallel, 0, Number.isInteger)
  verifyNumber('hunting.backoff', hunting.backoff, 1)
  verifyNumber('hunting.maxMultiple', hunting.maxMultiple, 1)
  const { minMultiple, maxMultiple } = { ...defaultMonClientOptions.hunting, ...hunting }
  if (minMultiple > maxMultiple)
    failOption('hunting.minMultiple', 'it is greater than hunting.maxMultiple', 'ERR_OUT_OF_RANGE')
  if ((hunting.jitter ?? 0) > 1) failOption('hunting.jitter', 'expected a number of at most 1', 'ERR_OUT_OF_RANGE')
  verifyNumber('targetRank', options.targetRank, 0, Number.isInteger)
  verifyNumber('keepalive.interval', keepalive.interval, 1)
  verifyNumber('keepalive.timeout', keepalive.timeout, 1)
  if (Object.values<unknown>(options.env ?? {}).some(value => value !== undefined && typeof value !== 'string')) {
    failOption('env', 'expected strings as values')
  }
  for (const [name, value] of Object.entries(options.config ?? {})) {
    if (typeof (value as unknown) !== 'string') failOption(`config.${name}`, 'expected a string')
  }
}

function verifyNumber(option: string, value: number | undefined, least: number, isWhole = Number.isFinite): void {
  if (value === undefined) return
  if (value < least) failOption(option, `expected a number of at least ${least}`, 'ERR_OUT_OF_RANGE')
  if (!isWhole(value)) failOption(option, 'expected an integer', 'ERR_OUT_OF_RANGE')
}

function verifyFsid(fsid: string): void {
  try {
    parseUuid(fsid)
  } catch (error) {
    if (CephError.isCephError(error)) failOption('fsid', 'expected a UUID of 36 characters')
    throw error
  }
}

/** Throws the TypeError or RangeError for an option of `connect()`. Its property `option` has the name. */
export function failOption(
  option: string,
  message: string,
  code: WrongOption['code'] = 'ERR_INVALID_ARG_VALUE'
): never {
  throw Object.assign(optionError('connect', { option, message, code }), { option: redactKeys(option) })
}

/** Who authenticates: `client.admin`. The class EntityName of Ceph. */
export interface ConfigEntity {
  /** `client`; Ceph also knows auth, mon, osd, mds and mgr. */
  readonly type: string
  readonly id: string
  /** `client.admin` */
  readonly name: string
}

const TYPES = ['auth', 'mon', 'osd', 'mds', 'mgr', 'client']
/** Characters of an id: a limit of ours, ids are short words. */
const MAX_ID_LENGTH = 255

/**
 * Reads `TYPE.ID`; `mon.`, whose key all monitors share, is the only name with an empty id.
 *
 * @param source for messages: where the name was given
 * @throws ConfigError, or TypeError if the source is `options`, for an invalid name; spaces and control characters are refused
 */
export function parseConfigEntity(name: string, source: string): ConfigEntity {
  const dot = name.indexOf('.')
  const type = name.slice(0, Math.max(dot, 0))
  const id = name.slice(dot + 1)
  if (!TYPES.includes(type) || (id === '' && type !== 'mon')) {
    const expected = `expected TYPE.ID such as client.admin, TYPE being one of ${TYPES.join(', ')}`
    throw settingError(source, 'name', `Not the name of an entity: ${quote(name)}, ${expected} (${source})`)
  }
  if (id.length > MAX_ID_LENGTH) {
    throw settingError(
      source,
      'name',
      `The name of an entity has an id of at most ${MAX_ID_LENGTH} characters (${source})`
    )
  }
  if (/[\s\p{Cc}\p{Cf}"[\]]/u.test(id)) {
    const message = `The name of an entity has no spaces, brackets, quotes or control characters: ${quote(name)} (${source})`
    throw settingError(source, 'name', message)
  }
  return { type, id, name }
}

/** Cut, and with control characters escaped: it may come from anywhere. */
function quote(raw: string): string {
  const text = redactKeys(raw)
  return JSON.stringify(text.length > 64 ? `${text.slice(0, 64)}…` : text)
}
