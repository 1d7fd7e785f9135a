/*
  Creation of images and clones              src/librbd/image/CreateRequest.cc, CloneRequest.cc
*/
import { randomBytes } from 'node:crypto'
import { encode } from '@cephwire/codec'
import { string } from '@cephwire/codec/struct'
import { checkOptions } from '@cephwire/internal'
import { ignoreErrno, isErrno } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { imageError, isMissing } from './errors.js'
import { bitsOf, WRITABLE_FEATURES, FEATURES, headerOid, opKinds } from './header.js'
import { objectMapOid } from './object-map.js'
import { invalidArgument, outOfRange, parsePoolRef } from './spec.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, Pool, PoolRef, Rados } from '@cephwire/rados'
import type { Feature } from './header.js'
import type { ImageLocation } from './image-ctx.js'
import type { ParsedImage } from './spec.js'

/** Options of `Rbd#create()` and `Image#clone()`. */
export interface CreateOptions extends OpOptions {
  /** Object size in bytes, a power of two from 4 KiB to 32 MiB. Default: 4 MiB. */
  readonly objectSize?: number | undefined
  /** Stripe unit in bytes, which must divide the object size, and stripe count. Default: the object size, and 1. */
  readonly stripe?: { readonly unit: number; readonly count: number } | undefined
  /** Separate pool for the data objects, which use the image's namespace. Default: the image's pool. */
  readonly dataPool?: PoolRef | undefined
  /**
   * Image features. Default: layering, exclusive-lock, object-map and deep-flatten. As with `rbd`, object-map implies
   * fast-diff, and the options `stripe` and `dataPool` imply striping and data-pool.
   */
  readonly features?: readonly Feature[] | undefined
}

const createKinds = {
  ...opKinds,
  objectSize: 'size',
  stripe: { unit: 'size', count: 'size' },
  dataPool: 'any',
  features: 'object'
} as const satisfies OptionKinds<CreateOptions>

/**
 * Validates the options of `Rbd#create()` and `Image#clone()`.
 * @throws TypeError; RangeError
 */
export function checkCreateOptions(options: CreateOptions, method: string): void {
  checkOptions(options, createKinds, method)
  const { objectSize = DEFAULT_OBJECT_SIZE_BYTES, features = DEFAULT_FEATURES } = options
  const order = Math.log2(objectSize)
  if (!Number.isInteger(order) || order < 12 || order > 25) {
    throw outOfRange(method, `option objectSize: expected a power of two from 4 KiB to 32 MiB, not ${objectSize}`)
  }
  if (!Array.isArray(options.features ?? [])) throw invalidArgument(method, 'option features: expected an array')
  for (const feature of features) {
    if (!FEATURES.includes(feature)) throw invalidArgument(method, `option features: unknown feature ${feature}`)
  }
  if (features.includes('object-map') && !features.includes('exclusive-lock')) {
    throw invalidArgument(method, 'option features: object-map needs exclusive-lock')
  }
}

/** The parent snapshot from which a clone is created. */
interface Origin {
  /** I/O context (pool and namespace) of the parent image. */
  readonly pool: Pool
  readonly namespace: string
  readonly id: string
  readonly snapshot: bigint
}

/**
 * Features that a caller can select, all enabled by default. The other features are implied by these and by the layout.
 */
const DEFAULT_FEATURES = ['layering', 'exclusive-lock', 'object-map', 'deep-flatten'] as const
/** State of a namespace's image directory in which images can be created: DIRECTORY_STATE_READY. */
const READY = 0
/** Key prefix of librbd's internal image metadata, which is not copied to clones. */
const INTERNAL_METADATA_PREFIX = '.rbd'
const DEFAULT_OBJECT_SIZE_BYTES = 2 ** 22
/** Operation feature bit of a format 2 clone: RBD_OPERATION_FEATURE_CLONE_CHILD. */
const CLONE_CHILD = 2n

const divides = (unit: number, of: number): boolean => Number.isInteger(unit) && unit > 0 && of % unit === 0

/**
 * Creates the directory entry, ID object, header and object map of an image. Rolls back on failure.
 *
 * @param origin the parent snapshot of a clone
 */
export async function createImage(
  rados: Rados,
  { pool: requested, namespace, name }: ParsedImage,
  size: number,
  { objectSize = DEFAULT_OBJECT_SIZE_BYTES, stripe, dataPool, features = DEFAULT_FEATURES, ...options }: CreateOptions,
  origin?: Origin
): Promise<ImageLocation> {
  const method = origin === undefined ? 'rbd.create' : 'image.clone'
  const dataRef = dataPool === undefined ? undefined : parsePoolRef(rados, dataPool, namespace, method)
  const { unit, count } = stripe ?? { unit: objectSize, count: 1 }
  if (!divides(unit, objectSize) || !(count >= 1)) {
    throw outOfRange(
      method,
      `option stripe: ${count} stripes of ${unit} bytes do not fit objects of ${objectSize} bytes`
    )
  }
  const pool = (await rados.openPool(requested, options)).with({ namespace })
  const invalid = (what: string): Error => imageError('EINVAL', pool, name, what)
  const order = Math.log2(objectSize)
  const all = featuresOf(pool, name, features)
  if (unit !== objectSize || count !== 1) all.add('striping')
  const store = dataRef === undefined ? pool : await rados.openPool(dataRef.pool, options)
  if (store.alignment > 1) throw invalid(`Pool ${store.name} is erasure-coded, and needs allow_ec_overwrites`)
  if ((await store.listSnapshots(options)).length > 0)
    throw invalid(`Pool ${store.name} has pool snapshots, which rule out image snapshots`)
  const data = store.id === pool.id ? undefined : store.id
  if (data !== undefined) all.add('data-pool')
  if (await hasFormat1(pool, name, options)) throw imageError('EEXIST', pool, name, 'The image already exists')

  const id = `${rados.mon.globalId.toString(16)}${randomBytes(4).toString('hex')}`.slice(-14)
  const header = headerOid(id)
  const prefix = data === undefined ? `rbd_data.${id}` : `rbd_data.${pool.id}.${id}`
  const run = (oid: string, ...updates: readonly cls.Update[]): Promise<unknown> =>
    cls.addUpdates(pool.writeOp(oid), ...updates).run(options)
  // Each rollback step affects only this image, whether or not its op was executed. The caller's signal does not abort
  // it.
  const undo: (() => Promise<unknown>)[] = []
  try {
    undo.push(() => cls.addUpdates(pool.writeOp('rbd_directory'), cls.removeImage({ name, id })).run())
    const checks = namespace === '' ? [] : [cls.assertDirectory(READY)]
    await run('rbd_directory', ...checks, cls.addImage({ name, id })).catch((error: unknown) => {
      throw isMissing(error) ? imageError('ENOENT', pool, name, `No such namespace: ${namespace}`) : error
    })
    undo.push(() => pool.writeOp(`rbd_id.${name}`).compareExtent(encode(string, id)).remove().run())
    await cls.addUpdates(pool.writeOp(`rbd_id.${name}`).create({ exclusive: true }), cls.setId(id)).run(options)
    undo.push(() => pool.remove(header))
    const init = { size: BigInt(size), order, features: bitsOf(all), prefix, dataPool: data ?? -1n }
    await cls.addUpdates(pool.writeOp(header).create({ exclusive: true }), cls.create(init)).run(options)
    if (all.has('striping')) await run(header, cls.setStripe({ unit: BigInt(unit), count: BigInt(count) }))
    if (all.has('object-map')) {
      undo.push(() => pool.remove(objectMapOid(id)))
      const objects = BigInt(countObjects({ objectSize, stripeUnit: unit, stripeCount: count }, size))
      await run(objectMapOid(id), cls.resizeMap({ objects, state: 0 }))
    }
    if (origin !== undefined) {
      await attach(origin, { pool: pool.id, image: id, namespace }, header, size, run, undo)
      const metadata = cls.pages(origin.pool, headerOid(origin.id), cls.listMetadata, ([key]) => key, options)
      for await (const [key, value] of metadata) {
        if (!key.startsWith(INTERNAL_METADATA_PREFIX)) await run(header, cls.setMetadata(new Map([[key, value]])))
      }
    }
    return { pool: pool.id, namespace, id, name }
  } catch (error) {
    for (const step of undo.reverse()) await step().catch(() => undefined)
    if (isErrno(error, 'EEXIST')) throw imageError('EEXIST', pool, name, 'The image already exists')
    throw error
  }
}

function featuresOf(pool: Pool, name: string, requested: readonly Feature[]): Set<Feature> {
  for (const feature of requested) {
    if (!WRITABLE_FEATURES.includes(feature))
      throw imageError('ENOTSUP', pool, name, `The feature ${feature} needs librbd`)
  }
  const all = new Set<Feature>(DEFAULT_FEATURES.filter(feature => requested.includes(feature)))
  return all.has('object-map') ? all.add('fast-diff') : all
}

/** Returns whether a format 1 image with this name exists. */
export async function hasFormat1(pool: Pool, name: string, options: OpOptions): Promise<boolean> {
  return (await ignoreErrno('ENOENT', pool.stat(`${name}.rbd`, options))) !== undefined
}

/**
 * Links a clone and its parent. The parent records the child first, so that the snapshot cannot be removed while it is
 * needed.
 */
async function attach(
  { pool, id: parent, namespace, snapshot }: Origin,
  child: { readonly pool: bigint; readonly image: string; readonly namespace: string },
  header: string,
  size: number,
  run: (oid: string, ...updates: readonly cls.Update[]) => Promise<unknown>,
  undo: (() => Promise<unknown>)[]
): Promise<void> {
  const updateParent = (update: cls.Update): Promise<unknown> =>
    cls.addUpdates(pool.writeOp(headerOid(parent)), update).run()
  undo.push(() => updateParent(cls.detachChild({ snapshot, child })))
  await updateParent(cls.attachChild({ snapshot, child }))
  const spec = { pool: pool.id, namespace, image: parent, snapshot }
  await run(
    header,
    cls.attachParent({ parent: spec, overlap: BigInt(size), reattach: false }),
    cls.setOperations({ features: CLONE_CHILD, mask: CLONE_CHILD })
  )
}
