/*
  New images and clones                      src/librbd/image/CreateRequest.cc, CloneRequest.cc
*/
import { randomBytes } from 'node:crypto'
import { encode } from '@cephwire/codec'
import { string } from '@cephwire/codec/struct'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { bitsOf, headerOf, imageError, isErrno } from './header.js'
import { mapOf } from './object-map.js'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'
import type { Feature } from './header.js'
import type { ImagePlace } from './image.js'

/** How to make an image. */
export interface CreateOptions extends OpOptions {
  /** Default: the namespace without a name. */
  readonly namespace?: string | undefined
  /** Bytes, a power of two from 4 KiB to 32 MiB. Default: 4 MiB. */
  readonly objectSize?: number | undefined
  /** So many bytes go into one object, the next into the next, in so many at a time. Default: one object after the other. */
  readonly stripe?: { readonly unit: number; readonly count: number } | undefined
  /** The pool for its objects. Default: that of the image. */
  readonly dataPool?: string | undefined
  /** Default: layering, exclusive-lock, object-map, fast-diff and deep-flatten, as with `rbd`. */
  readonly features?: readonly Feature[] | undefined
}

/** A snapshot of which a clone is made. */
interface Origin {
  /** With the namespace. */
  readonly pool: Pool
  readonly namespace: string
  readonly id: string
  readonly snapshot: bigint
}

/** rbd_default_features */
const FEATURES = ['layering', 'exclusive-lock', 'object-map', 'fast-diff', 'deep-flatten'] as const
const OBJECT_SIZE = 2 ** 22
/** RBD_OPERATION_FEATURE_CLONE_CHILD */
const CLONE_CHILD = 2n

/** Whether an image may have so many bytes. */
export const isSize = (bytes: number): boolean => Number.isSafeInteger(bytes) && bytes >= 0
const isPart = (unit: number, of: number): boolean => Number.isInteger(unit) && unit > 0 && of % unit === 0

/** Makes an image. @param origin what it is a clone of @returns where it is */
export async function createImage(
  rados: Rados,
  wanted: string,
  name: string,
  size: number,
  { namespace = '', objectSize = OBJECT_SIZE, stripe, dataPool, features = FEATURES, ...options }: CreateOptions,
  origin?: Origin
): Promise<ImagePlace> {
  const whole = await rados.pool(wanted, options)
  const pool = whole.with({ namespace })
  if (namespace !== '') await expectNamespace(whole, namespace, options)
  const invalid = (what: string): Error => imageError('EINVAL', pool, name, what)
  if (name === '' || /[/@]/.test(name)) throw invalid('The name of an image has a letter at least, and no / and no @')
  if (!isSize(size)) throw invalid(`An image cannot have ${size} bytes`)
  const order = Math.log2(objectSize)
  if (!Number.isInteger(order) || order < 12 || order > 25) throw invalid(`Objects cannot have ${objectSize} bytes`)
  const { unit, count } = stripe ?? { unit: objectSize, count: 1 }
  if (!isPart(unit, objectSize) || !Number.isInteger(count) || count < 1)
    throw invalid('Stripes do not fill the objects')
  const data = dataPool === undefined ? undefined : (await rados.pool(dataPool, options)).id
  const all = new Set<Feature>([...features, ...(stripe ? (['striping'] as const) : [])])
  if (data !== undefined) all.add('data-pool')
  if (origin !== undefined) all.add('layering')

  const id = `${rados.mon.globalId.toString(16)}${randomBytes(4).toString('hex')}`.slice(-14)
  const header = headerOf(id)
  const prefix = data === undefined ? `rbd_data.${id}` : `rbd_data.${pool.id}.${id}`
  const run = (oid: string, ...acts: readonly cls.Act[]): Promise<unknown> =>
    cls.perform(pool.writeOp(oid), ...acts).run(options)
  // Each harms no image but this one, whether its step was done or not. The caller's signal does not stop it.
  const undo: (() => Promise<unknown>)[] = []
  try {
    undo.push(() => cls.perform(pool.writeOp('rbd_directory'), cls.removeImage({ name, id })).run())
    await run('rbd_directory', cls.addImage({ name, id }))
    undo.push(() => pool.writeOp(`rbd_id.${name}`).compareExtent(encode(string, id)).remove().run())
    await cls.perform(pool.writeOp(`rbd_id.${name}`).create({ exclusive: true }), cls.setId(id)).run(options)
    undo.push(() => pool.remove(header))
    const init = { size: BigInt(size), order, features: bitsOf(all), prefix, dataPool: data ?? -1n }
    await cls.perform(pool.writeOp(header).create({ exclusive: true }), cls.create(init)).run(options)
    if (all.has('striping')) await run(header, cls.setStripe({ unit: BigInt(unit), count: BigInt(count) }))
    if (all.has('object-map')) {
      undo.push(() => pool.remove(mapOf(id)))
      const objects = BigInt(countObjects({ objectSize, unit, count }, size))
      await run(mapOf(id), cls.resizeMap({ objects, state: 0 }))
    }
    if (origin !== undefined) await attach(origin, { pool: pool.id, image: id, namespace }, header, size, run, undo)
    return { pool: pool.id, namespace, id, name }
  } catch (error) {
    for (const step of undo.reverse()) await step().catch(() => undefined)
    if (isErrno(error, 'EEXIST')) throw imageError('EEXIST', pool, name, 'There is such an image')
    throw error
  }
}

async function expectNamespace(pool: Pool, name: string, options: OpOptions): Promise<void> {
  const names = cls.pages(pool, 'rbd_namespace', cls.listNamespaces, name => name, options)
  for await (const each of names) if (each === name) return
  throw imageError('ENOENT', pool, '', `There is no namespace ${name}`)
}

/** The parent knows its child first: so its snapshot stays as long as the child may need it. */
async function attach(
  { pool, id: parent, namespace, snapshot }: Origin,
  child: { readonly pool: bigint; readonly image: string; readonly namespace: string },
  header: string,
  size: number,
  run: (oid: string, ...acts: readonly cls.Act[]) => Promise<unknown>,
  undo: (() => Promise<unknown>)[]
): Promise<void> {
  const tell = (act: cls.Act): Promise<unknown> => cls.perform(pool.writeOp(headerOf(parent)), act).run()
  undo.push(() => tell(cls.detachChild({ snapshot, child })))
  await tell(cls.attachChild({ snapshot, child }))
  const spec = { pool: pool.id, namespace, image: parent, snapshot }
  await run(
    header,
    cls.attachParent({ parent: spec, overlap: BigInt(size), again: false }),
    cls.setOperations({ features: CLONE_CHILD, mask: CLONE_CHILD })
  )
}
