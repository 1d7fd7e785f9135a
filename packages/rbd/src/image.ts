import { checkCloneOptions, cloneImage } from './clone.js'
import { copyImage, deepCopyImage, deepCopyKinds } from './copy.js'
import { handleOf } from './image-base.js'
import { atSnapshot, openImageCtx } from './image-ctx.js'
import { ImageTransfer } from './image-transfer.js'
import { checkCopyOptions, copyKinds } from './import.js'
import { checkSnapshotRef, parseNewImageSpec } from './spec.js'
import type { SnapshotRef } from '@cephwire/rados'
import type { CloneOptions } from './clone.js'
import type { DeepCopyOptions } from './copy.js'
import type { CopyOptions } from './import.js'
import type { NewImageSpec } from './spec.js'

/**
 * A handle to an image or to one of its snapshots: `rbd_image_t`. The properties reflect the header as last read. They
 * include changes made through this handle; `refresh()` picks up the changes of other clients.
 *
 * A handle that was opened with `writable` or `watch` follows the header by itself, and must be closed. Any other handle
 * holds no watch or lock between its calls, and need not be closed.
 *
 * Methods that read data reject with ENOENT if the image or the snapshot has been removed.
 */
export class Image extends ImageTransfer {
  /**
   * Returns a read-only handle to a snapshot, without I/O. Counterpart of `rbd_snap_set()`.
   *
   * @throws RadosError with ENOENT if the header as last read has no such snapshot
   */
  at(snapshot: SnapshotRef): Image {
    checkSnapshotRef(snapshot, 'image.at')
    return new Image(handleOf(this).client, atSnapshot(handleOf(this).state, snapshot))
  }

  /**
   * Creates a clone of this snapshot, such as `'vms/copy'`, and opens it. Implements `rbd_clone3()`.
   *
   * @param options features, object size and striping default to the parent's
   * @throws RadosError as `Rbd#create()`; with EINVAL if this handle is not a snapshot, or if a format 1 clone's snapshot
   * is not protected; with EXDEV for a format 1 clone in another namespace; with ENOSYS without the feature layering
   */
  async clone(child: NewImageSpec, options: CloneOptions = {}): Promise<Image> {
    const ref = parseNewImageSpec(handleOf(this).client, child, 'image.clone')
    checkCloneOptions(options, 'image.clone')
    const { signal, timeout } = options
    return handleOf(this).call('clone', async state => {
      const location = await cloneImage(state, ref, options)
      return new Image(handleOf(this).client, await openImageCtx(state.rados, location, { signal, timeout }))
    })
  }

  /**
   * Copies the content and the metadata of this snapshot or HEAD to a new image, and opens it. The copy has no snapshots
   * and no parent. A failed copy is removed. Implements `rbd_copy4()`.
   *
   * @param options features, object size and striping default to those of this image
   * @throws RadosError as `Rbd#create()`
   */
  async copy(destination: NewImageSpec, options: CopyOptions = {}): Promise<Image> {
    const { client } = handleOf(this)
    const ref = parseNewImageSpec(client, destination, 'image.copy')
    checkCopyOptions(options, copyKinds, 'image.copy')
    return handleOf(this).call('copy', async state => new Image(client, await copyImage(state, ref, options)))
  }

  /**
   * Copies the image like `copy()`, with its user snapshots and their protection. For a snapshot, later snapshots are
   * left out. The copy of a clone is a clone of the same parent, unless `flatten` is set. Implements `rbd_deep_copy()`.
   *
   * @throws RadosError as `Rbd#create()` and `Image#clone()`
   */
  async deepCopy(destination: NewImageSpec, options: DeepCopyOptions = {}): Promise<Image> {
    const { client } = handleOf(this)
    const ref = parseNewImageSpec(client, destination, 'image.deepCopy')
    checkCopyOptions(options, deepCopyKinds, 'image.deepCopy')
    return handleOf(this).call('deepCopy', async state => new Image(client, await deepCopyImage(state, ref, options)))
  }
}
