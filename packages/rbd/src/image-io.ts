/*
  Methods of Image: reads, writes and operations on all data objects
*/
import { fromBytes, invalidValue, outOfRange, readEncodingOptions, readOptions, toBuffer } from '@cephwire/internal'
import { toBytes } from '@cephwire/codec'
import { bulkKinds, readBulkOptions } from './core/bulk.js'
import { headerOid, opKinds } from './core/header.js'
import { imageAt } from './core/image-ctx.js'
import { readKinds, readStreamKinds } from './core/image-types.js'
import { checkSize, checkSnapshotRef } from './core/spec.js'
import { waitFor } from './core/wait.js'
import { handleOf, ImageBase } from './image-base.js'
import { ImageReader, readTarget } from './io/image-reader.js'
import { rangeKinds, writableOf, writeImage, writeKinds, writeStreamKinds, zeroImage } from './lock/image-writer.js'
import { flatten } from './operations/flatten.js'
import { resize, resizeKinds } from './operations/resize.js'
import { rollback } from './operations/rollback.js'
import { sparsify, sparsifyKinds } from './operations/sparsify.js'
import { streamContent } from './transfer/export.js'
import type { Readable, Writable } from 'node:stream'
import type { BytesLike, Decoded, Encoding, EncodingName, OpOptions, SnapshotRef } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { BulkOptions } from './core/bulk.js'
import type { ImageAt } from './core/header.js'
import type { ReadOptions, ReadStreamOptions } from './core/image-types.js'
import type { RangeOptions, WriteOptions, WriteStreamOptions } from './lock/image-writer.js'
import type { ResizeOptions } from './operations/resize.js'
import type { SparsifyOptions } from './operations/sparsify.js'

/** Base class of `Image` with the methods that read, write, resize, flatten, sparsify and roll back image data. */
export abstract class ImageIo extends ImageBase {
  /**
   * Reads a range of the image, including data that a clone inherits from its parents. Unallocated ranges read as
   * zeros. Returns fewer than `length` bytes if the range extends past the end of the image. Implements `rbd_read()`.
   */
  async read<E extends Encoding = undefined>(options: ReadOptions<E> | EncodingName<E> = {}): Promise<Decoded<E>> {
    const checked = readEncodingOptions<ReadOptions<E>>(options, readKinds, 'image.read')
    const { offset = 0, encoding, signal, timeout } = checked
    const target = readTarget(checked, Math.max(0, this.size - offset))
    const read = async (image: ImageAt, options: OpOptions): Promise<Decoded<E>> => {
      await new ImageReader(image, options).read(offset, target)
      return fromBytes(target, encoding) as Decoded<E>
    }
    return handleOf(this).read({ signal, timeout }, read, { offset, length: target.length })
  }

  /** Returns a stream of the bytes from `start` to `end`, inclusive, as `fs.createReadStream()` does. */
  createReadStream(options: ReadStreamOptions | BufferEncoding = {}): Readable {
    const checked = readEncodingOptions<ReadStreamOptions>(options, readStreamKinds, 'image.createReadStream')
    const { start = 0, end = Infinity, encoding, ...streamOptions } = checked
    if (typeof end !== 'number') throw invalidValue(`image.createReadStream(): option end: expected a number`)
    if (!(Number.isSafeInteger(end) || end === Infinity) || end < start) {
      throw outOfRange(`image.createReadStream(): option end: expected a whole number of at least start (${start})`)
    }
    const rangeIn = (size: number): Extent => ({ offset: start, length: Math.max(0, Math.min(end + 1, size) - start) })
    const stream = handleOf(this).stream(
      'createReadStream',
      streamOptions,
      (state, op) => streamContent(imageAt(state), op, rangeIn(state.view.size), checked.highWaterMark),
      rangeIn(this.size)
    )
    return encoding ? stream.setEncoding(encoding) : stream
  }

  /**
   * Writes data to the image, and resolves once the OSDs have committed it. Any number of writes may be in flight. The
   * first write acquires the exclusive lock. Implements `rbd_write()`.
   *
   * @param data must not be modified until the write has completed. After an abort or a timeout, await `flush()` before
   *   reusing it
   * @param options `signal` and `timeout` (default: no limit) only cancel the wait; a write that has already been sent
   *   still executes
   * @throws RadosError with EROFS if the image was not opened for writing or the lock owner refuses to release the
   *   lock; with EBUSY if the owner does not release it within 60 s; with EINVAL if the range extends past the end of
   *   the image
   * @throws BlocklistedError or LockLostError if another client has broken the lock, after which all further I/O fails
   */
  async write(data: BytesLike, options: WriteOptions = {}): Promise<void> {
    options = readOptions(options, writeKinds, 'image.write')
    const bytes = toBuffer(toBytes(data))
    const { offset = 0 } = options
    const range = { offset, length: bytes.length }
    await handleOf(this).write('write', image => writeImage(image, [{ offset, data: bytes }], options), range)
  }

  /**
   * Deallocates a range of the image, which then reads as zeros. Implements `rbd_discard()`, but with byte granularity,
   * whereas librbd may leave data at the edges of the range.
   *
   * @throws the same errors as {@link Image.write}
   */
  async discard(options: RangeOptions): Promise<void> {
    const range = rangeOf(options, 'image.discard')
    await handleOf(this).write('discard', image => zeroImage(image, range, options), range)
  }

  /**
   * Zeroes a range of the image without allocating space. Implements `rbd_write_zeroes()`.
   *
   * @throws the same errors as {@link Image.write}
   */
  async writeZeroes(options: RangeOptions): Promise<void> {
    const range = rangeOf(options, 'image.writeZeroes')
    await handleOf(this).write('writeZeroes', image => zeroImage(image, range, options), range)
  }

  /**
   * Waits for all in-flight writes, including those that timed out or were aborted. There is no write-back cache, so a
   * completed write is durable without a flush. A write that was not yet sent when it timed out or was aborted is
   * dropped, so repeat such a write after the flush. Implements `rbd_flush()`.
   *
   * @throws the first error from the in-flight writes
   */
  async flush(options: OpOptions = {}): Promise<void> {
    options = readOptions(options, opKinds, 'image.flush')
    await handleOf(this).call('flush', async ({ owner, pool }) => {
      options.signal?.throwIfAborted()
      if (owner !== undefined) await waitFor(owner.flush(), options, { pool: pool.name, oid: headerOid(this.id) })
    })
  }

  /**
   * Returns a stream that writes to the image at offset `start`, like `fs.createWriteStream()`. The stream coalesces
   * chunks into writes of up to 4 MiB and keeps up to 10 writes in flight. All data is durable by the time it emits
   * `finish`. It does not grow the image, and it fails with the same errors as {@link Image.write}.
   */
  createWriteStream(options: WriteStreamOptions = {}): Writable {
    options = readOptions(options, writeStreamKinds, 'image.createWriteStream')
    const { start = 0, signal, timeout, highWaterMark } = options
    const write = (data: Uint8Array, offset: number): Promise<void> =>
      handleOf(this).write(
        'createWriteStream',
        image => writeImage(image, [{ offset, data: toBuffer(data) }], { signal, timeout }),
        {
          offset,
          length: data.length
        }
      )
    return writableOf(write, start, { signal, highWaterMark })
  }

  /**
   * Resizes the image and notifies its watchers. If another client owns the exclusive lock, the request is forwarded to
   * that client. Implements `rbd_resize2()`.
   *
   * @param size new size in bytes
   * @throws RadosError with EINVAL when shrinking without `allowShrink`; with EROFS on a snapshot, or if the lock owner
   *   neither performs the resize nor releases the lock; with EBUSY if the lock is not released within `timeout`
   *   (default: 60 s); with ENOTSUP for an image that only librbd can modify
   */
  async resize(size: number, options: ResizeOptions = {}): Promise<void> {
    checkSize(size, 'image.resize')
    options = readBulkOptions(options, resizeKinds, 'image.resize')
    await handleOf(this).modify('resize', options, state => resize(state, size, options))
  }

  /**
   * Copies up all data that a clone inherits from its parent, then detaches the clone from the parent. Without the
   * `deep-flatten` feature, the clone's existing snapshots still depend on the parent. Implements `rbd_flatten()`.
   *
   * @throws RadosError with EINVAL if the image has no parent; with EROFS, EBUSY or ENOTSUP as for `resize()`
   */
  async flatten(options: BulkOptions = {}): Promise<void> {
    options = readBulkOptions(options, bulkKinds, 'image.flatten')
    await handleOf(this).modify('flatten', options, state => flatten(state, options))
  }

  /**
   * Deallocates all-zero blocks in the image. In an erasure-coded pool, only the trailing zeros of each object are
   * deallocated. Implements `rbd_sparsify()`.
   *
   * @throws RadosError with EINVAL for an invalid `sparseSize`; with EROFS, EBUSY or ENOTSUP as for `resize()`
   */
  async sparsify(options: SparsifyOptions = {}): Promise<void> {
    options = readBulkOptions(options, sparsifyKinds, 'image.sparsify')
    await handleOf(this).modify('sparsify', options, state => sparsify(state, options))
  }

  /**
   * Rolls back the image's size and data to a snapshot. Newer snapshots are kept. An interrupted rollback leaves a mix
   * of old and new data; run it again to finish. Implements `rbd_snap_rollback()`.
   *
   * @throws RadosError with ENOENT; with EROFS if called on a snapshot, or if another live client owns the exclusive
   *   lock; with ENOTSUP as for `resize()`
   */
  async rollback(snapshot: SnapshotRef, options: BulkOptions = {}): Promise<void> {
    checkSnapshotRef(snapshot, 'image.rollback')
    options = readBulkOptions(options, bulkKinds, 'image.rollback')
    await handleOf(this).modify('rollback', options, state => rollback(state, snapshot, options))
  }
}

/** Validates the options of `discard()` or `writeZeroes()`, and returns the range that they specify. */
function rangeOf(options: RangeOptions, method: string): Extent {
  options = readOptions(options, rangeKinds, method)
  const { offset = 0, length } = (options as Partial<RangeOptions> | undefined) ?? {}
  if (length === undefined) throw invalidValue(`${method}(): option length is required`)
  return { offset, length }
}
