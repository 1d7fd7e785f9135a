import { utimeToMillis } from '@cephwire/codec'
import * as cls from './cls-rbd.js'
import { imageError, isMissing } from './errors.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, Pool } from '@cephwire/rados'
import type { Layout } from '@cephwire/rados/layout'
import type { ParentSpec } from './cls-rbd.js'

/** RBD_FEATURE_*: src/include/rbd/features.h. The bit is the place in the list. */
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

/** RBD_FEATURE_* of these names. */
export const bitsOf = (names: Iterable<Feature>): bigint =>
  [...names].reduce((bits, name) => bits | (1n << BigInt(FEATURES.indexOf(name))), 0n)

/** Without these an image would be read wrongly. */
const KNOWN: readonly Feature[] = ['layering', 'striping', 'data-pool']
/** Images with others are not changed. */
export const CHANGEABLE: readonly Feature[] = [
  ...KNOWN,
  ...(['exclusive-lock', 'object-map', 'fast-diff', 'deep-flatten', 'operations'] as const)
]
const WHY_NOT: Partial<Record<Feature, string>> = {
  migrating: 'it is being migrated, and half of its data is elsewhere',
  'dirty-cache': 'its newest data is in the cache of another host'
}

/** A snapshot of an image, or its HEAD. */
export interface SnapshotView {
  readonly id: bigint
  readonly size: number
  /** As many bytes of the parent can be seen. */
  readonly overlap: number
}

/** A snapshot as the header has it, also those that no user sees. */
export interface SnapshotState extends SnapshotView {
  readonly name: string
  readonly kind: number
  readonly time: Date
  readonly protected: boolean
}

/** What the header object of an image says. */
export interface Header {
  readonly id: string
  readonly prefix: string
  readonly features: ReadonlySet<Feature>
  readonly featureBits: bigint
  readonly layout: Layout
  readonly order: number
  /** -1 for the pool of the image. */
  readonly dataPool: bigint
  readonly parent: ParentSpec | undefined
  readonly head: SnapshotView
  /** The oldest first. */
  readonly snapshots: readonly SnapshotState[]
}

/** An image at one time, and its objects. */
export interface ImageAt {
  /** With the namespace. */
  readonly pool: Pool
  /** Where its objects are. */
  readonly data: Pool
  /** Subject of error messages. */
  readonly spec: string
  readonly header: Header
  readonly view: SnapshotView
  readonly openParent: (options?: OpOptions) => Promise<ImageAt>
}

export const opKinds = { signal: 'signal', timeout: 'number' } as const satisfies OptionKinds<OpOptions>

/** A header that changes at each attempt changes all the time. */
const ATTEMPTS = 10

export const headerOf = (id: string): string => `rbd_header.${id}`

export const objectName = ({ prefix }: Header, object: number): string =>
  `${prefix}.${object.toString(16).padStart(16, '0')}`

/** @throws RadosError with ENOENT; with ENOTSUP for an image that cannot be read rightly */
export async function readHeader(pool: Pool, id: string, options?: OpOptions): Promise<Header> {
  const oid = headerOf(id)
  for (let attempt = 1; ; attempt++) {
    const [size, features, prefix, { snaps }, dataPool, parent, overlap] = await cls.ask(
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
    refuse(pool, id, features.needed, names)
    const objectSize = 2 ** size.order
    const [stripe] = names.has('striping') ? await cls.ask(pool, oid, [cls.getStripe()], options) : []
    try {
      const snapshots = await Promise.all(
        snaps.toReversed().map(snapshot => readSnapshot(pool, oid, snapshot, options))
      )
      return {
        ...{ id, prefix, features: names, featureBits: features.all, order: size.order, dataPool, snapshots },
        layout: { objectSize, stripeUnit: Number(stripe?.unit ?? objectSize), stripeCount: Number(stripe?.count ?? 1) },
        parent: parent.pool < 0n ? undefined : parent,
        head: { id: cls.HEAD, size: Number(size.size), overlap: Number(overlap ?? 0) }
      }
    } catch (error) {
      // A snapshot has gone meanwhile.
      if (!isMissing(error) || attempt === ATTEMPTS) throw error
    }
  }
}

async function readSnapshot(pool: Pool, oid: string, id: bigint, options?: OpOptions): Promise<SnapshotState> {
  const questions = [cls.getSnapshot(id), cls.getProtection(id), cls.getParentOverlap(id)] as const
  const [{ name, kind, size, time }, protection, overlap] = await cls.ask(pool, oid, questions, options)
  const view = { id, size: Number(size), overlap: Number(overlap ?? 0) }
  return { ...view, name, kind: kind.kind, time: new Date(utimeToMillis(time)), protected: protection !== 0 }
}

/** Returns all keys and values of the image metadata. */
export async function readMetadata(pool: Pool, id: string, options: OpOptions): Promise<[string, Uint8Array][]> {
  const entries: [string, Uint8Array][] = []
  for await (const entry of cls.pages(pool, headerOf(id), cls.listMetadata, ([key]) => key, options))
    entries.push(entry)
  return entries
}

const namesOf = (bits: bigint): ReadonlySet<Feature> =>
  new Set(FEATURES.filter((_, bit) => (bits & (1n << BigInt(bit))) !== 0n))

/** @param needed features without which an image must not be read, as its header says */
function refuse(pool: Pool, id: string, needed: bigint, features: ReadonlySet<Feature>): void {
  const reason = Object.entries(WHY_NOT).find(([feature]) => features.has(feature as Feature))?.[1]
  if (reason !== undefined) throw imageError('ENOTSUP', pool, headerOf(id), `The image cannot be read: ${reason}`)
  const unknown = needed & ~bitsOf(KNOWN)
  if (unknown === 0n) return
  throw imageError('ENOTSUP', pool, headerOf(id), `The image cannot be read: it has features 0x${unknown.toString(16)}`)
}

/** @throws RadosError with ENOTSUP for an image that only librbd can change rightly */
export function refuseChange(pool: Pool, { id, features, featureBits }: Header): void {
  const unknown = featureBits & ~bitsOf(CHANGEABLE)
  if (unknown === 0n) return
  const names = [...features].filter(name => !CHANGEABLE.includes(name)).join(', ') || `0x${unknown.toString(16)}`
  throw imageError(
    'ENOTSUP',
    pool,
    headerOf(id),
    `The image cannot be changed, since it has features that need librbd: ${names}`
  )
}
