/** CephFS client with the API of `node:fs/promises`: reads and writes files without a mount and without libcephfs. */
export { connect } from './connect.js'
export type { CephFsOptions } from './connect.js'
export { CephFs } from './cephfs.js'
export type { Quota, Snapshot, Usage } from './cephfs.js'
export { FsPromises } from './fs-promises.js'
export { FileHandle } from './file-handle.js'
export { Dir } from './dir.js'
export { BigIntStats, Dirent, Stats } from './stats.js'
export type { FileType, StatsBase } from './stats.js'
export type { StatsFs } from './statfs.js'
export { ReadStream, WriteStream } from './streams.js'
export { constants } from './constants.js'
export type { FileBuffer, FileData, Mode, NameEncoding, OpenFlags, PathLike, Position, TimeLike } from './arguments.js'
export type { FileLayout } from './attributes.js'
export type { CallOptions } from './call.js'
export type {
  CopyOptions,
  CreateSnapshotOptions,
  EncodingOptions,
  GetXattrOptions,
  HandleReadStreamOptions,
  HandleSetXattrOptions,
  HandleWriteStreamOptions,
  MkdirOptions,
  NameOptions,
  OpendirOptions,
  RangeOptions,
  ReaddirOptions,
  ReadFileOptions,
  ReadStreamOptions,
  RmdirOptions,
  RmOptions,
  SetXattrOptions,
  StatOptions,
  StreamOptions,
  TransferOptions,
  WebStreamOptions,
  WriteDataOptions,
  WriteFileOptions,
  WriteStreamOptions,
  XattrOptions
} from './options.js'
export { CephFsClosedError, CephFsError, CephFsTimeoutError, EvictedError, MdsProtocolError } from './errors.js'
export type { CallRef, CephFsErrorOptions, TimeoutCause, TimeoutReason } from './errors.js'
export type { CephFsOpTrace } from './tracing.js'
export { stringifyJson } from '@cephwire/codec'
export type { BytesLike } from '@cephwire/codec'
export type { DataExtent } from '@cephwire/rados'
