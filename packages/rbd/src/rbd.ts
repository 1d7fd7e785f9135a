import { decode, errnoNumber, utimeToMillis } from '@cephwire/codec'
import { blob, map, record, string } from '@cephwire/codec/struct'
import { checkOptions } from '@cephwire/internal'
import { ignoreErrno, RadosError } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { isMissing, opKinds } from './header.js'
import { checkCreateOptions, createImage, hasFormat1 } from './create.js'
import { openImage } from './image.js'
import { findName } from './linked-images.js'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'
import type { CreateOptions } from './create.js'
import type { Image } from './image.js'

/** An image in a listing. */
export interface ListedImage {
  readonly name: string
  /** Empty for an image of format 1, which cannot be opened. */
  readonly id: string
}

/** An image that was removed, and can be had back for a time. */
export interface TrashedImage extends ListedImage {
  /** Who has removed it. */
  readonly source: 'user' | 'mirroring' | 'migration' | 'removing' | 'user-parent' | 'unknown'
  readonly deleted: Date
  /** It stays at least so long. */
  readonly until: Date
}

export interface NamespaceOptions extends OpOptions {
  /** Default: the namespace without a name. */
  readonly namespace?: string | undefined
}

const namespaceKinds = { ...opKinds, namespace: 'string' } as const
const openKinds = { ...namespaceKinds, snapshot: 'string' } as const

/** The content of `rbd_directory`, a tmap, names the images of format 1. */
const oldDirectory = record({ header: blob, images: map(string, blob) })

/** TrashImageSource */
const SOURCES = ['user', 'mirroring', 'migration', 'removing', 'user-parent'] as const

/** The images of a cluster. */
export class Rbd {
  readonly #rados: Rados

  /** @param rados stays open, and is closed by its owner */
  constructor(rados: Rados) {
    this.#rados = rados
  }

  async #pool(pool: string, { namespace = '', ...options }: NamespaceOptions): Promise<Pool> {
    return (await this.#rados.openPool(pool, options)).with({ namespace })
  }

  /** The namespaces of a pool, without the one that has no name. */
  async namespaces(pool: string, options: OpOptions = {}): Promise<readonly string[]> {
    return this.#rados.keepOpen(async rados => {
      const all: string[] = []
      const names = entriesOf(
        await rados.openPool(pool, options),
        'rbd_namespace',
        cls.listNamespaces,
        name => name,
        options
      )
      for await (const name of names) all.push(name)
      return all
    })
  }

  /** The images of a pool, by name. Those of format 1 come first. */
  async *list(pool: string, options: NamespaceOptions = {}): AsyncGenerator<ListedImage, void, undefined> {
    checkOptions(options, namespaceKinds, 'rbd')
    const op = { signal: options.signal, timeout: options.timeout }
    const directory = await this.#pool(pool, options)
    for (const name of await oldNames(directory, op)) yield { name, id: '' }
    const images = entriesOf(directory, 'rbd_directory', cls.listImages, ([name]) => name, op)
    for await (const [name, id] of images) yield { name, id }
  }

  /** Images that were moved to the trash. */
  async *trash(pool: string, options: NamespaceOptions = {}): AsyncGenerator<TrashedImage, void, undefined> {
    checkOptions(options, namespaceKinds, 'rbd')
    const op = { signal: options.signal, timeout: options.timeout }
    const images = entriesOf(await this.#pool(pool, options), 'rbd_trash', cls.listTrash, ([id]) => id, op)
    for await (const [id, { name, source, deleted, until }] of images) {
      const times = { deleted: new Date(utimeToMillis(deleted)), until: new Date(utimeToMillis(until)) }
      yield { id, name, source: SOURCES[source] ?? 'unknown', ...times }
    }
  }

  /**
   * Opens an image to read it.
   *
   * @param image its name, or the id of one that may be in the trash
   * @throws RadosError with ENOENT; with ENOTSUP for an image that cannot be read rightly, and why
   */
  async open(
    pool: string,
    image: string | { readonly id: string },
    options: NamespaceOptions & { readonly snapshot?: string | undefined } = {}
  ): Promise<Image> {
    checkOptions(options, openKinds, 'rbd')
    const { snapshot, namespace = '', ...op } = options
    return this.#rados.keepOpen(async rados => {
      const directory = (await rados.openPool(pool, op)).with({ namespace })
      const [id, name] =
        typeof image === 'string'
          ? [await idOf(directory, image, op), image]
          : [image.id, (await findName(directory, image.id, op))?.name ?? image.id]
      const opened = await openImage(rados, { pool, namespace, id, name }, op)
      return snapshot === undefined ? opened : opened.at(snapshot)
    })
  }

  /**
   * Makes an image.
   *
   * @param size bytes
   * @throws RadosError with EEXIST, ENOENT for a pool or a namespace that does not exist, EINVAL for what cannot be, ENOTSUP
   * for journaling; ConfigError for a wrong option
   */
  async create(pool: string, name: string, size: number, options: CreateOptions = {}): Promise<Image> {
    checkCreateOptions(options)
    return this.#rados.keepOpen(async rados => {
      const place = await createImage(rados, pool, name, size, options)
      return openImage(rados, place, { signal: options.signal, timeout: options.timeout })
    })
  }
}

async function* entriesOf<T>(
  pool: Pool,
  oid: string,
  question: (after: string) => cls.Question<Iterable<T>>,
  keyOf: (entry: T) => string,
  { signal, timeout }: OpOptions
): AsyncGenerator<T, void, undefined> {
  try {
    yield* cls.pages(pool, oid, question, keyOf, { signal, timeout })
  } catch (error) {
    // A pool that never had this object.
    if (!isMissing(error)) throw error
  }
}

async function oldNames(pool: Pool, { signal, timeout }: OpOptions): Promise<Iterable<string>> {
  const bytes = await ignoreErrno('ENOENT', pool.read('rbd_directory', { signal, timeout }))
  return bytes === undefined || bytes.length === 0 ? [] : decode(oldDirectory, bytes).images.keys()
}

async function idOf(pool: Pool, name: string, options: OpOptions): Promise<string> {
  try {
    const [id] = await cls.ask(pool, `rbd_id.${name}`, [cls.getId()], options)
    return id
  } catch (error) {
    if (!isMissing(error)) throw error
    const place = { pool: pool.name, oid: name }
    const isOld = await hasFormat1(pool, name, options)
    if (!isOld) throw new RadosError(errnoNumber('ENOENT')!, place, 'There is no such image', { cause: error })
    const what = 'The image has format 1, which Ceph has given up: rbd migration prepare'
    throw new RadosError(errnoNumber('ENOTSUP')!, place, what)
  }
}
