/*
  Entries of the RBD trash                   src/librbd/api/Trash.cc, src/librbd/trash/MoveRequest.cc

  Moving an image to the trash removes its name, but leaves its header and data in place. The trash entry is added before the
  name is removed, and deleted after the name is restored, so an interrupted move or restore never loses the image.
*/
import { utimeFromMillis, utimeToMillis } from '@cephwire/codec'
import { ignoreErrno, isErrno } from '@cephwire/rados'
import * as lifecycle from './cls-lifecycle.js'
import { TrashState } from './cls-lifecycle.js'
import * as cls from './cls-rbd.js'
import {
  createIdObject,
  DIRECTORY_OID,
  entriesOf,
  existsError,
  hasFormat1,
  listedId,
  listedName,
  lookUp,
  removeIdObject
} from './directory.js'
import { imageError } from './errors.js'
import type { OpOptions, Pool } from '@cephwire/rados'
import type { TrashEntry } from './cls-lifecycle.js'
import type { NamedImage } from './directory.js'

export const TRASH_OID = 'rbd_trash'

/** Yields the IDs and entries of a pool's trash, sorted by ID. */
export const trashEntries = (pool: Pool, options: OpOptions): AsyncGenerator<[string, TrashEntry], void, undefined> =>
  entriesOf(pool, TRASH_OID, cls.listTrash, ([id]) => id, options)

export const findEntry = (pool: Pool, id: string, options: OpOptions): Promise<TrashEntry | undefined> =>
  lookUp(pool, TRASH_OID, cls.getTrashed(id), options)

/**
 * Returns the trash entry of an image.
 * @throws RadosError with ENOENT
 */
export async function getEntry(pool: Pool, id: string, options: OpOptions): Promise<TrashEntry> {
  const entry = await findEntry(pool, id, options)
  if (entry === undefined) throw imageError('ENOENT', pool, TRASH_OID, 'No such image in the trash')
  return entry
}

/**
 * Returns whether the deferment period of a trashed image has expired by the given time. Compares whole seconds, as
 * `rbd trash purge` does.
 */
export const hasExpired = ({ until }: TrashEntry, millis = Date.now()): boolean =>
  Math.floor(utimeToMillis(until) / 1000) <= Math.floor(millis / 1000)

export const setState = (
  { pool, id }: Pick<NamedImage, 'pool' | 'id'>,
  states: { readonly expected: number; readonly state: number },
  options: OpOptions
): Promise<void> => lifecycle.call(pool, TRASH_OID, lifecycle.setTrashState({ id, ...states }), options)

export async function removeEntry({ pool, id }: Pick<NamedImage, 'pool' | 'id'>, options: OpOptions): Promise<void> {
  await ignoreErrno('ENOENT', lifecycle.call(pool, TRASH_OID, lifecycle.removeFromTrash(id), options))
}

/**
 * Moves an image from the directory to the trash, and returns its entry.
 *
 * @param until end of the deferment in milliseconds since the epoch. Default: now
 * @throws RadosError with ENOENT if the directory no longer lists the image under its name
 */
export async function moveEntry(
  image: NamedImage,
  { source, until }: { readonly source: number; readonly until?: number | undefined },
  options: OpOptions
): Promise<TrashEntry> {
  const { pool, id, name } = image
  if ((await listedName(pool, id, options)) !== name) throw imageError('ENOENT', pool, DIRECTORY_OID, 'No such image')
  const now = Date.now()
  const times = { deleted: utimeFromMillis(now), until: utimeFromMillis(Math.min(until ?? now, MAX_UTIME_MS)) }
  const entry = { source, name, ...times, state: TrashState.Moving }
  const add = (): Promise<void> => lifecycle.call(pool, TRASH_OID, lifecycle.addToTrash({ id, entry }), options)
  try {
    await add()
  } catch (error) {
    if (!isErrno(error, 'EEXIST')) throw error
    // An interrupted move or restore left an entry behind, and its source and deferment time may be out of date.
    await removeEntry(image, options)
    await add()
  }
  await finishMove(image, options)
  return { ...entry, state: TrashState.Normal }
}

/**
 * Adds an image back to the directory after an interrupted move, so that the move can start over.
 * @throws RadosError with ENOENT, after removing the trash entry, if the image has been renamed since the entry was
 *   added
 */
export async function relist(image: NamedImage, options: OpOptions): Promise<void> {
  const { pool, id, name } = image
  if ((await listedName(pool, id, options)) !== undefined) return finishMove(image, options)
  await lifecycle.call(pool, DIRECTORY_OID, cls.addImage({ name, id }), options)
}

/** Latest time in milliseconds since the epoch that a `utime_t` can hold. */
const MAX_UTIME_MS = (2 ** 32 - 1) * 1000

/**
 * Finishes moving an image to the trash: removes its name, then changes its trash entry from Moving to Normal.
 * @throws RadosError with ENOENT, after removing the trash entry, if the image has been renamed since the entry was
 *   added
 */
export async function finishMove(image: NamedImage, options: OpOptions): Promise<void> {
  const { pool, id, name } = image
  await removeIdObject(image, options)
  try {
    await lifecycle.call(pool, DIRECTORY_OID, cls.removeImage({ name, id }), options)
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'ESTALE')) throw error
    if ((await listedName(pool, id, options)) !== undefined) {
      await removeEntry(image, options)
      throw imageError('ENOENT', pool, DIRECTORY_OID, 'No such image')
    }
  }
  await setState(image, { expected: TrashState.Moving, state: TrashState.Normal }, options)
}

/**
 * Moves an image from the trash back to the directory, under `image.name`.
 * @throws RadosError with EEXIST if the name is taken; with EBUSY if the image is being moved or removed
 */
export async function restoreEntry(image: NamedImage, { state }: TrashEntry, options: OpOptions): Promise<void> {
  const { pool, id, name } = image
  if (state !== TrashState.Normal && state !== TrashState.Restoring) {
    const why = state === TrashState.Moving ? 'has not been moved to the trash completely' : 'is being removed'
    throw imageError('EBUSY', pool, TRASH_OID, `The image ${why}`)
  }
  const listed = await listedName(pool, id, options)
  if (listed !== undefined && listed !== name) {
    throw imageError('EBUSY', pool, TRASH_OID, `A restore as ${listed} was interrupted: run it again with that name`)
  }
  if (await hasFormat1(pool, name, options)) throw existsError(pool, name)
  await setState(image, { expected: TrashState.Normal, state: TrashState.Restoring }, options)
  try {
    await createIdObject(image, options)
    await ignoreErrno('EEXIST', lifecycle.call(pool, DIRECTORY_OID, cls.addImage({ name, id }), options))
    if ((await listedId(pool, name, options)) !== id) throw existsError(pool, name)
  } catch (error) {
    if (!isErrno(error, 'EEXIST')) throw error
    await removeIdObject(image, options)
    await setState(image, { expected: TrashState.Restoring, state: TrashState.Normal }, options)
    throw error
  }
  // Another client can already move the image to the trash again. Its entry would be the only record of the image.
  const assertRestoring = lifecycle.setTrashState({ id, expected: TrashState.Restoring, state: TrashState.Restoring })
  const op = cls.addUpdates(pool.writeOp(TRASH_OID), assertRestoring, lifecycle.removeFromTrash(id))
  await op.run(options).catch((error: unknown) => {
    if (!isErrno(error, 'ENOENT', 'ESTALE')) throw error
  })
}
