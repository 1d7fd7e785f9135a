/*
  Methods of Image: snapshots, parents and children
*/
import { checkOptions } from '@cephwire/internal'
import * as cls from './cls-rbd.js'
import { opKinds } from './header.js'
import { handleOf, toSnapshot } from './image-base.js'
import { findSnapshot, openParent } from './image-ctx.js'
import { ImageIo } from './image-io.js'
import { childrenOf, linkedImage } from './linked-images.js'
import { createSnapshot, protectSnapshot, snapshotKinds } from './operations.js'
import { checkName, checkSnapshotRef } from './spec.js'
import type { OpOptions, SnapshotRef } from '@cephwire/rados'
import type { ParentImage, Snapshot } from './image-types.js'
import type { LinkedImage } from './linked-images.js'
import type { CreateSnapshotOptions } from './operations.js'

/** Methods of an `Image`: snapshots, parents and children. */
export abstract class ImageSnapshots extends ImageIo {
  /** Refreshes the handle, and returns the user snapshots, oldest first. Implements `rbd_snap_list()`. */
  async listSnapshots(options: OpOptions = {}): Promise<readonly Snapshot[]> {
    checkOptions(options, opKinds, 'image.listSnapshots')
    return handleOf(this).call('listSnapshots', state =>
      handleOf(this)
        .refresh(state, options)
        .then(() => this.snapshots)
    )
  }

  /**
   * Creates a snapshot, after running the quiesce hooks of clients that have the image open. Implements `rbd_snap_create2()`.
   *
   * @returns the new snapshot, as `listSnapshots()` describes it
   * @throws RadosError with EEXIST; with the errno of a failed hook; with ETIMEDOUT if a client does not quiesce; with EROFS,
   * EBUSY or ENOTSUP as `resize()`
   */
  async createSnapshot(name: string, options: CreateSnapshotOptions = {}): Promise<Snapshot> {
    checkName(name, 'image.createSnapshot')
    checkOptions(options, snapshotKinds, 'image.createSnapshot')
    return handleOf(this).modify('createSnapshot', options, state =>
      createSnapshot(state, name, options).then(toSnapshot)
    )
  }

  /**
   * Protects a snapshot from removal. Implements `rbd_snap_protect()`.
   *
   * @throws RadosError with ENOENT; with EBUSY if it is protected already; with ENOSYS without the feature layering; with EBUSY
   * or ENOTSUP as `resize()`
   */
  async protectSnapshot(snapshot: SnapshotRef, options: OpOptions = {}): Promise<void> {
    checkSnapshotRef(snapshot, 'image.protectSnapshot')
    checkOptions(options, opKinds, 'image.protectSnapshot')
    await handleOf(this).modify('protectSnapshot', options, state => protectSnapshot(state, snapshot, options))
  }

  /**
   * Returns the parent of a clone with its names resolved, or undefined for other images. Implements
   * `rbd_get_parent()`.
   */
  async getParent(options: OpOptions = {}): Promise<ParentImage | undefined> {
    checkOptions(options, opKinds, 'image.getParent')
    const { parent } = this
    return handleOf(this).call('getParent', async state => {
      options.signal?.throwIfAborted()
      if (parent === undefined) return undefined
      const { name } = findSnapshot(await openParent(state, options), parent.snapshotId)
      return { ...(await linkedImage(state.rados, parent, options)), snapshot: name }
    })
  }

  /** Returns the clones of this snapshot, or of all snapshots of this image. Implements `rbd_list_children3()`. */
  async listChildren(options: OpOptions = {}): Promise<readonly LinkedImage[]> {
    checkOptions(options, opKinds, 'image.listChildren')
    return handleOf(this).call('listChildren', ({ rados, pool, header, view }) => {
      options.signal?.throwIfAborted()
      const snapshots = header.snapshots.filter(({ id }) => view.id === cls.HEAD || id === view.id)
      return childrenOf(rados, { pool, namespace: pool.namespace, id: header.id }, snapshots, options)
    })
  }
}
