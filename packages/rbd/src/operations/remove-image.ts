/*
  Removal of an image that is in the directory, by way of the trash          src/librbd/api/Image.cc
*/
import { shell } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados/internal'
import { TrashSource, TrashState } from '../cls/lifecycle.ts'
import * as cls from '../cls/rbd.ts'
import { findId, isIdObjectReserved, listedId, lookUp, notFoundError, removeIdObject } from '../core/directory.ts'
import { throwAfterCleanup } from '../core/errors.ts'
import { withFullTry } from '../core/full-pool.ts'
import { headerOid } from '../core/header.ts'
import { isBeingCreated } from '../core/incomplete.ts'
import { readSettings } from '../core/settings.ts'
import { formatSpec } from '../core/spec.ts'
import * as trash from '../core/trash-entries.ts'
import {
  assertNotInGroup,
  assertNotOpen,
  deleteImage,
  hasClonesError,
  prepareRemoval,
  withRemovalLock
} from './delete-image.ts'
import { detachChild, removeSnapshot, removeTrashed } from './remove.ts'
import { unprotectSnapshot } from './snapshots.ts'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'
import type { TrashEntry } from '../cls/lifecycle.ts'
import type { BulkOptions } from '../core/bulk.ts'
import type { NamedImage } from '../core/directory.ts'
import type { LockedOperation } from '../lock/operation.ts'

/**
 * Removes an image by name, or moves it to the trash if configured to do so. Completes an interrupted removal.
 * @throws RadosError with ENOENT, ENOTEMPTY, EBUSY or EMLINK
 */
export async function removeImage(rados: Rados, directory: Pool, name: string, bulk: BulkOptions): Promise<void> {
  const { pool } = withFullTry({ pool: directory })
  const options = { signal: bulk.signal, timeout: bulk.timeout }
  const id = await listedId(pool, name, options)
  if (id !== undefined) {
    // As in librbd, image-level overrides of these options are ignored.
    const settings = await readSettings({ rados, pool }, options)
    const image = { rados, pool, id, name }
    if (!settings.isEnabled('rbd_move_to_trash_on_remove')) {
      return removeImageById(image, bulk, { keepsParent: settings.isEnabled('rbd_move_parent_to_trash_on_remove') })
    }
    const until = Date.now() + settings.number('rbd_move_to_trash_on_remove_expire_seconds') * 1000
    await moveToTrash(image, until, options)
    return
  }
  for await (const [id, entry] of trash.trashEntries(pool, options)) {
    if (entry.name !== name) continue
    const image = { rados, pool, id, name }
    if (entry.source === TrashSource.Removing && entry.state === TrashState.Restoring) {
      await trash.restoreEntry(image, entry, options)
      return removeImageById(image, bulk)
    }
    const isMoving = entry.state === TrashState.Moving
    if (isMoving) await trash.finishMove(image, options)
    const moved = isMoving ? { ...entry, state: TrashState.Normal } : entry
    if (entry.source === TrashSource.Removing) return removeTrashed(image, moved, bulk)
    if (isMoving) return
  }
  // An interrupted rename leaves an ID object behind, which blocks reuse of the name even after the image is gone.
  const left = await findId(pool, name, options)
  if (left !== undefined && (await lookUp(pool, headerOid(left), cls.getSnapContext(), options)) === undefined) {
    return removeIdObject({ rados, pool, id: left, name }, options)
  }
  throw await notFoundError(pool, name, options)
}

/**
 * Moves an image to the trash at a user's request. This is allowed even if the image has snapshots or watchers.
 * @param until deferment end time in milliseconds since the epoch. Default: now
 */
export const moveToTrash = (image: NamedImage, until: number | undefined, options: OpOptions): Promise<TrashEntry> =>
  withRemovalLock(image, options, async operation => {
    if (operation !== undefined) await assertNotInGroup(operation)
    return trash.moveEntry(image, { source: TrashSource.User, until }, { timeout: options.timeout })
  })

interface RemovalSettings {
  /** Whether to move an image that still has clones to the trash, instead of failing. Default: false. */
  readonly keepsParent?: boolean
  /** Numbers of all data objects that may exist. Default: those in the object map, or else all. */
  readonly objects?: ReadonlySet<number> | undefined
  /** Whether the caller has failed to create the image. Its snapshots are then removed, even if it has been published. */
  readonly isIncomplete?: boolean
}

/** Returns whether an image is known never to have been published under its name. A key may lack access to the ID object. */
async function isUnpublished(image: NamedImage, { header, options }: LockedOperation): Promise<boolean> {
  const { pool, id, name } = image
  // A restore from the trash lets Ceph's clients use a marked image, so its snapshots may be the user's. And a killed creation can
  // lack the mark, which is removed one op before the ID is stored.
  const lacksId = isBeingCreated(header)
    ? (await findId(pool, name, options)) !== id
    : await ignoreErrno('EPERM', isIdObjectReserved(image, options))
  // The name may have passed to another image since the caller has looked it up.
  return lacksId === true && (await listedId(pool, name, options)) === id
}

/** Removes the snapshots that an unfinished import or copy has made. `rbd snap purge` could not open that image by name. */
async function purgeIncomplete(image: NamedImage, operation: LockedOperation, isIncomplete: boolean): Promise<void> {
  const snapshots = operation.header.snapshots.filter(({ kind }) => kind === cls.SnapshotKind.User)
  if (snapshots.length === 0) return
  if (!isIncomplete && !(await isUnpublished(image, operation))) return
  await assertNotOpen(operation)
  for (const { id, protected: isProtected } of snapshots) {
    if (isProtected) await unprotectSnapshot(operation.image, id, operation.options)
    await removeSnapshot(operation.image, id, operation.options)
  }
  await operation.refresh()
}

/** Removes an image that is in the directory, regardless of options such as `rbd_move_to_trash_on_remove`. */
export function removeImageById(
  given: NamedImage,
  bulk: BulkOptions,
  { keepsParent = false, objects, isIncomplete = false }: RemovalSettings = {}
): Promise<void> {
  const image = withFullTry(given)
  const options = { timeout: bulk.timeout }
  return withRemovalLock(image, bulk, async operation => {
    if (operation !== undefined) await purgeIncomplete(image, operation, isIncomplete)
    if (operation !== undefined && !(await prepareRemoval(operation, detachChild))) {
      if (!keepsParent) throw hasClonesError(image)
      await trash.moveEntry(image, { source: TrashSource.UserParent }, options)
      return
    }
    // A full pool would refuse to create the trash, which is an empty object.
    const forced = { ...image, pool: image.pool.with({ full: 'force' }) }
    const entry = await trash.moveEntry(forced, { source: TrashSource.Removing }, options)
    try {
      // Check again: other clients could have opened the image before its name was removed.
      await operation?.refresh()
      if (operation !== undefined && !(await prepareRemoval(operation, detachChild))) throw hasClonesError(image)
    } catch (error) {
      const leftover = shell`The image is left in the trash: finish the removal with rbd rm ${formatSpec(image.pool.name, image.pool.namespace, image.name)}`
      return throwAfterCleanup(error, trash.restoreEntry(image, entry, options), leftover)
    }
    await deleteImage(image, operation, detachChild, bulk, objects)
  })
}
