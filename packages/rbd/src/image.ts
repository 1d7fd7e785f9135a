import { errnoNumber } from '@cephwire/codec'
import { checkOptions } from '@cephwire/internal'
import { RadosError } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { createSnapshot, grow, protect } from './changes.js'
import { cloneImage } from './clone.js'
import { changeKinds, changesSince } from './compare.js'
import { ContentReader } from './content.js'
import { detailsOf } from './details.js'
import { diffKinds, exportContent, exportDiff, exportKinds, exportWhole } from './export.js'
import { headerOf, readHeader } from './header.js'
import { childrenOf, linkedImage } from './linked-images.js'
import { streamOf, writeTo } from './output.js'
import type { ListedWatcher, OpOptions, Pool, Rados } from '@cephwire/rados'
import type { Readable } from 'node:stream'
import type { Extent } from '@cephwire/rados/layout'
import type { SnapshotOptions } from './changes.js'
import type { Change, ChangeOptions } from './compare.js'
import type { CreateOptions } from './create.js'
import type { Feature, Header, ImageAt, Moment, SnapshotState } from './header.js'
import type { Destination, Exported } from './output.js'
import type { ImageDetails } from './details.js'
import type { LinkedImage } from './linked-images.js'
import type { DiffOptions, ExportOptions } from './export.js'

/** A snapshot that a user has taken. */
export interface Snapshot {
  readonly id: bigint
  readonly name: string
  readonly size: number
  readonly time: Date
  /** Protected from being deleted, since it has clones or may get some. */
  readonly protected: boolean
}

/** The image that a clone was made of. */
export interface Parent {
  readonly pool: bigint
  readonly namespace: string
  readonly id: string
  readonly snapshot: bigint
  /** As many bytes of it can be seen. */
  readonly overlap: number
}

/** Where an image is, and what its header says. */
interface Source {
  readonly rados: Rados
  /** With the namespace. */
  readonly pool: Pool
  readonly namespace: string
  /** Where its objects are. */
  readonly data: Pool
  readonly header: Header
  /** Shared by all views of the image. */
  readonly cache: { parent?: Image }
}

/** Where to find an image. */
export interface ImagePlace {
  readonly pool: string | bigint
  readonly namespace: string
  readonly id: string
  /** For people. */
  readonly name: string
}

export async function openImage(
  rados: Rados,
  { pool: wanted, namespace, id, name }: ImagePlace,
  options?: OpOptions
): Promise<Image> {
  const pool = (await rados.openPool(wanted, options)).with({ namespace })
  const header = await readHeader(pool, id, options)
  const { dataPool } = header
  const data = dataPool < 0n ? pool : (await rados.openPool(dataPool, options)).with({ namespace })
  return new Image({ rados, namespace, pool, data, header, cache: {} }, name, header.now)
}

/** An image as it is now, or was in a snapshot. What its header says stays as it was when it was opened. */
export class Image {
  readonly name: string
  readonly #source: Source
  readonly #moment: Moment

  /** @internal use Rbd#open() */
  constructor(source: Source, name: string, moment: Moment) {
    this.#source = source
    this.name = name
    this.#moment = moment
  }

  get id(): string {
    return this.#source.header.id
  }

  /** Bytes. */
  get size(): number {
    return this.#moment.size
  }

  /** Bytes of each object that the image consists of. */
  get objectSize(): number {
    return this.#source.header.layout.objectSize
  }

  /** The most objects that it can consist of. */
  get objectCount(): number {
    return countObjects(this.#source.header.layout, this.size)
  }

  /** What the names of its objects begin with. */
  get objectPrefix(): string {
    return this.#source.header.prefix
  }

  /** So many bytes go into one object, the next into the next, in so many objects at a time. */
  get stripe(): { readonly unit: number; readonly count: number } {
    const { unit, count } = this.#source.header.layout
    return { unit, count }
  }

  get features(): ReadonlySet<Feature> {
    return this.#source.header.features
  }

  /** The pool of its objects, if that is not the image's. */
  get dataPool(): bigint | undefined {
    const { dataPool } = this.#source.header
    return dataPool < 0n ? undefined : dataPool
  }

  /** Undefined for an image that is no clone, or was none in this snapshot. */
  get parent(): Parent | undefined {
    const { parent } = this.#source.header
    const { overlap } = this.#moment
    if (parent === undefined || overlap === 0) return undefined
    const { pool, namespace, image: id, snapshot } = parent
    return { pool, namespace, id, snapshot, overlap }
  }

  /** Those of users, the oldest first. */
  get snapshots(): readonly Snapshot[] {
    const taken = this.#source.header.snapshots.filter(({ kind }) => kind === cls.SnapshotKind.User)
    return taken.map(({ id, name, size, time, protected: isProtected }) => {
      return { id, name, size, time, protected: isProtected }
    })
  }

  /** The image as it was in a snapshot. @throws RadosError with ENOENT */
  at(snapshot: string | bigint): Image {
    return new Image(this.#source, this.name, this.#snapshot(snapshot))
  }

  #snapshot(snapshot: string | bigint): SnapshotState {
    const moment = this.#source.header.snapshots.find(({ id, kind, name }) =>
      typeof snapshot === 'bigint' ? id === snapshot : kind === cls.SnapshotKind.User && name === snapshot
    )
    if (moment !== undefined) return moment
    const place = { pool: this.#source.pool.name, oid: headerOf(this.id) }
    throw new RadosError(errnoNumber('ENOENT')!, place, `There is no snapshot ${snapshot} of ${this.name}`)
  }

  /** What users have noted, by key: `rbd image-meta`. */
  async meta(options?: OpOptions): Promise<ReadonlyMap<string, Uint8Array>> {
    return this.#source.pool.keepOpen(async pool => {
      const found = new Map<string, Uint8Array>()
      const entries = cls.pages(pool, headerOf(this.id), cls.listMetadata, ([key]) => key, options)
      for await (const [key, value] of entries) found.set(key, value)
      return found
    })
  }

  /** What is known of it besides its content. */
  async details(options?: OpOptions): Promise<ImageDetails> {
    const { rados, pool, header } = this.#source
    const image = { id: this.id, snapshot: this.#moment.id, hasOperations: this.features.has('operations') }
    const details = await rados.keepOpen(rados => detailsOf(rados, rados.bind(pool), image, options))
    return { ...details, snapshotCount: header.snapshots.length }
  }

  /** The image that it was cloned from, with the name of the snapshot. */
  async linkedParent(options?: OpOptions): Promise<(LinkedImage & { readonly snapshot: string }) | undefined> {
    const { parent } = this
    if (parent === undefined) return undefined
    const place = { poolId: parent.pool, namespace: parent.namespace, id: parent.id }
    return this.#keepOpen(async image => {
      const { header } = (await image.#openParent(options)).#source
      const snapshot = header.snapshots.find(({ id }) => id === parent.snapshot)!.name
      return { ...(await linkedImage(image.#source.rados, place, options)), snapshot }
    })
  }

  /** The clones that were made of it: of this snapshot, or of all. */
  children(options?: OpOptions): Promise<readonly LinkedImage[]> {
    const { rados, pool, header } = this.#source
    const isNow = this.#moment.id === cls.HEAD
    const snapshots = header.snapshots.filter(({ id }) => isNow || id === this.#moment.id)
    const image = { namespace: this.#source.namespace, id: this.id }
    return rados.keepOpen(rados => childrenOf(rados, { ...image, pool: rados.bind(pool) }, snapshots, options))
  }

  /** Who has the image open. */
  watchers(options?: OpOptions): Promise<readonly ListedWatcher[]> {
    return this.#source.pool.listWatchers(headerOf(this.id), options)
  }

  /** What its header says now. */
  async refresh(options?: OpOptions): Promise<Image> {
    const { rados, pool, namespace } = this.#source
    return rados.keepOpen(rados =>
      openImage(rados, { pool: pool.id, namespace, id: this.id, name: this.name }, options)
    )
  }

  /**
   * Makes the image larger. Who has it open hears of it.
   *
   * @param size bytes
   * @returns the image as it is then, as the methods below do
   * @throws RadosError with EINVAL for a smaller size, EBUSY if somebody keeps the image for himself, ENOTSUP for one that
   * only librbd can change rightly
   */
  async grow(size: number, options: OpOptions = {}): Promise<Image> {
    return this.#keepOpen(async image => {
      await grow(image.#source, size, options)
      return image.refresh(options)
    })
  }

  /**
   * Takes a snapshot, after running the quiesce hooks of clients that have the image open. Implements `rbd_snap_create2()`.
   *
   * @throws as grow(); RadosError with EEXIST, with the errno of a failed hook, or with ETIMEDOUT if a client does not quiesce
   */
  async createSnapshot(name: string, options: SnapshotOptions = {}): Promise<Image> {
    return this.#keepOpen(async image => {
      await createSnapshot(image.#source, name, options)
      return image.refresh({ signal: options.signal, timeout: options.timeout })
    })
  }

  /** Keeps a snapshot from being removed. @throws as grow(); RadosError with ENOENT */
  async protect(snapshot: string, options: OpOptions = {}): Promise<Image> {
    return this.#keepOpen(async image => {
      await protect(image.#source, snapshot, options)
      return image.refresh(options)
    })
  }

  /**
   * Makes an image that begins as this snapshot, and has only its own changes. Clients before Mimic cannot read it.
   *
   * @param options features, object size and stripes are the parent's by default
   * @throws as Rbd#create(); RadosError with EINVAL for an image that is no snapshot, ENOSYS without the feature layering,
   * ENOTSUP as grow()
   */
  async clone(pool: string, name: string, options: CreateOptions = {}): Promise<Image> {
    return this.#keepOpen(async image => {
      const place = await cloneImage(image.#source, this.#moment.id, { pool, name }, options)
      return openImage(image.#source.rados, place, { signal: options.signal, timeout: options.timeout })
    })
  }

  /**
   * Reads bytes: fewer where the image ends. What was never written is zeros.
   *
   * @throws RangeError; RadosError with ENOENT if the image or the snapshot was removed, as all below do
   */
  async read(offset: number, length: number, options?: OpOptions): Promise<Uint8Array> {
    if (![offset, length].every(number => Number.isSafeInteger(number) && number >= 0)) {
      throw new RangeError(`There are no ${length} bytes at ${offset}: expected whole numbers of at least 0`)
    }
    const into = Buffer.alloc(Math.max(0, Math.min(length, this.size - offset)))
    await this.#keepOpen(image => new ContentReader(image.#present, options).read(offset, into))
    return into
  }

  /** By its id: it may be in the trash, and its snapshot may be one that no user sees. */
  async #openParent(options?: OpOptions): Promise<Image> {
    const { rados, header, cache } = this.#source
    const { pool, namespace, image: id, snapshot } = header.parent!
    const place = { pool, namespace, id, name: id }
    cache.parent ??= (await openImage(rados, place, options)).at(snapshot)
    return cache.parent.#through(rados)
  }

  /** Runs a method of several ops as one call, which `Rados#close()` waits for. */
  #keepOpen<T>(work: (image: Image) => Promise<T>): Promise<T> {
    return this.#source.rados.keepOpen(rados => work(this.#through(rados)))
  }

  #through(rados: Rados): Image {
    const { pool, data } = this.#source
    return new Image(
      { ...this.#source, rados, pool: rados.bind(pool), data: rados.bind(data) },
      this.name,
      this.#moment
    )
  }

  /** For one call: what opens the parent has that call's signal. */
  get #present(): ImageAt {
    let parent: Promise<ImageAt> | undefined
    const openParent = (options?: OpOptions): Promise<ImageAt> =>
      (parent ??= this.#openParent(options).then(image => image.#present))
    return { ...this.#source, moment: this.#moment, openParent }
  }

  /** The parts that have data. The rest are zeros. */
  async *extents(options?: OpOptions): AsyncGenerator<Extent, void, undefined> {
    for await (const { offset, length, exists } of this.changes(options)) if (exists) yield { offset, length }
  }

  /**
   * The parts that are not as they were in an earlier snapshot, in their order.
   *
   * @throws RadosError with ENOENT for a missing snapshot, with EINVAL for a later one
   */
  changes(options: ChangeOptions = {}): AsyncGenerator<Change, void, undefined> {
    checkOptions(options, changeKinds, 'rbd')
    const { from, ...how } = options
    return changesSince(this.#present, from === undefined ? 0n : this.#snapshot(from).id, how)
  }

  /** The whole content, as `rbd export` writes it. */
  export(options: ExportOptions = {}): Readable {
    return streamOf(this.#export(options))
  }

  /**
   * The same for a file or a function, which is faster. Zeros take no room in the file. It gets its name when it is whole and on
   * the disk; after an error there is none.
   *
   * @throws errors of the file system, such as EEXIST
   */
  async exportTo(destination: Destination, options: ExportOptions = {}): Promise<void> {
    await this.#keepOpen(image => writeTo(destination, image.#export(options)))
  }

  /** What has changed since a snapshot, or all, as `rbd export-diff` writes it and `rbd import-diff` reads it. */
  exportDiff(options: DiffOptions = {}): Readable {
    return streamOf(this.#exportDiff(options))
  }

  /** The same for a file or a function, as with {@link Image.exportTo}. */
  async exportDiffTo(destination: Destination, options: DiffOptions = {}): Promise<void> {
    await this.#keepOpen(image => writeTo(destination, image.#exportDiff(options)))
  }

  #export(options: ExportOptions): Exported {
    checkOptions(options, exportKinds, 'rbd')
    const { format = 1, ...how } = options
    if (![1, 2].includes(format)) throw new RangeError(`There is no format ${format}: expected 1 or 2`)
    return format === 1 ? exportContent(this.#present, how) : exportWhole(this.#present, op => this.meta(op), how)
  }

  #exportDiff(options: DiffOptions): Exported {
    checkOptions(options, diffKinds, 'rbd')
    const { from, ...how } = options
    return exportDiff(this.#present, from === undefined ? undefined : this.#snapshot(from), how)
  }
}
