import { periodOf } from '@cephwire/rados/layout'
import { handleOf } from '../image-base.js'
import type { Image } from '../image.js'
import type { BlockDevice, ExtentLister } from './device.js'

/**
 * Wraps an image or a snapshot as a block device for the NBD server. For each earlier snapshot, the device offers a
 * dirty bitmap of the changes since that snapshot.
 */
export function deviceOf(image: Image): BlockDevice {
  const { header, view } = handleOf(image).state
  /**
   * Returns a function that lists the extents changed since a snapshot. The snapshot is identified by ID, because its
   * name may be reused while an NBD client is connected.
   */
  const changesSince =
    (from: bigint): ExtentLister =>
    (range, signal) =>
      image.diff({ ...range, from, signal })
  return {
    get size() {
      return image.size
    },
    extentGranularity: periodOf(header.layout),
    async read(into, offset, signal) {
      const { length } = await image.read({ offset, into, signal })
      if (length < into.length) throw new Error(`The image has shrunk during a read (${image.spec})`)
    },
    write: (data, offset) => image.write(data, { offset }),
    discard: range => image.discard(range),
    writeZeroes: range => image.writeZeroes(range),
    flush: () => image.flush(),
    listAllocated: (range, signal) => image.listExtents({ ...range, signal }),
    dirtyBitmaps: () =>
      new Map(image.snapshots.filter(({ id }) => id < view.id).map(({ id, name }) => [name, changesSince(id)]))
  }
}
