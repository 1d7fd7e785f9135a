/*
  Rollback to a snapshot                     src/librbd/operation/SnapshotRollbackRequest.cc

  librbd copies the snapshot's object map over HEAD's, after which fast-diff misses the rollback. Here each object that
  changes is marked, as for a write. An interrupted rollback is completed by running it again.
*/
import { countObjects } from '@cephwire/rados/layout'
import { forEachObject } from '../core/bulk.js'
import { findSnapshot, imageAt } from '../core/image-ctx.js'
import { existingObjects } from '../core/object-map.js'
import { verifyExists } from '../core/verify-exists.js'
import { assertHead, withExclusiveLock } from '../lock/maintenance.js'
import { resizeHeld } from './resize.js'
import type { SnapshotRef } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { OpenImage } from '../lock/maintenance.js'

/**
 * Rolls back an image's size and data to a snapshot.
 * @throws RadosError with ENOENT; with EROFS if another client owns the exclusive lock
 */
export async function rollback(image: OpenImage, snapshot: SnapshotRef, options: BulkOptions): Promise<void> {
  assertHead(image)
  const { signal, timeout, concurrency } = options
  // Do not request the lock: its owner may be a running VM, whose disk would change underneath it.
  await withExclusiveLock(image, { signal, timeout, tryOnly: true }, async held => {
    const view = findSnapshot(held.image, snapshot)
    // An OSD rolls an object back to a removed snapshot by deleting the object.
    const verify = (): Promise<void> => verifyExists(imageAt(held.image), view.id, held.options)
    await verify()
    if (view.size !== held.header.head.size) {
      await resizeHeld(held, view.size, { signal, concurrency, allowShrink: true })
      await held.refresh()
    }
    const writer = await held.writer()
    const existed = await existingObjects(imageAt({ ...held.image, view }), held.options)
    const filter = (object: number): boolean => writer.mayExist(object) || existed(object)
    const end = countObjects(held.header.layout, view.size)
    // Without fast-diff, other clients remove snapshots without the lock.
    const beforeChange = held.header.features.has('fast-diff') ? undefined : verify
    await forEachObject({ end, filter }, options, object => writer.rollback(object, view.id, beforeChange))
    await verify()
  })
}
