/*
  Methods of Image: snapshots, parents and children
*/
import { invalidValue, outOfRange, readOptions } from '@cephwire/internal'
import * as cls from './cls/rbd.js'
import { bulkKinds, readBulkOptions } from './core/bulk.js'
import { opKinds } from './core/header.js'
import { findSnapshot, openParent } from './core/image-ctx.js'
import { childrenOf, linkedImage } from './core/linked-images.js'
import { checkName, checkSnapshotRef } from './core/spec.js'
import { handleOf, toSnapshot } from './image-base.js'
import { ImageIo } from './image-io.js'
import { assertHead } from './lock/maintenance.js'
import { createSnapshot, protectSnapshot, snapshotKinds } from './operations/create-snapshot.js'
import { removeSnapshot } from './operations/remove.js'
import * as snapshots from './operations/snapshots.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, SnapshotRef } from '@cephwire/rados'
import type { BulkOptions } from './core/bulk.js'
import type { Snapshot } from './core/image-types.js'
import type { LinkedImage, ParentImage } from './core/linked-images.js'
import type { OpenImage } from './lock/maintenance.js'
import type { CreateSnapshotOptions } from './operations/create-snapshot.js'

/**
 * Options of `Image#removeSnapshot()`. `concurrency` and `progress` apply only when `force` flattens the snapshot's
 * clones.
 */
export interface RemoveSnapshotOptions extends BulkOptions {
  /** Whether to flatten the snapshot's clones and unprotect it before removing it. Default: false. */
  readonly force?: boolean | undefined
}

/** Options of `Image#purgeSnapshots()`. */
export type PurgeSnapshotsOptions = Omit<BulkOptions, 'concurrency'>

/** Options of `Image#listChildren()`. */
export interface ListChildrenOptions extends OpOptions {
  /** Whether to list all descendants instead of only direct children. Default: false. */
  readonly descendants?: boolean | undefined
}

const removeKinds = { ...bulkKinds, force: 'boolean' } as const satisfies OptionKinds<RemoveSnapshotOptions>
const purgeKinds = { ...opKinds, progress: 'function' } as const satisfies OptionKinds<PurgeSnapshotsOptions>
const childrenKinds = { ...opKinds, descendants: 'boolean' } as const satisfies OptionKinds<ListChildrenOptions>

/** Base class of `Image` with the methods that manage snapshots and list parent and child images. */
export abstract class ImageSnapshots extends ImageIo {
  /** Refreshes the handle, and returns the user snapshots, oldest first. Implements `rbd_snap_list()`. */
  async listSnapshots(options: OpOptions = {}): Promise<readonly Snapshot[]> {
    options = readOptions(options, opKinds, 'image.listSnapshots')
    return handleOf(this).call('listSnapshots', state =>
      handleOf(this)
        .refresh(state, options)
        .then(() => this.snapshots)
    )
  }

  /**
   * Creates a snapshot, after running the quiesce hooks of clients that have the image open. Implements
   * `rbd_snap_create2()`.
   *
   * An interrupted call may leave the snapshot without its object map. The same call then rebuilds the map, and rejects
   * with EEXIST.
   *
   * @returns the new snapshot, in the same form as `listSnapshots()`
   * @throws RadosError with EEXIST; with the errno of a failed hook; with ETIMEDOUT if a client does not quiesce; with
   *   EROFS, EBUSY or ENOTSUP as for `resize()`
   */
  async createSnapshot(name: string, options: CreateSnapshotOptions = {}): Promise<Snapshot> {
    checkName(name, 'image.createSnapshot')
    options = readOptions(options, snapshotKinds, 'image.createSnapshot')
    return handleOf(this).modify('createSnapshot', options, state =>
      createSnapshot(state, name, options).then(toSnapshot)
    )
  }

  /**
   * Protects a snapshot from removal. Implements `rbd_snap_protect()`.
   *
   * @throws RadosError with ENOENT; with EBUSY if the snapshot is already protected; with ENOSYS if layering is not
   *   enabled; with EBUSY or ENOTSUP as for `resize()`
   */
  async protectSnapshot(snapshot: SnapshotRef, options: OpOptions = {}): Promise<void> {
    checkSnapshotRef(snapshot, 'image.protectSnapshot')
    options = readOptions(options, opKinds, 'image.protectSnapshot')
    await handleOf(this).modify('protectSnapshot', options, state => protectSnapshot(state, snapshot, options))
  }

  /**
   * Unprotects a snapshot. Implements `rbd_snap_unprotect()`.
   *
   * @throws RadosError with ENOENT; with EINVAL if the snapshot is not protected; with EBUSY if it has format 1 clones;
   *   with EROFS if called on a snapshot handle
   */
  async unprotectSnapshot(snapshot: SnapshotRef, options: OpOptions = {}): Promise<void> {
    checkSnapshotRef(snapshot, 'image.unprotectSnapshot')
    options = readOptions(options, opKinds, 'image.unprotectSnapshot')
    await modifyHead(this, 'unprotectSnapshot', options, state => snapshots.unprotectSnapshot(state, snapshot, options))
  }

  /**
   * Removes a user snapshot by name, or a snapshot in any namespace by ID. The OSDs reclaim its space in the
   * background. A snapshot with format 2 clones is moved to the trash namespace instead, and its data is kept until the
   * last clone is flattened or removed. Implements `rbd_snap_remove2()` and `rbd_snap_remove_by_id()`.
   *
   * @throws RadosError with ENOENT; with EBUSY if the snapshot is protected; with EROFS if called on a snapshot handle;
   *   with ENOTSUP for an image that only librbd can modify
   */
  async removeSnapshot(snapshot: SnapshotRef, options: RemoveSnapshotOptions = {}): Promise<void> {
    checkSnapshotRef(snapshot, 'image.removeSnapshot')
    options = readBulkOptions(options, removeKinds, 'image.removeSnapshot')
    const remove = options.force === true ? snapshots.forceRemoveSnapshot : removeSnapshot
    await modifyHead(this, 'removeSnapshot', options, state => remove(state, snapshot, options))
  }

  /**
   * Removes all unprotected user snapshots, like `rbd snap purge`.
   *
   * @returns the protected snapshots, which were not removed
   * @throws the same errors as `removeSnapshot()`
   */
  async purgeSnapshots(options: PurgeSnapshotsOptions = {}): Promise<readonly Snapshot[]> {
    options = readOptions(options, purgeKinds, 'image.purgeSnapshots')
    const kept = await modifyHead(this, 'purgeSnapshots', options, state => snapshots.purgeSnapshots(state, options))
    return kept.map(toSnapshot)
  }

  /**
   * Renames a snapshot. Implements `rbd_snap_rename()`.
   *
   * @throws RadosError with ENOENT; with EEXIST; with EROFS if called on a snapshot handle
   */
  async renameSnapshot(snapshot: SnapshotRef, name: string, options: OpOptions = {}): Promise<void> {
    checkSnapshotRef(snapshot, 'image.renameSnapshot')
    checkName(name, 'image.renameSnapshot')
    options = readOptions(options, opKinds, 'image.renameSnapshot')
    await modifyHead(this, 'renameSnapshot', options, state => snapshots.renameSnapshot(state, snapshot, name, options))
  }

  /**
   * Sets the maximum number of snapshots. Once the limit is reached, `createSnapshot()` fails with EDQUOT. Implements
   * `rbd_snap_set_limit()`.
   *
   * @param limit `Infinity` removes the limit
   * @throws RadosError with ERANGE if the image already exceeds the limit; with EROFS if called on a snapshot handle
   */
  async setSnapshotLimit(limit: number, options: OpOptions = {}): Promise<void> {
    if (typeof limit !== 'number') throw invalidValue(`image.setSnapshotLimit(): expected the limit as a number`)
    if (limit !== Infinity && !(Number.isSafeInteger(limit) && limit >= 0)) {
      throw outOfRange(`image.setSnapshotLimit(): expected a whole number of at least 0, or Infinity`)
    }
    options = readOptions(options, opKinds, 'image.setSnapshotLimit')
    await modifyHead(this, 'setSnapshotLimit', options, state => snapshots.setSnapshotLimit(state, limit, options))
  }

  /**
   * Returns the parent, including its pool, image and snapshot names, or undefined if the image is not a clone.
   * Implements `rbd_get_parent()`.
   */
  async getParent(options: OpOptions = {}): Promise<ParentImage | undefined> {
    options = readOptions(options, opKinds, 'image.getParent')
    const { parent } = this
    return handleOf(this).call('getParent', async state => {
      options.signal?.throwIfAborted()
      if (parent === undefined) return undefined
      const { name } = findSnapshot(await openParent(state, options), parent.snapshotId)
      return { ...(await linkedImage(state.rados, parent, options)), snapshot: name }
    })
  }

  /**
   * Returns the clones of this snapshot, or of all snapshots of this image, sorted by pool, namespace and name. Implements
   * `rbd_list_children3()` and `rbd_list_descendants()`.
   */
  async listChildren(options: ListChildrenOptions = {}): Promise<readonly LinkedImage[]> {
    options = readOptions(options, childrenKinds, 'image.listChildren')
    return handleOf(this).call('listChildren', async state => {
      const { rados, pool, header, view } = await handleOf(this).current(state, options)
      const selected = header.snapshots.filter(({ id }) => view.id === cls.HEAD || id === view.id)
      return childrenOf({ rados, pool, id: header.id }, selected, options)
    })
  }
}

/** Runs an `Image` method that modifies the image's snapshots. Fails with EROFS if called on a snapshot handle. */
const modifyHead = <T>(
  image: ImageSnapshots,
  operation: string,
  options: OpOptions,
  modify: (state: OpenImage) => Promise<T>
): Promise<T> =>
  handleOf(image).modify(operation, options, state => {
    assertHead(state)
    return modify(state)
  })
