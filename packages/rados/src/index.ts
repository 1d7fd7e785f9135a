/** Objects in Ceph's pools. */
export { connect, Rados } from './rados.js'
export type { RadosOptions } from './rados.js'
export type { CloseOptions } from './lifecycle.js'
export { Pool } from './pool.js'
export { ReadOp, WriteOp } from './operation.js'
export type { Done } from './operation.js'
export type { StreamOptions } from './streams.js'
export type { PoolSnapshot } from './pool-snapshots.js'
export type { OpOptions, PoolView, ReadOptions, ReadRange, WriteOptions, Written } from './pool-options.js'
export type { ReadFrom } from './near.js'
export { Striper } from './striper/striper.js'
export type { StripedStat } from './striper/striper.js'
export type { Layout } from './layout.js'
export { Watch } from './watch.js'
export type { Missed, Notification, WatchEvent } from './watch.js'
export type { ListOptions } from './list.js'
export { ObjectLock } from './object-lock.js'
export type { LockOptions } from './object-lock.js'
export type { Locker, LockInfo } from './locks.js'
export type { NotifyOptions, NotifyReply, NotifyResult } from './notify.js'
export type { SnapContext } from './op.js'
export type {
  AllocHint,
  Clone,
  Comparison,
  DataExtent,
  Extent,
  Inconsistencies,
  InconsistentObject,
  InconsistentShard,
  InconsistentSnapSet,
  ListedObject,
  ListedWatcher,
  ObjectError,
  ObjectStat,
  OmapKeyPage,
  OmapPage,
  ScrubbedObject,
  ShardError,
  SnapSet,
  SnapSetError,
  Watcher
} from './steps.js'
export {
  BlocklistedError,
  ExtentMismatchError,
  LockLostError,
  PoolFullError,
  PoolNotFoundError,
  RadosClosedError,
  RadosError,
  RadosOutcomeUnknownError,
  RadosTimeoutError,
  StriperFormatError
} from './errors.js'
export type { ObjectPlace, RadosErrorOptions, Silence, SilenceReason } from './errors.js'
export { checkOptions } from '@cephwire/mon-client'
