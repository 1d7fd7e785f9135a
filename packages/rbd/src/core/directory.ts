/*
  Names of images                            src/librbd/api/Image.cc

  An image name is stored twice: in `rbd_directory`, which is authoritative, and in the `rbd_id.NAME` object, which lets
  clients open the image without querying the directory. The ID is stored in that object last, so that no client
  opens a new image by name before it is complete.
*/
import { randomBytes } from 'node:crypto'
import { decode, encode } from '@cephwire/codec'
import { blob, byteString, map, record, string } from '@cephwire/codec/struct'
import { shell } from '@cephwire/internal'
import { ExtentMismatchError, isErrno } from '@cephwire/rados'
import { ignoreErrno } from '@cephwire/rados/internal'
import * as lifecycle from '../cls/lifecycle.ts'
import * as cls from '../cls/rbd.ts'
import { imageError, isMissing } from './errors.ts'
import { formatSpec } from './spec.ts'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'
import type { ParsedPool } from './spec.ts'

export const DIRECTORY_OID = 'rbd_directory'

/** An image whose ID and name are both known. Its header object may be missing. */
export interface NamedImage {
  readonly rados: Rados
  /** I/O context (pool and namespace) of the image header. */
  readonly pool: Pool
  readonly id: string
  readonly name: string
}

/** Data of the object `rbd_directory`: a tmap whose keys are the names of the format 1 images. */
const oldDirectory = record({ header: blob, images: map(byteString, blob) })

const idOid = (name: string): string => `rbd_id.${name}`

/** Returns a new ID for an image, a group or a group snapshot. */
export const generateId = (rados: Rados): string =>
  `${rados.mon.globalId.toString(16)}${randomBytes(4).toString('hex')}`.slice(-14)

/** Opens a pool and selects the given namespace. */
export const openDirectory = async (
  rados: Rados,
  { pool, namespace, isOpen }: ParsedPool,
  { signal, timeout }: OpOptions
): Promise<Pool> => (await rados.openPool(pool, { signal, timeout, cached: isOpen })).with({ namespace })

/**
 * Yields the entries of a paged cls_rbd listing. If the RADOS object that stores the entries is missing, the listing is
 * empty, because that object is only created with the first entry.
 */
export async function* entriesOf<T>(
  pool: Pool,
  oid: string,
  query: (after: string) => cls.Query<Iterable<T>>,
  keyOf: (entry: T) => string,
  options: OpOptions
): AsyncGenerator<T, void, undefined> {
  try {
    yield* cls.pages(pool, oid, query, keyOf, options)
  } catch (error) {
    if (!isMissing(error)) throw error
  }
}

/** Calls one read-only cls_rbd method. Returns undefined for ENOENT. */
export const lookUp = async <T>(
  pool: Pool,
  oid: string,
  query: cls.Query<T>,
  options: OpOptions
): Promise<T | undefined> => (await ignoreErrno('ENOENT', cls.read(pool, oid, [query], options)))?.[0]

/** Returns the image ID that `rbd_directory` lists for an image name. */
export const listedId = (pool: Pool, name: string, options: OpOptions): Promise<string | undefined> =>
  lookUp(pool, DIRECTORY_OID, lifecycle.getIdByName(name), options)

/** Returns the image name that `rbd_directory` lists for an image ID. */
export const listedName = (pool: Pool, id: string, options: OpOptions): Promise<string | undefined> =>
  lookUp(pool, DIRECTORY_OID, cls.getName(id), options)

export async function format1Names(pool: Pool, options: OpOptions): Promise<Iterable<string>> {
  const bytes = await ignoreErrno('ENOENT', pool.read(DIRECTORY_OID, options))
  return bytes === undefined || bytes.length === 0 ? [] : decode(oldDirectory, bytes).images.keys()
}

/** Returns whether a format 1 image with this name exists. */
export async function hasFormat1(pool: Pool, name: string, options: OpOptions): Promise<boolean> {
  return (await ignoreErrno('ENOENT', pool.stat(`${name}.rbd`, options))) !== undefined
}

/** Returns the explanation for a name that the directory has reserved for an unfinished image, and otherwise undefined. */
export async function leftoverAdvice(pool: Pool, name: string, options: OpOptions): Promise<string | undefined> {
  // A key may be limited to the objects of one image.
  const id = await ignoreErrno('EPERM', listedId(pool, name, options))
  if (id === undefined) return undefined
  // A move to the trash also removes the ID object before the directory entry.
  const found = await ignoreErrno(
    'EPERM',
    Promise.all([findId(pool, name, options), lookUp(pool, 'rbd_trash', cls.getTrashed(id), options)])
  )
  if (found?.every(each => each === undefined) !== true) return undefined
  return shell`The image is incomplete: its creation is running or was interrupted. If it was interrupted, run rbd rm ${formatSpec(pool.name, pool.namespace, name)}`
}

/** Returns the error for a failed image lookup: ENOENT, or ENOTSUP if a format 1 image with that name exists. */
export async function notFoundError(pool: Pool, name: string, options: OpOptions): Promise<Error> {
  const [isFormat1, advice] = await Promise.all([hasFormat1(pool, name, options), leftoverAdvice(pool, name, options)])
  if (!isFormat1) return imageError('ENOENT', pool, idOid(name), advice ?? 'No such image')
  const why = 'The image has the deprecated format 1: convert it with rbd migration prepare'
  return imageError('ENOTSUP', pool, idOid(name), why)
}

export const existsError = (pool: Pool, name: string): Error =>
  imageError('EEXIST', pool, idOid(name), `An image named ${name} already exists`)

/** Reads the ID of an image from the object `rbd_id.NAME`. Returns undefined if that object is missing or empty. */
export const findId = (pool: Pool, name: string, options: OpOptions): Promise<string | undefined> =>
  lookUp(pool, idOid(name), cls.getId(), options)

/**
 * Returns the ID of an image from its ID object.
 * @throws RadosError with ENOENT; with ENOTSUP for a format 1 image
 */
export async function idOf(pool: Pool, name: string, options: OpOptions): Promise<string> {
  const id = await findId(pool, name, options)
  if (id === undefined) throw await notFoundError(pool, name, options)
  return id
}

/**
 * Creates the `rbd_id.NAME` object without an ID. A rename by librbd looks only for that object: it would make the name of an
 * unfinished image open the renamed one.
 */
export async function reserveIdObject({ pool, name }: NamedImage, options: OpOptions): Promise<void> {
  await pool.writeOp(idOid(name)).create().run(options)
}

/** Returns whether the `rbd_id.NAME` object exists without an ID. */
export const isIdObjectReserved = async ({ pool, name }: NamedImage, options: OpOptions): Promise<boolean> =>
  (await ignoreErrno('ENOENT', pool.stat(idOid(name), options)))?.size === 0

/**
 * Creates the `rbd_id.NAME` object, unless it already exists with the same image ID.
 * @param settings.isReserved whether an empty object belongs to this image
 * @throws RadosError with EEXIST if the object contains a different ID
 */
export async function createIdObject(
  { pool, id, name }: NamedImage,
  options: OpOptions,
  { isReserved = false } = {}
): Promise<void> {
  try {
    await cls.addUpdates(pool.writeOp(idOid(name)).create({ exclusive: !isReserved }), cls.setId(id)).run(options)
  } catch (error) {
    if (!isErrno(error, 'EEXIST')) throw error
    if ((await findId(pool, name, options)) !== id) throw existsError(pool, name)
  }
}

/**
 * Removes the object `rbd_id.NAME`, unless the name now belongs to another image.
 * @param settings.isReserved whether an empty object belongs to this image
 */
export async function removeIdObject(
  image: NamedImage,
  options: OpOptions,
  { isReserved = false } = {}
): Promise<void> {
  const { pool, id, name } = image
  try {
    await pool.writeOp(idOid(name)).compareExtent(encode(string, id)).remove().run(options)
  } catch (error) {
    if (!isMissing(error) && !(error instanceof ExtentMismatchError)) throw error
    // An empty object compares as zeros, which encode the empty ID.
    if (isReserved) await removeIdObject({ ...image, id: '' }, options)
  }
}
