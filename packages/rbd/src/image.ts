import { atSnapshot, openImageCtx } from './core/image-ctx.js'
import { checkSnapshotRef, parseNewImageSpec } from './core/spec.js'
import { handleOf } from './image-base.js'
import { ImageTransfer } from './image-transfer.js'
import { cloneImage, readCloneOptions } from './operations/clone.js'
import { copyImage, deepCopyImage, deepCopyKinds } from './transfer/copy.js'
import { copyKinds, readCopyOptions } from './transfer/import.js'
import type { SnapshotRef } from '@cephwire/rados'
import type { NewImageSpec } from './core/spec.js'
import type { CloneOptions } from './operations/clone.js'
import type { DeepCopyOptions } from './transfer/copy.js'
import type { CopyOptions } from './transfer/import.js'

/**
 * A handle to an image or one of its snapshots: `rbd_image_t`. Its properties reflect the most recently read header,
 * including changes made through this handle. Call `refresh()` to pick up changes made by other clients. Diffs,
 * exports, read streams and copies check the header when they start, and refresh the handle if necessary.
 *
 * A handle opened with `writable` or `watch` refreshes automatically and must be closed. Other handles hold no watch or
 * lock between method calls and do not need to be closed.
 *
 * Methods that read data reject with ENOENT if the image or the snapshot has been removed.
 */
export class Image extends ImageTransfer {
  /**
   * Returns a read-only handle to a snapshot, without I/O. Counterpart of `rbd_snap_set()`.
   *
   * @throws RadosError with ENOENT if the snapshot is not in the cached header
   */
  at(snapshot: SnapshotRef): Image {
    checkSnapshotRef(snapshot, 'image.at')
    return new Image(handleOf(this).client, atSnapshot(handleOf(this).state, snapshot))
  }

  /**
   * Clones this snapshot to a new image, such as `'vms/copy'`, and opens the clone. Implements `rbd_clone3()`.
   *
   * @param options features, object size and striping default to the parent's
   * @throws the same errors as `Rbd#create()`; RadosError with EINVAL if not called on a snapshot handle, or for a
   *   format 1 clone of an unprotected snapshot; with EXDEV for a format 1 clone in another namespace; with ENOSYS if
   *   layering is not enabled
   */
  async clone(child: NewImageSpec, options: CloneOptions = {}): Promise<Image> {
    const ref = parseNewImageSpec(handleOf(this).client, child, 'image.clone')
    options = readCloneOptions(options, 'image.clone')
    const { signal, timeout } = options
    return handleOf(this).call('clone', async state => {
      const location = await cloneImage(state, ref, options)
      return new Image(handleOf(this).client, await openImageCtx(state.rados, location, { signal, timeout }))
    })
  }

  /**
   * Copies the data and metadata of this snapshot or HEAD to a new image, and opens the copy. The copy has no snapshots
   * and no parent. On failure, the partial copy is removed. Implements `rbd_copy4()`.
   *
   * @param options features, object size and striping default to those of this image
   * @throws the same errors as `Rbd#create()`
   */
  async copy(destination: NewImageSpec, options: CopyOptions = {}): Promise<Image> {
    const { client } = handleOf(this)
    const ref = parseNewImageSpec(client, destination, 'image.copy')
    options = readCopyOptions(options, copyKinds, 'image.copy')
    return handleOf(this).call('copy', async state => {
      const source = await handleOf(this).current(state, options)
      return new Image(client, await copyImage(source, ref, options))
    })
  }

  /**
   * Copies the image like `copy()`, but includes its user snapshots and their protection status. If called on a
   * snapshot, newer snapshots are omitted. Copying a clone produces a clone of the same parent unless `flatten` is set
   * or the parent snapshot has been removed. Implements `rbd_deep_copy()`.
   *
   * @throws the same errors as `Rbd#create()` and `Image#clone()`
   */
  async deepCopy(destination: NewImageSpec, options: DeepCopyOptions = {}): Promise<Image> {
    const { client } = handleOf(this)
    const ref = parseNewImageSpec(client, destination, 'image.deepCopy')
    options = readCopyOptions(options, deepCopyKinds, 'image.deepCopy')
    return handleOf(this).call('deepCopy', async state => {
      const source = await handleOf(this).current(state, options, { rereads: true })
      return new Image(client, await deepCopyImage(source, ref, options))
    })
  }
}
