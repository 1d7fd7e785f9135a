/** Types of the JSON forms of the maps, which mirror the output of `ceph … dump --format json`. */
export type { MonMapJson } from './monmap.js'
export type { ServiceDaemonJson, ServiceJson } from './servicemap.js'
export type { FilesystemJson, FsMapJson, MirrorInfoJson } from './fsmap/fsmap.js'
export type { MdsInfoJson } from './fsmap/mds-info.js'
export type { MdsMapJson } from './fsmap/mdsmap.js'
export type { PgMapDigestJson, PurgedSnapsJson } from './pgmap/digest.js'
export type { OsdStatJson } from './pgmap/osd-stat.js'
export type { ObjectStatSumJson, PoolStatJson, StoreStatfsJson } from './pgmap/pool-stat.js'
export type { OsdLoadJson, ReadBalanceJson } from './osdmap/balance.js'
export type { OsdJson, OsdMapJson, OsdXinfoJson, PoolSnapsJson } from './osdmap/osdmap-json.js'
export type { DerivedPoolJson, PgPoolJson, UnprintedPoolField } from './osdmap/pool/pool-codec.js'
export type {
  CrushBucketJson,
  CrushChooseArgJson,
  CrushDeviceJson,
  CrushMapJson,
  CrushRuleJson,
  CrushStepJson,
  CrushTunablesJson,
  CrushTypeJson
} from './crush/json.js'
export type { PoolFieldsJson } from './osdmap/pool/pool.js'
export type { HitSetParamsJson } from './osdmap/pool/pool-parts.js'
