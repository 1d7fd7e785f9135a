import { hostname } from 'node:os'
import { defaultMonClientOptions } from '../options.js'
import { selectModes } from './ms-mode.js'
import type { HuntingOptions, KeepaliveOptions, MonClientOptions, MsMode } from '../options.js'
import type { ModeOption } from './ms-mode.js'
import type { ConfigValues } from './values.js'

/** Options that have a value in any case. Times are milliseconds. */
export interface MonClientSettings {
  /** Connection mode for monitors and managers. */
  readonly msMode: MsMode
  /** Connection mode for OSDs and MDS daemons. */
  readonly clientMsMode: MsMode
  /** The option that selected `clientMsMode`. */
  readonly clientMsModeOption: ModeOption
  /** 0 for no limit. */
  readonly connectTimeout: number
  /** 0 for no limit. */
  readonly commandTimeout: number
  readonly hunting: Readonly<Required<HuntingOptions>>
  readonly keepalive: Readonly<Required<KeepaliveOptions>>
  /** Undefined for any monitor. */
  readonly targetRank: number | undefined
  /** rados_replica_read_policy: which copy of an object answers reads. */
  readonly replicaReadPolicy: 'default' | 'balance' | 'localize'
  /** crush_location: where this client is, by types of the CRUSH map. */
  readonly crushLocation: readonly (readonly [type: string, name: string])[]
}

/** The source of values that come from the monitors' configuration database, as `ceph config show` calls it. */
export const MON = 'mon'

interface ResolvedSettings {
  readonly settings: MonClientSettings
  readonly sources: Readonly<Record<string, string>>
}

/**
 * Options first, then the configuration, then defaults.
 *
 * @throws ConfigError when an option of the configuration makes no sense
 */
export function resolveSettings(options: MonClientOptions, values: Pick<ConfigValues, 'parsed'>): ResolvedSettings {
  const sources: Record<string, string> = {}
  const { hunting = {}, keepalive = {} } = options
  const usual = defaultMonClientOptions
  const pick = <T>(
    name: string,
    [given, fallback]: readonly [T | undefined, T],
    found: { readonly value: T; readonly source: string } | undefined
  ): T => {
    sources[name] = given !== undefined ? 'options' : (found?.source ?? 'default')
    return given ?? found?.value ?? fallback
  }
  const modes = selectModes(values)
  const time = (name: 'connectTimeout' | 'commandTimeout', option: string): number =>
    pick(name, [options[name], usual[name]], values.parsed(option, 'a time such as 30 or 5m', parseTimespan))
  const number = (
    name: string,
    choice: readonly [number | undefined, number],
    option: string,
    least: number,
    factor = 1
  ): number => {
    const parse = (text: string): number | undefined => {
      const value = parseDecimal(text)
      return value === undefined || value < least ? undefined : value * factor
    }
    return pick(name, choice, values.parsed(`mon_client_${option}`, `a number of at least ${least}`, parse))
  }
  const hunt = (
    name: 'interval' | 'parallel' | 'backoff' | 'minMultiple' | 'maxMultiple',
    option: string,
    least: number,
    factor?: number
  ): number => number(`hunting.${name}`, [hunting[name], usual.hunting[name]], `hunt_${option}`, least, factor)
  const ping = (name: 'interval' | 'timeout'): number =>
    number(`keepalive.${name}`, [keepalive[name], usual.keepalive[name]], `ping_${name}`, 0.001, 1000)
  const settings: MonClientSettings = {
    msMode: pick<MsMode>('msMode', [undefined, usual.msMode], modes.monitors),
    clientMsMode: pick<MsMode>('clientMsMode', [undefined, 'prefer-crc'], modes.osds),
    clientMsModeOption: modes.osds?.option ?? 'ms_client_mode',
    connectTimeout: time('connectTimeout', 'client_mount_timeout'),
    commandTimeout: time('commandTimeout', 'rados_mon_op_timeout'),
    hunting: {
      interval: hunt('interval', 'interval', 0.001, 1000),
      parallel: hunt('parallel', 'parallel', 0),
      backoff: hunt('backoff', 'interval_backoff', 1),
      minMultiple: hunt('minMultiple', 'interval_min_multiple', 0),
      maxMultiple: hunt('maxMultiple', 'interval_max_multiple', 1),
      jitter: hunting.jitter ?? usual.hunting.jitter,
      wholeInterval: hunting.wholeInterval ?? usual.hunting.wholeInterval
    },
    keepalive: { interval: ping('interval'), timeout: ping('timeout') },
    targetRank: rankOf(number('targetRank', [options.targetRank, -1], 'target_rank', -1)),
    replicaReadPolicy: pick(
      'replicaReadPolicy',
      [undefined, 'default'],
      values.parsed('rados_replica_read_policy', '"default", "balance" or "localize"', parseReadPolicy)
    ),
    crushLocation: pick(
      'crushLocation',
      [undefined, hostLocation()],
      values.parsed('crush_location', 'types with names, such as "datacenter=east host=a"', parseLocation)
    )
  }
  return { settings, sources }
}

/*
  Whoever uses only the monitors needs neither of these. So what is not understood, such as a policy of a later release, is as
  good as none, as in Ceph.
*/
const parseReadPolicy = (text: string): MonClientSettings['replicaReadPolicy'] =>
  (['balance', 'localize'] as const).find(policy => policy === text) ?? 'default'

function parseLocation(text: string): MonClientSettings['crushLocation'] {
  const places = text.split(/[;, \t]+/).flatMap(item => (item === '' ? [] : [/^([^=]+)=(.+)$/.exec(item)]))
  return places.includes(null) ? hostLocation() : places.map(place => [place![1]!, place![2]!])
}

/** Where a daemon without a crush_location says that it is. */
const hostLocation = (): MonClientSettings['crushLocation'] => [
  ['host', hostname().split('.')[0]!],
  ['root', 'default']
]

/** -1 stands for any. */
const rankOf = (rank: number): number | undefined => (rank < 0 ? undefined : rank)

/*
  Values of options of the type "secs"       src/common/ceph_time.cc, parse_timespan()
    *( digits [ unit ] )                     without a unit: seconds, at the end
*/

const SECONDS: ReadonlyMap<string, number> = new Map(
  (
    [
      [1, 's sec second seconds'],
      [60, 'm min minute minutes'],
      [3600, 'h hr hour hours'],
      [86400, 'd day days'],
      [7 * 86400, 'w wk week weeks'],
      [30 * 86400, 'mo month months'],
      [365 * 86400, 'y yr year years']
    ] as const
  ).flatMap(([seconds, units]) => units.split(' ').map(unit => [unit, seconds] as const))
)

/** Milliseconds of `300`, `5m`, `1 hour 30 min`; undefined when it is no time span. */
export function parseTimespan(text: string): number | undefined {
  const rest = text.trim()
  if (!/^(\d{1,15}\s*[A-Za-z]+\s*)*(\d{1,15})?$/.test(rest) || rest === '') return undefined
  let seconds = 0
  for (const [, digits, unit] of rest.matchAll(/(\d+)\s*([A-Za-z]*)/g)) {
    const factor = unit === '' ? 1 : SECONDS.get(unit!)
    if (factor === undefined) return undefined
    seconds += Number(digits) * factor
  }
  return seconds * 1000
}

/** The value of an option of the type "float"; undefined if the text is no number. */
export function parseDecimal(text: string): number | undefined {
  return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text.trim()) ? Number(text) : undefined
}
