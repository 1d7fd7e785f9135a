/** TypeScript types for Ceph commands and their JSON output, and client-side command validation. */
export { CephFloat } from './ceph-float.js'
export { custom } from './command.js'
export type {
  Command,
  CommandArguments,
  CommandFields,
  CommandPrefix,
  CommandResult,
  CommandResults,
  CustomCommand
} from './command.js'
export type { Int } from './generated/arguments.js'
export { InvalidCommandError } from './errors.js'
export { commandPrefix, isReadOnly, matchBuiltinSignature } from './builtin-signatures.js'
export type { BuiltinMatch } from './builtin-signatures.js'

export type { FsDump, FsInfo, FsNames, MdsInfo, MdsMap, MdsStat } from './results/filesystems.js'
export type { Health, HealthCheck, HealthMute, HealthStatus } from './results/health.js'
export type { AppliedNfsExport, CrashReport, CreatedNfsExport, NfsExport, RbdTask } from './results/modules.js'
export type {
  MgrDump,
  MgrModule,
  MgrModules,
  MgrStat,
  MonDump,
  MonInfo,
  MonMap,
  MonMetadata,
  MonStat,
  QuorumStatus,
  TimeSyncStatus
} from './results/monitors.js'
export type {
  CrushRule,
  Latencies,
  OsdDf,
  OsdDfNode,
  OsdDump,
  OsdInfo,
  OsdLocation,
  OsdMetadata,
  OsdPerf,
  OsdTree,
  OsdTreeNode,
  OsdUtilization,
  SafeToDestroy
} from './results/osds.js'
export type { Address, AddressVector, CompatSet, HostMetadata } from './results/common.js'
export type { ObjectCounts, PgDump, PgInfo, PgList, PgMap, PgMapping, PgStat } from './results/pgs.js'
export type { PoolActivity, PoolDetail, PoolSettings } from './results/pools.js'
export type { AuthEntry, AuthKey, AuthList, ConfigEntry } from './results/settings.js'
export type { Df, Features, OsdCounts, Status, Versions } from './results/status.js'
export type {
  CloneSource,
  CloneStatus,
  CompleteSubvolumeInfo,
  NamedEntry,
  ResizeResult,
  RetainedSubvolumeInfo,
  SubvolumeGroupInfo,
  SubvolumeInfo,
  SubvolumeSnapshotInfo,
  VolumeInfo
} from './results/volumes.js'
