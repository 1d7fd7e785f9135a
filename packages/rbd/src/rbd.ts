import { decode, utimeToMillis } from '@cephwire/codec'
import { blob, byteString, map, record } from '@cephwire/codec/struct'
import { checkInstance, checkOptions } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados'
import { contextOf, runCall, runIteration } from './call.js'
import * as cls from './cls-rbd.js'
import { checkCreateOptions, createImage, hasFormat1 } from './create.js'
import { imageError, isMissing } from './errors.js'
import { opKinds } from './header.js'
import { Image } from './image.js'
import { atSnapshot, openImageCtx } from './image-ctx.js'
import { openKinds, startWatching } from './image-handle.js'
import { findName } from './linked-images.js'
import { checkSize, parseImageSpec, parseNewImageSpec, parsePoolRef } from './spec.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, Pool, PoolRef, Rados } from '@cephwire/rados'
import type { RbdOpTrace } from './call.js'
import type { CreateOptions } from './create.js'
import type { OpenOptions } from './image-handle.js'
import type { ImageSpec, NewImageSpec, ParsedPool } from './spec.js'

/** An entry of `Rbd#list()`. */
export interface ListedImage {
  readonly name: string
  /** Image ID; empty for a format 1 image, which cannot be opened. */
  readonly id: string
}

/** An image in the trash. */
export interface TrashedImage extends ListedImage {
  /** Reason why the image was moved to the trash: `rbd_trash_image_source_t`. */
  readonly source: 'user' | 'mirroring' | 'migration' | 'removing' | 'user-parent' | 'unknown'
  readonly deletionTime: Date
  /** Time before which the image cannot be removed from the trash without force. */
  readonly defermentEndTime: Date
}

/** Options of `Rbd#list()` and `Rbd#listTrash()`. */
export interface ListOptions extends OpOptions {
  /** Namespace to list. Default: the namespace of a `Pool`, otherwise the default namespace. */
  readonly namespace?: string | undefined
}

const listKinds = { ...opKinds, namespace: 'string' } as const satisfies OptionKinds<ListOptions>

/** Data of the object `rbd_directory`: a tmap whose keys are the names of the format 1 images. */
const oldDirectory = record({ header: blob, images: map(byteString, blob) })

/** Names of the trash sources, indexed by `TrashImageSource`. */
const SOURCES = ['user', 'mirroring', 'migration', 'removing', 'user-parent'] as const

/**
 * Lists, opens and creates the RBD images of a cluster. An `Rbd` and its images need not be closed: close the `Rados`,
 * which waits for their in-flight calls.
 *
 * The option `timeout` applies to each op of a call. An invalid argument or option causes a TypeError or a RangeError.
 */
export class Rbd {
  readonly #rados: Rados

  /**
   * Creates an RBD client on a RADOS connection.
   * @throws TypeError unless `rados` is a client of `@cephwire/rados`
   */
  constructor(rados: Rados) {
    checkInstance(rados, 'openPool', 'a Rados, from connect() of @cephwire/rados', 'new Rbd')
    this.#rados = rados
  }

  /**
   * Returns the RBD namespaces of a pool, without the default namespace. Implements `rbd_namespace_list()`.
   *
   * @throws PoolNotFoundError
   */
  async listNamespaces(pool: PoolRef, options: OpOptions = {}): Promise<readonly string[]> {
    checkOptions(options, opKinds, 'rbd.listNamespaces')
    const ref = parsePoolRef(this.#rados, pool, '', 'rbd.listNamespaces')
    return runCall(this.#rados, this.#context('listNamespaces', ref), async rados => {
      const names: string[] = []
      const directory = await openPool(rados, ref, options)
      for await (const name of entriesOf(directory, 'rbd_namespace', cls.listNamespaces, name => name, options)) {
        names.push(name)
      }
      return names
    })
  }

  /**
   * Iterates over the images of a pool, sorted by name. Images of format 1 come first. Implements `rbd_list2()`.
   *
   * @throws PoolNotFoundError
   */
  list(pool: PoolRef, options: ListOptions = {}): AsyncGenerator<ListedImage, void, undefined> {
    return this.#list('list', pool, options, async function* (directory, op) {
      for (const name of await format1Names(directory, op)) yield { name, id: '' }
      for await (const [name, id] of entriesOf(directory, 'rbd_directory', cls.listImages, ([name]) => name, op)) {
        yield { name, id }
      }
    })
  }

  /**
   * Iterates over the images in the trash of a pool. Implements `rbd_trash_list()`.
   *
   * @throws PoolNotFoundError
   */
  listTrash(pool: PoolRef, options: ListOptions = {}): AsyncGenerator<TrashedImage, void, undefined> {
    return this.#list('listTrash', pool, options, async function* (directory, op) {
      for await (const [id, entry] of entriesOf(directory, 'rbd_trash', cls.listTrash, ([id]) => id, op)) {
        yield {
          id,
          name: entry.name,
          source: SOURCES[entry.source] ?? 'unknown',
          deletionTime: new Date(utimeToMillis(entry.deleted)),
          defermentEndTime: new Date(utimeToMillis(entry.until))
        }
      }
    })
  }

  #list<T>(
    operation: string,
    pool: PoolRef,
    options: ListOptions,
    entries: (directory: Pool, options: OpOptions) => AsyncIterable<T>
  ): AsyncGenerator<T, void, undefined> {
    checkOptions(options, listKinds, `rbd.${operation}`)
    const { namespace, ...op } = options
    const ref = parsePoolRef(this.#rados, pool, namespace, `rbd.${operation}`)
    return runIteration(this.#rados, this.#context(operation, ref), op.signal, async function* (rados) {
      yield* entries(await openPool(rados, ref, op), op)
    })
  }

  #context(operation: string, { poolLabel, namespace }: ParsedPool): () => RbdOpTrace {
    return () => ({ client: this.#rados, operation, pool: poolLabel, namespace })
  }

  /**
   * Opens an image or a snapshot, such as `'vms/web@monday'`. With `writable` or `watch`, the handle must be closed.
   * Implements `rbd_open()` and `rbd_open_by_id()`.
   *
   * @throws RadosError with EROFS for a snapshot with `writable`; with ENOENT for a missing image or snapshot; with ENOTSUP for format 1 or
   * unknown features. An image that is being migrated, or whose data pool has been deleted, opens but cannot be read
   * @throws PoolNotFoundError
   */
  async open(image: ImageSpec, openOptions: OpenOptions = {}): Promise<Image> {
    checkOptions(openOptions, openKinds, 'rbd.open')
    const options = { signal: openOptions.signal, timeout: openOptions.timeout }
    const ref = parseImageSpec(this.#rados, image, 'rbd.open')
    const open = async (rados: Rados): Promise<Image> => {
      const directory = await openPool(rados, ref, options)
      const id = ref.isId ? ref.name : await idOf(directory, ref.name, options)
      const name = ref.isId ? ((await findName(directory, id, options))?.name ?? id) : ref.name
      const state = await openImageCtx(rados, { pool: directory.id, namespace: ref.namespace, id, name }, options)
      const selected = ref.snapshot === undefined ? state : atSnapshot(state, ref.snapshot)
      return new Image(this.#rados, selected, await startWatching(selected, openOptions))
    }
    return runCall(this.#rados, () => contextOf(this.#rados, 'open', ref), open)
  }

  /**
   * Creates an empty image, such as `'vms/web'`, and opens it. Implements `rbd_create4()`.
   *
   * @param size in bytes
   * @throws RadosError with EEXIST; with ENOENT for a missing namespace; with EINVAL for a pool that cannot hold image data;
   * with ENOTSUP for a feature that needs librbd
   * @throws PoolNotFoundError
   */
  async create(image: NewImageSpec, size: number, options: CreateOptions = {}): Promise<Image> {
    const ref = parseNewImageSpec(this.#rados, image, 'rbd.create')
    checkSize(size, 'rbd.create')
    checkCreateOptions(options, 'rbd.create')
    const create = async (rados: Rados): Promise<Image> => {
      const location = await createImage(rados, ref, size, options)
      const { signal, timeout } = options
      return new Image(this.#rados, await openImageCtx(rados, location, { signal, timeout }))
    }
    return runCall(this.#rados, () => contextOf(this.#rados, 'create', ref), create)
  }
}

const openPool = async (rados: Rados, { pool, namespace }: ParsedPool, options: OpOptions): Promise<Pool> =>
  (await rados.openPool(pool, options)).with({ namespace })

async function* entriesOf<T>(
  pool: Pool,
  oid: string,
  query: (after: string) => cls.Query<Iterable<T>>,
  keyOf: (entry: T) => string,
  options: OpOptions
): AsyncGenerator<T, void, undefined> {
  try {
    yield* cls.pages(pool, oid, query, keyOf, options)
  } catch (error) {
    // The directory object does not exist until its first entry is added.
    if (!isMissing(error)) throw error
  }
}

async function format1Names(pool: Pool, options: OpOptions): Promise<Iterable<string>> {
  const bytes = await ignoreErrno('ENOENT', pool.read('rbd_directory', options))
  return bytes === undefined || bytes.length === 0 ? [] : decode(oldDirectory, bytes).images.keys()
}

async function idOf(pool: Pool, name: string, options: OpOptions): Promise<string> {
  const oid = `rbd_id.${name}`
  const found = await ignoreErrno('ENOENT', cls.read(pool, oid, [cls.getId()], options))
  if (found !== undefined) return found[0]
  if (!(await hasFormat1(pool, name, options))) throw imageError('ENOENT', pool, oid, 'No such image')
  throw imageError('ENOTSUP', pool, oid, 'The image has the deprecated format 1: convert it with rbd migration prepare')
}
