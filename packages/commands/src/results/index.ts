import type { FsDump, FsNames, MdsStat } from './filesystems.js'
import type { Health } from './health.js'
import type {
  MgrDump,
  MgrModules,
  MgrStat,
  MonDump,
  MonMetadata,
  MonStat,
  QuorumStatus,
  TimeSyncStatus
} from './monitors.js'
import type {
  CrushRule,
  OsdDf,
  OsdDump,
  OsdLocation,
  OsdMetadata,
  OsdPerf,
  OsdTree,
  OsdUtilization,
  SafeToDestroy
} from './osds.js'
import type { PgDump, PgList, PgMapping, PgStat } from './pgs.js'
import type { PoolActivity, PoolDetail, PoolSettings } from './pools.js'
import type { AuthList, ConfigEntry } from './settings.js'
import type { Df, Features, OsdCounts, Status, Versions } from './status.js'

/** JSON output types of the most common commands, by prefix. The objects belong to the caller, so they are mutable. */
export interface KnownResults {
  'auth ls': AuthList
  'config dump': ConfigEntry[]
  'config-key dump': Record<string, string>
  'config-key ls': string[]
  df: Df
  features: Features
  'fs dump': FsDump
  'fs ls': FsNames[]
  health: Health
  'mds stat': MdsStat
  'mgr dump': MgrDump
  'mgr module ls': MgrModules
  /** URLs of the services that mgr modules provide, by module name. */
  'mgr services': Record<string, string>
  'mgr stat': MgrStat
  'mon dump': MonDump
  /** Metadata of one monitor if the command has `id`, otherwise an array for all monitors. */
  'mon metadata': MonMetadata | MonMetadata[]
  'mon stat': MonStat
  'osd crush rule dump': CrushRule | CrushRule[]
  'osd crush rule ls': string[]
  'osd df': OsdDf
  'osd dump': OsdDump
  'osd erasure-code-profile get': Record<string, string>
  'osd erasure-code-profile ls': string[]
  'osd find': OsdLocation
  'osd ls': number[]
  'osd lspools': { poolnum: number; poolname: string }[]
  /** Metadata of one OSD if the command has `id`, otherwise an array for all OSDs. */
  'osd metadata': OsdMetadata | OsdMetadata[]
  'osd perf': OsdPerf
  'osd pool get': PoolSettings
  /** Pool names, or full pool details if the command has `detail: 'detail'`. */
  'osd pool ls': string[] | PoolDetail[]
  'osd pool stats': PoolActivity[]
  'osd safe-to-destroy': SafeToDestroy
  'osd stat': OsdCounts
  'osd tree': OsdTree
  'osd utilization': OsdUtilization
  'pg dump': PgDump
  'pg ls': PgList
  'pg map': PgMapping
  'pg stat': PgStat
  quorum_status: QuorumStatus
  status: Status
  'time-sync-status': TimeSyncStatus
  versions: Versions
}

const typed: Readonly<Record<keyof KnownResults, true>> = {
  'auth ls': true,
  'config dump': true,
  'config-key dump': true,
  'config-key ls': true,
  df: true,
  features: true,
  'fs dump': true,
  'fs ls': true,
  health: true,
  'mds stat': true,
  'mgr dump': true,
  'mgr module ls': true,
  'mgr services': true,
  'mgr stat': true,
  'mon dump': true,
  'mon metadata': true,
  'mon stat': true,
  'osd crush rule dump': true,
  'osd crush rule ls': true,
  'osd df': true,
  'osd dump': true,
  'osd erasure-code-profile get': true,
  'osd erasure-code-profile ls': true,
  'osd find': true,
  'osd ls': true,
  'osd lspools': true,
  'osd metadata': true,
  'osd perf': true,
  'osd pool get': true,
  'osd pool ls': true,
  'osd pool stats': true,
  'osd safe-to-destroy': true,
  'osd stat': true,
  'osd tree': true,
  'osd utilization': true,
  'pg dump': true,
  'pg ls': true,
  'pg map': true,
  'pg stat': true,
  quorum_status: true,
  status: true,
  'time-sync-status': true,
  versions: true
}

/** Returns whether `KnownResults` declares a type for the JSON output of a command. */
export function hasTypedResult(prefix: string): boolean {
  return Object.hasOwn(typed, prefix)
}
