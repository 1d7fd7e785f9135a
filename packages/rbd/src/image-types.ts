/*
  Options and results of the methods of Image.
*/
import { opKinds } from './header.js'
import type { OptionKinds } from '@cephwire/internal'
import type { Encoding, EncodingOptions, OpOptions } from '@cephwire/rados'
import type { LinkedImage } from './linked-images.js'

/** A snapshot that a user has created: `rbd_snap_info_t`. */
export interface Snapshot {
  readonly id: bigint
  readonly name: string
  /** Size of the image in this snapshot, in bytes. */
  readonly size: number
  /** Creation time. */
  readonly time: Date
  /** Whether the snapshot is protected from removal. */
  readonly protected: boolean
}

/** The parent of a clone, by ids, as the clone's header records it. */
export interface ParentSpec {
  readonly poolId: bigint
  readonly namespace: string
  /** Id of the parent image. */
  readonly id: string
  readonly snapshotId: bigint
  /** Number of bytes at the start of the clone that are backed by the parent. */
  readonly overlap: number
}

/** The parent of a clone, with names. */
export interface ParentImage extends LinkedImage {
  /** Name of the snapshot that was cloned. */
  readonly snapshot: string
}

/** Options of `Image#listMetadata()`. */
export interface ListMetadataOptions<E extends Encoding = undefined> extends OpOptions, EncodingOptions<E> {}

/** Options of `Image#read()`. */
export interface ReadOptions<E extends Encoding = undefined> extends OpOptions, EncodingOptions<E> {
  /** Position of the first byte. Default: 0. */
  readonly offset?: number | undefined
  /** Maximum number of bytes. Default: up to the end of the image, which must then be at most 2 GiB away. */
  readonly length?: number | undefined
  /** Buffer to read into, which also limits the length. The result is a view of it. */
  readonly into?: ArrayBufferView | undefined
}

/** Options of `Image#createReadStream()`. */
export interface ReadStreamOptions extends OpOptions, EncodingOptions<Encoding> {
  /** Position of the first byte. Default: 0. */
  readonly start?: number | undefined
  /** Position of the last byte, inclusive. Default: the end of the image. */
  readonly end?: number | undefined
}

export const encodingKinds = { ...opKinds, encoding: 'encoding' } as const satisfies OptionKinds<ListMetadataOptions>

export const readKinds = {
  ...encodingKinds,
  offset: 'size',
  length: 'size',
  into: 'object'
} as const satisfies OptionKinds<ReadOptions>

export const readStreamKinds = {
  ...encodingKinds,
  start: 'size',
  end: 'any'
} as const satisfies OptionKinds<ReadStreamOptions>
