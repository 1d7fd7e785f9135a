/*
  Properties and lifecycle of Image. Its methods are grouped by subject in a chain of base classes:

    ImageBase → ImageIo → ImageSnapshots → ImageAdmin → ImageTransfer → Image
*/
import { readOptions } from '@cephwire/internal'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls/rbd.js'
import { opKinds } from './core/header.js'
import { ImageHandle } from './image-handle.js'
import type { OpOptions, Rados } from '@cephwire/rados'
import type { Feature, SnapshotState } from './core/header.js'
import type { ImageCtx } from './core/image-ctx.js'
import type { ParentSpec, Snapshot } from './core/image-types.js'
import type { Watching } from './image-handle.js'

/** The properties of an `Image`, as `toJSON()` returns them. */
export type ImageProperties = Pick<
  ImageBase,
  | 'spec'
  | 'name'
  | 'id'
  | 'size'
  | 'objectSize'
  | 'objectCount'
  | 'objectPrefix'
  | 'stripe'
  | 'features'
  | 'dataPoolId'
  | 'parent'
  | 'snapshots'
>

/** Returns the internal state of an Image. */
export let handleOf: (image: ImageBase) => ImageHandle

/** Base class of `Image` with its properties and the methods that refresh and close it. */
export abstract class ImageBase implements AsyncDisposable {
  readonly #handle: ImageHandle

  static {
    handleOf = image => image.#handle
    // console.log() does not show getters.
    Object.defineProperty(this.prototype, Symbol.for('nodejs.util.inspect.custom'), {
      value(this: ImageBase) {
        return this.toJSON()
      }
    })
  }

  /** @internal use Rbd#open() */
  constructor(client: Rados, state: ImageCtx, watching?: Watching) {
    this.#handle = new ImageHandle(client, state, watching)
  }

  /** Whether the image was opened with the `writable` option and therefore accepts writes. */
  get writable(): boolean {
    return this.#handle.isWritable
  }

  get name(): string {
    return this.#handle.state.name
  }

  get id(): string {
    return this.#handle.state.header.id
  }

  /** Image spec in the notation of `rbd`: `pool/[namespace/]image[@snapshot]`. */
  get spec(): string {
    return this.#handle.state.spec
  }

  /** Size of the image, or of the selected snapshot, in bytes. */
  get size(): number {
    return this.#handle.state.view.size
  }

  /** Size of each data object in bytes. */
  get objectSize(): number {
    return this.#handle.state.header.layout.objectSize
  }

  /** Number of data objects if the image is fully allocated. */
  get objectCount(): number {
    return countObjects(this.#handle.state.header.layout, this.size)
  }

  /** Prefix of the names of the data objects: `block_name_prefix`. */
  get objectPrefix(): string {
    return this.#handle.state.header.prefix
  }

  /** Stripe unit in bytes, and stripe count. */
  get stripe(): { readonly unit: number; readonly count: number } {
    const { stripeUnit: unit, stripeCount: count } = this.#handle.state.header.layout
    return { unit, count }
  }

  get features(): ReadonlySet<Feature> {
    return this.#handle.state.header.features
  }

  /** ID of the separate data pool; undefined if the image has none. */
  get dataPoolId(): bigint | undefined {
    const { dataPool } = this.#handle.state.header
    return dataPool < 0n ? undefined : dataPool
  }

  /**
   * Pool, image and snapshot IDs of the parent; undefined if the image is not a clone. `getParent()` resolves the
   * names.
   */
  get parent(): ParentSpec | undefined {
    const { header, view } = this.#handle.state
    if (header.parent === undefined || view.overlap === 0) return undefined
    const { pool, namespace, image, snapshot } = header.parent
    return { poolId: pool, namespace, id: image, snapshotId: snapshot, overlap: view.overlap }
  }

  /** User snapshots as of the last refresh, oldest first. */
  get snapshots(): readonly Snapshot[] {
    return this.#handle.state.header.snapshots.filter(({ kind }) => kind === cls.SnapshotKind.User).map(toSnapshot)
  }

  /** Returns the properties as a plain object, for `stringifyJson()`. */
  toJSON(): ImageProperties {
    const { spec, name, id, size, objectSize, objectCount, objectPrefix, stripe, features } = this
    const { dataPoolId, parent, snapshots } = this
    return {
      spec,
      name,
      id,
      size,
      objectSize,
      objectCount,
      objectPrefix,
      stripe,
      features,
      dataPoolId,
      parent,
      snapshots
    }
  }

  /**
   * Reads the image header again, and updates the properties of this handle.
   *
   * @throws RadosError with ENOENT if the image or the snapshot has been removed
   */
  async refresh(options: OpOptions = {}): Promise<void> {
    options = readOptions(options, opKinds, 'image.refresh')
    await this.#handle.call('refresh', state => this.#handle.refresh(state, options))
  }

  /**
   * Closes an image that was opened with `writable` or `watch`. Rejects new method calls with EBADF, waits for pending
   * calls and writes, releases the exclusive lock, and unregisters the watch. Does nothing if the image was opened with
   * neither option. Idempotent. Implements `rbd_close()`.
   *
   * @param options the handle is destroyed if `signal` is aborted or `timeout` expires (default: no timeout)
   * @throws RadosError if the lock could not be released; RadosTimeoutError; the signal's reason
   */
  async close(options: OpOptions = {}): Promise<void> {
    options = readOptions(options, opKinds, 'image.close')
    await this.#handle.close(options)
  }

  /**
   * Immediately closes an image that was opened with `writable` or `watch`. Pending method calls reject with ECANCELED.
   * The exclusive lock is not released until all writes already sent have completed. If that takes more than a second,
   * any client that needs the lock will blocklist this client. Does nothing if the image was opened with neither
   * option. Idempotent.
   */
  destroy(): Promise<void> {
    return this.#handle.destroy()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** Converts a snapshot record of the image header to the public Snapshot. */
export const toSnapshot = ({ id, name, size, time, protected: isProtected }: SnapshotState): Snapshot => ({
  id,
  name,
  size,
  time,
  protected: isProtected
})
