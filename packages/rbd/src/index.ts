/** RBD images: read, export, create, snapshot and clone them without librbd. */
export { Rbd } from './rbd.js'
export type { InitPoolOptions, ListedImage } from './rbd.js'
export type {
  ListOptions,
  Trash,
  TrashedImage,
  TrashedImageSpec,
  TrashMoveOptions,
  TrashPurgeOptions,
  TrashRemoveOptions,
  TrashRestoreOptions
} from './trash.js'
export type { Config, ConfigOption, ConfigScope } from './config.js'
export type { CloneOptions } from './clone.js'
export type { ListChildrenOptions, PurgeSnapshotsOptions, RemoveSnapshotOptions } from './image-snapshots.js'
export { Image } from './image.js'
export type { ImageProperties } from './image-base.js'
export type { OpenOptions } from './image-handle.js'
export type { BulkOptions } from './bulk.js'
export type { RangeOptions, WriteOptions, WriteStreamOptions } from './image-writer.js'
export type { ResizeOptions } from './resize.js'
export type { SparsifyOptions } from './sparsify.js'
export type {
  ListMetadataOptions,
  ParentImage,
  ParentSpec,
  ReadOptions,
  ReadStreamOptions,
  Snapshot,
  StreamOptions
} from './image-types.js'
export type { ImageSpec, NewImageSpec } from './spec.js'
export type { RbdOpTrace } from './call.js'
export type { CreateSnapshotOptions } from './operations.js'
export type { QuiesceMode } from './quiesce.js'
export type { CreateOptions } from './create.js'
export type { ExportDiffOptions, ExportOptions } from './export.js'
export type { CopyOptions, ImportOptions } from './import.js'
export type { ImportDiffOptions } from './import-diff.js'
export type { DeepCopyOptions } from './copy.js'
export type { Source } from './input.js'
export type { SparseOptions } from './sparse-writer.js'
export { mergeDiff } from './merge-diff.js'
export type { MergeDiffOptions } from './merge-diff.js'
export type { Destination, DestinationOptions } from './output.js'
export type { DiffExtent, DiffOptions, ListExtentsOptions } from './diff-iterate.js'
export type { GroupImage, Groups, GroupSnapshot, GroupSpec } from './groups.js'
export type { BreakLockOptions, ImageLockOptions } from './advisory-locks.js'
export type { NamespacedSnapshot, SnapshotNamespace } from './snapshot-namespaces.js'
export type { ImageInfo } from './info.js'
export type { LinkedImage } from './linked-images.js'
export type { Mirroring } from './mirroring.js'
export { FEATURES } from './header.js'
export type { Feature } from './header.js'
export type { Extent } from '@cephwire/rados/layout'
export { stringifyJson } from '@cephwire/codec'
