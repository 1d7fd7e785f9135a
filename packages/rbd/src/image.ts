import { errnoNumber } from '@cephwire/codec'
import { RadosError } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { createSnapshot, grow, protect } from './changes.js'
import { changesSince } from './compare.js'
import { cloneImage } from './clone.js'
import { detailsOf } from './details.js'
import { exportDiff, exportImage } from './export.js'
import { upTo } from './extents.js'
import { headerOf, isMissing, objectName, readHeader } from './header.js'
import { childrenOf, linkedImage } from './linked-images.js'
import { countObjects, toObjects } from './layout.js'
import type { ListedWatcher, OpOptions, Pool, Rados } from '@cephwire/rados'
import type { Readable } from 'node:stream'
import type { Change, ChangeOptions, ImageAt } from './compare.js'
import type { CreateOptions } from './create.js'
import type { Feature, Header, Moment } from './header.js'
import type { Extent, ObjectExtent } from './layout.js'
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

/** Bytes that an object has, and where they are in the image. */
export interface Stored {
  readonly offset: number
  readonly data: Uint8Array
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
  parent: Promise<Image> | undefined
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
  const pool = (await rados.pool(wanted, options)).with({ namespace })
  const header = await readHeader(pool, id, options)
  const { dataPool } = header
  const data = dataPool < 0n ? pool : (await rados.pool(dataPool, options)).with({ namespace })
  return new Image({ rados, namespace, pool, data, header, parent: undefined }, name, header.now)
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
    const moment = this.#source.header.snapshots.find(({ id, kind, name }) =>
      typeof snapshot === 'bigint' ? id === snapshot : kind === cls.SnapshotKind.User && name === snapshot
    )
    if (moment !== undefined) return new Image(this.#source, this.name, moment)
    const place = { pool: this.#source.pool.name, oid: headerOf(this.id) }
    throw new RadosError(errnoNumber('ENOENT')!, place, `There is no snapshot ${snapshot} of ${this.name}`)
  }

  /** What users have noted, by key: `rbd image-meta`. */
  async meta(options?: OpOptions): Promise<ReadonlyMap<string, Uint8Array>> {
    const { pool } = this.#source
    const found = new Map<string, Uint8Array>()
    const entries = cls.pages(pool, headerOf(this.id), cls.listMetadata, ([key]) => key, options)
    for await (const [key, value] of entries) found.set(key, value)
    return found
  }

  /** What is known of it besides its content. */
  async details(options?: OpOptions): Promise<ImageDetails> {
    const { rados, pool, header } = this.#source
    const image = { id: this.id, snapshot: this.#moment.id, hasOperations: this.features.has('operations') }
    return { ...(await detailsOf(rados, pool, image, options)), snapshotCount: header.snapshots.length }
  }

  /** The image that it was cloned from, with the name of the snapshot. */
  async linkedParent(options?: OpOptions): Promise<(LinkedImage & { readonly snapshot: string }) | undefined> {
    const { parent } = this
    if (parent === undefined) return undefined
    const place = { poolId: parent.pool, namespace: parent.namespace, id: parent.id }
    const image = await this.#openParent(options)
    const snapshot = image.#source.header.snapshots.find(({ id }) => id === parent.snapshot)!.name
    return { ...(await linkedImage(this.#source.rados, place, options)), snapshot }
  }

  /** The clones that were made of it: of this snapshot, or of all. */
  children(options?: OpOptions): Promise<readonly LinkedImage[]> {
    const { rados, pool, header } = this.#source
    const isNow = this.#moment.id === cls.HEAD
    const snapshots = header.snapshots.filter(({ id }) => isNow || id === this.#moment.id)
    return childrenOf(rados, { pool, namespace: this.#source.namespace, id: this.id }, snapshots, options)
  }

  /** Who has the image open. */
  watchers(options?: OpOptions): Promise<readonly ListedWatcher[]> {
    return this.#source.pool.watchers(headerOf(this.id), options)
  }

  /** What its header says now. */
  async refresh(options?: OpOptions): Promise<Image> {
    const { rados, pool, namespace } = this.#source
    return openImage(rados, { pool: pool.id, namespace, id: this.id, name: this.name }, options)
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
    await grow(this.#source, size, options)
    return this.refresh(options)
  }

  /** Takes a snapshot. Writes of others are in it, or wait for it. @throws as grow(); RadosError with EEXIST */
  async createSnapshot(name: string, options: OpOptions = {}): Promise<Image> {
    await createSnapshot(this.#source, name, options)
    return this.refresh(options)
  }

  /** Keeps a snapshot from being removed. @throws as grow(); RadosError with ENOENT */
  async protect(snapshot: string, options: OpOptions = {}): Promise<Image> {
    await protect(this.#source, snapshot, options)
    return this.refresh(options)
  }

  /**
   * Makes an image that begins as this snapshot, and has only its own changes. Clients before Mimic cannot read it.
   *
   * @param options features, object size and stripes are the parent's by default
   * @throws as Rbd#create(); RadosError with EINVAL for an image that is no snapshot, ENOSYS without the feature layering,
   * ENOTSUP as grow()
   */
  async clone(pool: string, name: string, options: CreateOptions = {}): Promise<Image> {
    const { rados } = this.#source
    const place = await cloneImage(this.#source, this.#moment.id, { pool, name }, options)
    return openImage(rados, place, { signal: options.signal, timeout: options.timeout })
  }

  /** Reads bytes: fewer where the image ends. What was never written is zeros. @throws RangeError */
  async read(offset: number, length: number, options?: OpOptions): Promise<Uint8Array> {
    if (![offset, length].every(number => Number.isSafeInteger(number) && number >= 0)) {
      throw new RangeError(`There are no ${length} bytes at ${offset}: expected whole numbers of at least 0`)
    }
    const into = Buffer.alloc(Math.max(0, Math.min(length, this.size - offset)))
    const stored = await this.readStored({ offset, length: into.length }, options)
    for (const part of stored) into.set(part.data, part.offset - offset)
    return into
  }

  /** What is stored of a part of the image, in its order: the rest is zeros. @internal */
  async readStored(extent: Extent, options?: OpOptions): Promise<readonly Stored[]> {
    const parts = [...toObjects(this.#source.header.layout, extent)]
    const stored = await Promise.all(parts.map(part => this.#readObject(part, options)))
    return stored.flat()
  }

  async #readObject({ object, offset, length, at }: ObjectExtent, options?: OpOptions): Promise<readonly Stored[]> {
    const { data } = this.#source
    const pool = this.#moment.id === cls.HEAD ? data : data.with({ snapshot: this.#moment.id })
    try {
      const { results } = await pool
        .readOp(objectName(this.#source.header, object))
        .sparseRead(offset, length)
        .run(options)
      return results[0].map(found => ({ offset: at + found.offset - offset, data: found.data }))
    } catch (error) {
      if (!isMissing(error)) throw error
      // An object that exists hides the parent completely, also where it is short.
      const [seen] = upTo([{ offset: at, length }], this.#moment.overlap)
      return seen === undefined ? [] : (await this.#openParent(options)).readStored(seen, options)
    }
  }

  /** By its id: it may be in the trash, and its snapshot may be one that no user sees. */
  #openParent(options?: OpOptions): Promise<Image> {
    const { rados, header } = this.#source
    const { pool, namespace, image: id, snapshot } = header.parent!
    const place = { pool, namespace, id, name: id }
    const opened = (this.#source.parent ??= openImage(rados, place, options).then(image => image.at(snapshot)))
    opened.catch(() => (this.#source.parent = undefined))
    return opened
  }

  get #present(): ImageAt {
    const openParent = async (options?: OpOptions): Promise<ImageAt> => (await this.#openParent(options)).#present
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
  changes({ from, ...how }: ChangeOptions = {}): AsyncGenerator<Change, void, undefined> {
    return changesSince(this.#present, from === undefined ? 0n : this.at(from).#moment.id, how)
  }

  /**
   * The whole content, as `rbd export` writes it.
   *
   * @param options `format: 2` has the snapshots, too; it can only be made of an image as it is now
   */
  export({ format = 1, ...options }: ExportOptions & { readonly format?: 1 | 2 } = {}): Readable {
    return exportImage(this, this.#source.header, format, options)
  }

  /** What has changed since a snapshot, or all, as `rbd export-diff` writes it and `rbd import-diff` reads it. */
  exportDiff(options: DiffOptions = {}): Readable {
    const to = this.#source.header.snapshots.find(({ id }) => id === this.#moment.id)
    return exportDiff(this, to, options)
  }
}
