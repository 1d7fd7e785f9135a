import { checkOptions, fromBytes } from '@cephwire/internal'
import { countObjects } from '@cephwire/rados/layout'
import { runCall, runIteration } from './call.js'
import { cloneImage } from './clone.js'
import * as cls from './cls-rbd.js'
import { ImageReader, readTarget } from './image-reader.js'
import { checkCreateOptions } from './create.js'
import { checkDiffOptions, diffKinds, diffSince } from './diff-iterate.js'
import { checkExportOptions, exportContent, exportDiff, exportDiffKinds, exportImage, exportKinds } from './export.js'
import { headerOid, opKinds, readMetadata } from './header.js'
import {
  atSnapshot,
  bindImageCtx,
  findSnapshot,
  imageAt,
  openParent,
  openImageCtx,
  refreshImageCtx
} from './image-ctx.js'
import { checkEncodingOptions, encodingKinds, readKinds, readStreamKinds, streamKinds } from './image-types.js'
import { infoOf } from './info.js'
import { childrenOf, linkedImage } from './linked-images.js'
import { createSnapshot, protectSnapshot, resize, snapshotKinds } from './operations.js'
import { destinationKinds, parseDestination, streamOf, writeTo } from './output.js'
import { checkName, checkSize, checkSnapshotRef, invalidArgument, outOfRange, parseNewImageSpec } from './spec.js'
import type { Readable } from 'node:stream'
import type { Decoded, Encoding, EncodingName, ListedWatcher, OpOptions, Rados, SnapshotRef } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { RbdOpTrace } from './call.js'
import type { CreateOptions } from './create.js'
import type { DiffExtent, DiffOptions } from './diff-iterate.js'
import type { ExportDiffOptions, ExportOptions } from './export.js'
import type { Feature, SnapshotState } from './header.js'
import type { ImageCtx } from './image-ctx.js'
import type {
  ListMetadataOptions,
  ParentImage,
  ParentSpec,
  ReadOptions,
  ReadStreamOptions,
  Snapshot,
  StreamOptions
} from './image-types.js'
import type { ImageInfo } from './info.js'
import type { LinkedImage } from './linked-images.js'
import type { CreateSnapshotOptions } from './operations.js'
import type { Destination, DestinationOptions, Exported } from './output.js'
import type { NewImageSpec } from './spec.js'

/** The properties of an `Image`, as `toJSON()` returns them. */
export type ImageProperties = Pick<
  Image,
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

/**
 * A handle to an image or to one of its snapshots: `rbd_image_t`. The properties reflect the header as last read. They
 * include changes made through this handle; `refresh()` picks up the changes of other clients. A handle holds no watch
 * or lock, and need not be closed.
 *
 * Methods that read data reject with ENOENT if the image or the snapshot has been removed.
 */
export class Image {
  readonly #client: Rados
  #state: ImageCtx
  #refreshesStarted = 0
  /** Sequence number of the refresh that produced the current state. */
  #refreshApplied = 0

  static {
    // console.log() does not show getters.
    Object.defineProperty(this.prototype, Symbol.for('nodejs.util.inspect.custom'), {
      value(this: Image) {
        return this.toJSON()
      }
    })
  }

  /** @internal use Rbd#open() */
  constructor(client: Rados, state: ImageCtx) {
    this.#client = client
    this.#state = state
  }

  get name(): string {
    return this.#state.name
  }

  get id(): string {
    return this.#state.header.id
  }

  /** Image spec in the notation of `rbd`: `pool/[namespace/]image[@snapshot]`. */
  get spec(): string {
    return this.#state.spec
  }

  /** Size of the image, or of the selected snapshot, in bytes. */
  get size(): number {
    return this.#state.view.size
  }

  /** Size of each data object in bytes. */
  get objectSize(): number {
    return this.#state.header.layout.objectSize
  }

  /** Number of data objects if the image is fully allocated. */
  get objectCount(): number {
    return countObjects(this.#state.header.layout, this.size)
  }

  /** Prefix of the names of the data objects: `block_name_prefix`. */
  get objectPrefix(): string {
    return this.#state.header.prefix
  }

  /** Stripe unit in bytes, and stripe count. */
  get stripe(): { readonly unit: number; readonly count: number } {
    const { stripeUnit: unit, stripeCount: count } = this.#state.header.layout
    return { unit, count }
  }

  get features(): ReadonlySet<Feature> {
    return this.#state.header.features
  }

  /** ID of the separate data pool; undefined if the image has none. */
  get dataPoolId(): bigint | undefined {
    const { dataPool } = this.#state.header
    return dataPool < 0n ? undefined : dataPool
  }

  /** IDs of a clone's parent; undefined for other images. `getParent()` resolves the names. */
  get parent(): ParentSpec | undefined {
    const { header, view } = this.#state
    if (header.parent === undefined || view.overlap === 0) return undefined
    const { pool, namespace, image, snapshot } = header.parent
    return { poolId: pool, namespace, id: image, snapshotId: snapshot, overlap: view.overlap }
  }

  /** User snapshots as of the last refresh, oldest first. */
  get snapshots(): readonly Snapshot[] {
    return this.#state.header.snapshots.filter(({ kind }) => kind === cls.SnapshotKind.User).map(toSnapshot)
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
   * Returns a read-only handle to a snapshot, without I/O. Counterpart of `rbd_snap_set()`.
   *
   * @throws RadosError with ENOENT if the header as last read has no such snapshot
   */
  at(snapshot: SnapshotRef): Image {
    checkSnapshotRef(snapshot, 'image.at')
    return new Image(this.#client, atSnapshot(this.#state, snapshot))
  }

  /**
   * Reads the image header again, and updates the properties of this handle.
   *
   * @throws RadosError with ENOENT if the image or the snapshot has been removed; with ENODEV if the data pool has been deleted
   */
  async refresh(options: OpOptions = {}): Promise<void> {
    checkOptions(options, opKinds, 'image.refresh')
    await this.#call('refresh', state => this.#refresh(state, options))
  }

  /** Refreshes the handle, and returns the user snapshots, oldest first. Implements `rbd_snap_list()`. */
  async listSnapshots(options: OpOptions = {}): Promise<readonly Snapshot[]> {
    checkOptions(options, opKinds, 'image.listSnapshots')
    return this.#call('listSnapshots', state => this.#refresh(state, options).then(() => this.snapshots))
  }

  /** Returns the image metadata by key, as `rbd image-meta list` does. Implements `rbd_metadata_list()`. */
  async listMetadata<E extends Encoding = undefined>(
    options: ListMetadataOptions<E> | EncodingName<E> = {}
  ): Promise<ReadonlyMap<string, Decoded<E>>> {
    const { encoding, ...op } = checkEncodingOptions<ListMetadataOptions<E>>(
      options,
      encodingKinds,
      'image.listMetadata'
    )
    return this.#call('listMetadata', async ({ pool }) => {
      const entries = await readMetadata(pool, this.id, op)
      return new Map(entries.map(([key, value]) => [key, fromBytes(value, encoding) as Decoded<E>]))
    })
  }

  /** Returns the fields of `rbd info` that are not properties: timestamps, flags, group and mirroring. */
  async getInfo(options: OpOptions = {}): Promise<ImageInfo> {
    checkOptions(options, opKinds, 'image.getInfo')
    return this.#call('getInfo', state => infoOf(state, options))
  }

  /**
   * Returns the parent of a clone with its names resolved, or undefined for other images. Implements
   * `rbd_get_parent()`.
   */
  async getParent(options: OpOptions = {}): Promise<ParentImage | undefined> {
    checkOptions(options, opKinds, 'image.getParent')
    const { parent } = this
    return this.#call('getParent', async state => {
      options.signal?.throwIfAborted()
      if (parent === undefined) return undefined
      const { name } = findSnapshot(await openParent(state, options), parent.snapshotId)
      return { ...(await linkedImage(state.rados, parent, options)), snapshot: name }
    })
  }

  /** Returns the clones of this snapshot, or of all snapshots of this image. Implements `rbd_list_children3()`. */
  async listChildren(options: OpOptions = {}): Promise<readonly LinkedImage[]> {
    checkOptions(options, opKinds, 'image.listChildren')
    return this.#call('listChildren', ({ rados, pool, header, view }) => {
      options.signal?.throwIfAborted()
      const snapshots = header.snapshots.filter(({ id }) => view.id === cls.HEAD || id === view.id)
      return childrenOf(rados, { pool, namespace: pool.namespace, id: header.id }, snapshots, options)
    })
  }

  /** Returns the clients that have the image open, as `rbd status` does. Implements `rbd_watchers_list()`. */
  async listWatchers(options: OpOptions = {}): Promise<readonly ListedWatcher[]> {
    checkOptions(options, opKinds, 'image.listWatchers')
    return this.#call('listWatchers', ({ pool }) => pool.listWatchers(headerOid(this.id), options))
  }

  /**
   * Grows the image, and notifies the clients that have it open. Implements `rbd_resize2()` without `allow_shrink`.
   *
   * @param size in bytes
   * @throws RadosError with EINVAL for a smaller size; with EROFS for a snapshot; with EBUSY if another client does not release
   * the exclusive lock; with ENOTSUP for an image that only librbd can modify
   */
  async resize(size: number, options: OpOptions = {}): Promise<void> {
    checkSize(size, 'image.resize')
    checkOptions(options, opKinds, 'image.resize')
    await this.#modify('resize', options, state => resize(state, size, options))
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
    return this.#modify('createSnapshot', options, state => createSnapshot(state, name, options).then(toSnapshot))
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
    await this.#modify('protectSnapshot', options, state => protectSnapshot(state, snapshot, options))
  }

  /**
   * Creates a clone of this snapshot, such as `'vms/copy'`, and opens it. Implements `rbd_clone3()` with clone format 2.
   *
   * @param options features, object size and striping default to the parent's
   * @throws RadosError as `Rbd#create()`; with EINVAL if this handle is not a snapshot; with ENOSYS without the feature layering
   */
  async clone(child: NewImageSpec, options: CreateOptions = {}): Promise<Image> {
    const ref = parseNewImageSpec(this.#client, child, 'image.clone')
    checkCreateOptions(options, 'image.clone')
    const { signal, timeout } = options
    return this.#call('clone', async state => {
      const location = await cloneImage(state, ref, options)
      return new Image(this.#client, await openImageCtx(state.rados, location, { signal, timeout }))
    })
  }

  /**
   * Reads a range of the image, including data inherited from a clone's parents. Unallocated ranges read as zeros. The
   * result is shorter than `length` if the image ends first. Implements `rbd_read()`.
   */
  async read<E extends Encoding = undefined>(options: ReadOptions<E> | EncodingName<E> = {}): Promise<Decoded<E>> {
    const checked = checkEncodingOptions<ReadOptions<E>>(options, readKinds, 'image.read')
    const { offset = 0, encoding, signal, timeout } = checked
    const target = readTarget(checked, Math.max(0, this.size - offset))
    const read = async (state: ImageCtx): Promise<Decoded<E>> => {
      signal?.throwIfAborted()
      await new ImageReader(imageAt(state), { signal, timeout }).read(offset, target)
      return fromBytes(target, encoding) as Decoded<E>
    }
    return this.#call('read', read, { offset, length: target.length })
  }

  /** Returns a stream of the bytes from `start` to `end`, inclusive, as `fs.createReadStream()` does. */
  createReadStream(options: ReadStreamOptions | BufferEncoding = {}): Readable {
    const checked = checkEncodingOptions<ReadStreamOptions>(options, readStreamKinds, 'image.createReadStream')
    const { start = 0, end = Infinity, encoding, ...streamOptions } = checked
    if (typeof end !== 'number') throw invalidArgument('image.createReadStream', 'option end: expected a number')
    if (!(Number.isSafeInteger(end) || end === Infinity) || end < start) {
      throw outOfRange('image.createReadStream', `option end: expected a whole number of at least start (${start})`)
    }
    const range = { offset: start, length: Math.max(0, Math.min(end + 1, this.size) - start) }
    const stream = this.#stream(
      'createReadStream',
      streamOptions,
      (state, op) => exportContent(imageAt(state), op, range),
      range
    )
    return encoding ? stream.setEncoding(encoding) : stream
  }

  /** Iterates over the allocated extents in ascending order, including those of a clone's parents. All other bytes are zeros. */
  listExtents(options: OpOptions = {}): AsyncGenerator<Extent, void, undefined> {
    checkOptions(options, opKinds, 'image.listExtents')
    return this.#iterate('listExtents', options, async function* (state) {
      for await (const { offset, length, exists } of diffSince(imageAt(state), 0n, options)) {
        if (exists) yield { offset, length }
      }
    })
  }

  /**
   * Iterates over the extents that changed since an earlier snapshot, in ascending order. Implements `rbd_diff_iterate2()`.
   *
   * @throws RadosError with ENOENT if `from` does not exist; with EINVAL if it is newer than this snapshot
   */
  diff(options: DiffOptions = {}): AsyncGenerator<DiffExtent, void, undefined> {
    checkDiffOptions(options, diffKinds, 'image.diff')
    const { from, ...rest } = options
    return this.#iterate('diff', options, state =>
      diffSince(imageAt(state), from === undefined ? 0n : findSnapshot(state, from).id, rest)
    )
  }

  /** Returns a stream of the image in the format of `rbd export`. */
  export(options: ExportOptions & StreamOptions = {}): Readable {
    checkExportOptions(options, { ...exportKinds, ...streamKinds }, 'image.export')
    return this.#stream('export', options, (state, op) => exportImage(imageAt(state), op))
  }

  /**
   * Exports the image to a new sparse file or to a callback, in the format of `rbd export`. The file is written under a
   * temporary name until it is complete and synced; a failed export leaves no file.
   *
   * @param destination a path, a `file:` URL, or a function that receives the chunks
   * @throws errors of the file system, such as EEXIST, and errors of the callback
   */
  async exportTo(destination: Destination, options: ExportOptions & DestinationOptions = {}): Promise<void> {
    const target = parseDestination(destination, 'image.exportTo')
    checkExportOptions(options, { ...exportKinds, ...destinationKinds }, 'image.exportTo')
    const { reuseChunks, ...rest } = options
    await this.#call('exportTo', state =>
      writeTo(target, exportImage(imageAt(state), rest), { signal: rest.signal, reuseChunks })
    )
  }

  /** Returns a stream of the changes since a snapshot, in the format of `rbd export-diff` and `rbd import-diff`. */
  exportDiff(options: ExportDiffOptions & StreamOptions = {}): Readable {
    checkDiffOptions(options, { ...exportDiffKinds, ...streamKinds }, 'image.exportDiff')
    return this.#stream('exportDiff', options, diffOf)
  }

  /**
   * Exports the changes since a snapshot to a new file or to a callback, in the format of `rbd export-diff`. See {@link
   * Image.exportTo}.
   */
  async exportDiffTo(destination: Destination, options: ExportDiffOptions & DestinationOptions = {}): Promise<void> {
    const target = parseDestination(destination, 'image.exportDiffTo')
    checkDiffOptions(options, { ...exportDiffKinds, ...destinationKinds }, 'image.exportDiffTo')
    const { reuseChunks, ...rest } = options
    await this.#call('exportDiffTo', state =>
      writeTo(target, diffOf(state, rest), { signal: rest.signal, reuseChunks })
    )
  }

  async #refresh(state: ImageCtx, { signal, timeout }: OpOptions): Promise<void> {
    const number = ++this.#refreshesStarted
    const fresh = await refreshImageCtx(state, { signal, timeout })
    // Concurrent refreshes can finish in any order, and an earlier one may lack a later change.
    if (number < this.#refreshApplied) return
    this.#refreshApplied = number
    this.#state = fresh
  }

  #modify<T>(operation: string, options: OpOptions, modify: (state: ImageCtx) => Promise<T>): Promise<T> {
    return this.#call(operation, async state => {
      const result = await modify(state)
      await this.#refresh(state, options)
      return result
    })
  }

  #call<T>(operation: string, work: (state: ImageCtx) => Promise<T>, range?: Extent): Promise<T> {
    const state = this.#state
    return runCall(this.#client, this.#context(operation, range), rados => work(bindImageCtx(state, rados)))
  }

  #iterate<T>(
    operation: string,
    { signal }: OpOptions,
    items: (state: ImageCtx) => AsyncIterable<T>,
    range?: Extent
  ): AsyncGenerator<T, void, undefined> {
    const state = this.#state
    return runIteration(this.#client, this.#context(operation, range), signal, rados =>
      items(bindImageCtx(state, rados))
    )
  }

  #stream<Options extends StreamOptions>(
    operation: string,
    { highWaterMark, ...op }: Options,
    batches: (state: ImageCtx, options: Omit<Options, 'highWaterMark'>) => Exported,
    range?: Extent
  ): Readable {
    const exported = this.#iterate(operation, op, state => batches(state, op), range)
    return streamOf(exported, { signal: op.signal, highWaterMark })
  }

  #context(operation: string, range: Extent | undefined): () => RbdOpTrace {
    const { pool, spec } = this.#state
    return () => ({
      client: this.#client,
      operation,
      pool: pool.name,
      namespace: pool.namespace,
      image: spec,
      ...range
    })
  }
}

/** Converts a snapshot record of the image header to the public Snapshot. */
const toSnapshot = ({ id, name, size, time, protected: isProtected }: SnapshotState): Snapshot => ({
  id,
  name,
  size,
  time,
  protected: isProtected
})

const diffOf = (state: ImageCtx, { from, ...options }: ExportDiffOptions): Exported =>
  exportDiff(imageAt(state), from === undefined ? undefined : findSnapshot(state, from), options)
