import { cloneImage } from './clone.js'
import { checkCreateOptions } from './create.js'
import { handleOf } from './image-base.js'
import { atSnapshot, openImageCtx } from './image-ctx.js'
import { ImageTransfer } from './image-transfer.js'
import { checkSnapshotRef, parseNewImageSpec } from './spec.js'
import type { SnapshotRef } from '@cephwire/rados'
import type { CreateOptions } from './create.js'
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
   * Creates a clone of this snapshot, such as `'vms/copy'`, and opens it. Implements `rbd_clone3()` with clone format 2.
   *
   * @param options features, object size and striping default to the parent's
   * @throws RadosError as `Rbd#create()`; with EINVAL if this handle is not a snapshot; with ENOSYS without the feature layering
   */
  async clone(child: NewImageSpec, options: CreateOptions = {}): Promise<Image> {
    const ref = parseNewImageSpec(handleOf(this).client, child, 'image.clone')
    checkCreateOptions(options, 'image.clone')
    const { signal, timeout } = options
    return handleOf(this).call('clone', async state => {
      const location = await cloneImage(state, ref, options)
      return new Image(handleOf(this).client, await openImageCtx(state.rados, location, { signal, timeout }))
    })
  }
}
