import { utimeToMillis } from '@cephwire/codec'
import * as cls from '../cls/rbd.js'
import { imageError, isMissing } from './errors.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, Pool } from '@cephwire/rados'
import type { Layout } from '@cephwire/rados/layout'
import type { ParentSpec } from '../cls/rbd.js'

/** Names of the image features, indexed by bit number: RBD_FEATURE_* in src/include/rbd/features.h. */
export const FEATURES = [
  'layering',
  'striping',
  'exclusive-lock',
  'object-map',
  'fast-diff',
  'deep-flatten',
  'journaling',
  'data-pool',
  'operations',
  'migrating',
  'non-primary',
  'dirty-cache'
] as const
/** Name of an image feature, as `rbd` spells it. */
export type Feature = (typeof FEATURES)[number]

/** Converts feature names to a bit mask of RBD_FEATURE_*. */
export const bitsOf = (names: Iterable<Feature>): bigint =>
  [...names].reduce((bits, name) => bits | (1n << BigInt(FEATURES.indexOf(name))), 0n)

/**
 * Image features that change how data is read and that this package supports. librbd calls such features incompatible.
 */
const READABLE_FEATURES: readonly Feature[] = ['layering', 'striping', 'data-pool']
/**
 * Image features that this package supports for writing. An image with a feature outside this list is treated as
 * read-only.
 */
export const WRITABLE_FEATURES: readonly Feature[] = [
  ...READABLE_FEATURES,
  ...(['exclusive-lock', 'object-map', 'fast-diff', 'deep-flatten', 'operations'] as const)
]

/** ID, size and parent overlap of an image snapshot, or of HEAD. */
export interface SnapshotView {
  readonly id: bigint
  readonly size: number
  /** Parent overlap: number of bytes at the start of a clone that are backed by its parent. */
  readonly overlap: number
}

/** A snapshot as recorded in the image header, in any snapshot namespace: user, group, trash or mirror. */
export interface SnapshotState extends SnapshotView {
  readonly name: string
  readonly kind: number
  readonly time: Date
  readonly protected: boolean
}

/** Decoded contents of an image's header object, `rbd_header.ID`. */
export interface Header {
  readonly id: string
  readonly prefix: string
  readonly features: ReadonlySet<Feature>
  readonly featureBits: bigint
  readonly layout: Layout
  readonly order: number
  /** ID of the data pool; -1 if the data is in the image's own pool. */
  readonly dataPool: bigint
  readonly parent: ParentSpec | undefined
  readonly head: SnapshotView
  /** Sequence number of the snapshot context: the highest snapshot ID ever used for this image. */
  readonly snapSeq: bigint
  /** Snapshots of all snapshot namespaces, oldest first. */
  readonly snapshots: readonly SnapshotState[]
}

/** An image at one snapshot or at HEAD, with everything needed to read its data. */
export interface ImageAt {
  /** I/O context (pool and namespace) of the image header. */
  readonly pool: Pool
  /** I/O context (pool and namespace) of the data objects. */
  readonly data: Pool
  /** Image spec for error messages. */
  readonly spec: string
  readonly header: Header
  readonly view: SnapshotView
  readonly openParent: (options?: OpOptions) => Promise<ImageAt>
  /**
   * Returns whether the image's cached header is known to be up to date, because the header is being watched. If so,
   * reads can skip checking whether the image was removed.
   */
  readonly isCurrent?: (() => boolean) | undefined
}

export const opKinds = { signal: 'signal', timeout: 'number' } as const satisfies OptionKinds<OpOptions>

/**
 * Maximum number of attempts to read an image header. A read is retried if a snapshot is removed while the header is
 * being read.
 */
const MAX_HEADER_ATTEMPTS = 10

export const headerOid = (id: string): string => `rbd_header.${id}`

export const objectName = ({ prefix }: Header, object: number): string =>
  `${prefix}.${object.toString(16).padStart(16, '0')}`

/**
 * Reads and decodes the header of an image, including its snapshots.
 * @throws RadosError with ENOENT if the image does not exist; with ENOTSUP if it has unknown features
 */
export async function readHeader(pool: Pool, id: string, options?: OpOptions): Promise<Header> {
  const oid = headerOid(id)
  for (let attempt = 1; ; attempt++) {
    const [size, features, prefix, { seq, snaps }, dataPool, parent, overlap] = await cls.read(
      pool,
      oid,
      [
        cls.getSize(cls.HEAD),
        cls.getFeatures(),
        cls.getObjectPrefix(),
        cls.getSnapContext(),
        cls.getDataPool(),
        cls.getParent(),
        cls.getParentOverlap(cls.HEAD)
      ],
      options
    )
    const names = namesOf(features.all)
    checkKnown(pool, id, features.needed)
    const objectSize = 2 ** size.order
    const [stripe] = names.has('striping') ? await cls.read(pool, oid, [cls.getStripe()], options) : []
    try {
      const snapshots = await Promise.all(
        snaps.toReversed().map(snapshot => readSnapshot(pool, oid, snapshot, options))
      )
      return {
        id,
        prefix,
        features: names,
        featureBits: features.all,
        order: size.order,
        dataPool,
        snapSeq: seq,
        snapshots,
        layout: { objectSize, stripeUnit: Number(stripe?.unit ?? objectSize), stripeCount: Number(stripe?.count ?? 1) },
        parent: parent.pool < 0n ? undefined : parent,
        head: { id: cls.HEAD, size: Number(size.size), overlap: Number(overlap ?? 0) }
      }
    } catch (error) {
      // A snapshot was removed concurrently, so read the header again.
      if (!isMissing(error)) throw error
      // Avoid ENOENT, which image removal would take to mean that the header is gone.
      if (attempt === MAX_HEADER_ATTEMPTS) {
        throw imageError('EAGAIN', pool, oid, 'Snapshots are being removed faster than the header can be read')
      }
    }
  }
}

/**
 * Returns whether a cached image header still matches the stored one in all fields that affect reads and writes. This
 * check takes one op, whereas reading the whole header takes one op per snapshot.
 */
export async function isHeaderCurrent(pool: Pool, header: Header, options: OpOptions): Promise<boolean> {
  const { id, snapSeq, snapshots, head, featureBits } = header
  const queries = [
    cls.getSnapContext(),
    cls.getSize(cls.HEAD),
    cls.getParentOverlap(cls.HEAD),
    cls.getFeatures()
  ] as const
  const [{ seq, snaps }, { size }, overlap, { all }] = await cls.read(pool, headerOid(id), queries, options)
  const hasSameSnapshots = seq === snapSeq && snaps.length === snapshots.length
  return hasSameSnapshots && Number(size) === head.size && Number(overlap ?? 0) === head.overlap && all === featureBits
}

/** Reads the record of one snapshot from an image header. */
export async function readSnapshot(pool: Pool, oid: string, id: bigint, options?: OpOptions): Promise<SnapshotState> {
  const queries = [cls.getSnapshot(id), cls.getProtection(id), cls.getParentOverlap(id)] as const
  const [{ name, kind, size, time }, protection, overlap] = await cls.read(pool, oid, queries, options)
  const view = { id, size: Number(size), overlap: Number(overlap ?? 0) }
  return { ...view, name, kind: kind.kind, time: new Date(utimeToMillis(time)), protected: protection !== 0 }
}

/** Returns all keys and values of the image metadata. */
export async function readMetadata(pool: Pool, id: string, options: OpOptions): Promise<[string, Uint8Array][]> {
  const entries: [string, Uint8Array][] = []
  for await (const entry of cls.pages(pool, headerOid(id), cls.listMetadata, ([key]) => key, options))
    entries.push(entry)
  return entries
}

const namesOf = (bits: bigint): ReadonlySet<Feature> =>
  new Set(FEATURES.filter((_, bit) => (bits & (1n << BigInt(bit))) !== 0n))

/** Throws ENOTSUP if the image uses incompatible features (`needed`) that are unknown to this package. */
function checkKnown(pool: Pool, id: string, needed: bigint): void {
  const unknown = needed & ~bitsOf(FEATURES)
  if (unknown === 0n) return
  throw imageError(
    'ENOTSUP',
    pool,
    headerOid(id),
    `The image cannot be read: it has features 0x${unknown.toString(16)}`
  )
}

/** Throws a RadosError with ENOTSUP if the image uses features that only librbd can safely write to. */
export function checkWritable(pool: Pool, { id, features, featureBits }: Header): void {
  const unknown = featureBits & ~bitsOf(WRITABLE_FEATURES)
  if (unknown === 0n) return
  const names =
    [...features].filter(name => !WRITABLE_FEATURES.includes(name)).join(', ') || `0x${unknown.toString(16)}`
  throw imageError(
    'ENOTSUP',
    pool,
    headerOid(id),
    `The image cannot be changed, since it has features that need librbd: ${names}`
  )
}
