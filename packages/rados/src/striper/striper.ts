import { Readable } from 'node:stream'
import { toBytes } from '@cephwire/codec'
import { onAbort } from '@cephwire/internal'
import { checkOptions } from '@cephwire/mon-client'
import { READER_IDLE_TIMEOUT_MS } from '../calls.js'
import { Pool } from '../pool.js'
import { opOptionKinds } from '../pool-options.js'
import { whole } from '../steps/step.js'
import { checkChunk, CHUNK_BYTES } from '../streams.js'
import { unless } from '../work.js'
import { isInternal, layoutAttributes, mistakeIn, nameOf, oidOf, parseHeader, SIZE } from './format.js'
import { LockedObject } from './locked-object.js'
import type { OptionKinds } from '@cephwire/internal'
import type { BytesLike } from '@cephwire/codec'
import type { Layout } from '../layout.js'
import type { ListOptions } from '../list.js'
import type { OpOptions, ReadRange } from '../pool-options.js'
import type { ListedObject, ObjectStat } from '../steps.js'
import type { StreamOptions } from '../streams.js'
import type { Access } from './locked-object.js'

/** The default of libradosstriper. */
const OBJECT_SIZE = 4 * 1024 * 1024

const layoutKinds = { objectSize: 'number', unit: 'number', count: 'number' } as const satisfies OptionKinds<Layout>

/** What is known of a striped object. The time is that of its first object. */
export interface StripedStat extends ObjectStat {
  readonly layout: Layout
}

/**
 * Large objects, each spread over many objects of a pool, in the format of libradosstriper and `rados --striper`.
 *
 * ```ts
 * await new Striper(pool).writeFull('backup', bytes)
 * ```
 *
 * A call takes several requests, and `timeout` is for each of them. `writeFull()`, `truncate()` and `remove()` need the object
 * alone: a call that overlaps with one of them fails with EBUSY. A damaged layout or size gives a StriperFormatError.
 */
export class Striper {
  readonly #pool: Pool
  readonly #layout: Layout

  /**
   * @param layout for new objects; others keep their own. Default: objects of 4 MiB, filled one after the other
   * @throws RangeError unless `unit` is a multiple of 64 KiB, and `objectSize` a multiple of `unit`
   */
  constructor(pool: Pool, layout: Partial<Layout> = {}) {
    if (!(pool instanceof Pool)) throw new TypeError('A Striper needs a Pool: await rados.pool(name)')
    checkOptions(layout, layoutKinds, true)
    const { objectSize = OBJECT_SIZE, unit = objectSize, count = 1 } = layout
    this.#pool = pool
    this.#layout = { objectSize, unit, count }
    const mistake = mistakeIn(this.#layout)
    if (mistake !== undefined) throw new RangeError(`${mistake[0]} must be ${mistake[1]}`)
    if (objectSize % unit !== 0) throw new RangeError('objectSize must be a multiple of unit')
  }

  /** Reads bytes: fewer where the object ends, zeros in holes. @throws RadosError with ENOENT; with EMSGSIZE above 256 MiB */
  async read(name: string, range: Omit<ReadRange, 'into'> = {}, options?: OpOptions): Promise<Uint8Array> {
    checkOptions(range, { offset: 'any', length: 'any' }, true)
    const { offset = 0, length } = range
    whole(offset, 'The offset')
    if (length !== undefined) whole(length, 'The length')
    return this.#locked(name, { access: 'read' }, object => object.read(offset, length), options)
  }

  /** The content as a stream. From the first read until `close`, nobody can replace, cut or remove the object. */
  createReadStream(name: string, options: StreamOptions = {}): Readable {
    checkOptions(options, { ...opOptionKinds, offset: 'any', chunkBytes: 'any' })
    const { offset = 0, chunkBytes = CHUNK_BYTES, signal } = options
    whole(offset, 'The offset')
    checkChunk(chunkBytes)
    const { handle: pool, end } = this.#pool.begin(READER_IDLE_TIMEOUT_MS)
    const object = new LockedObject(pool, name, options)
    async function* chunks(): AsyncGenerator<Uint8Array, void, undefined> {
      let lost: Error | undefined
      try {
        await object.lock('read')
        for (let at = offset; at < object.size; at += chunkBytes) yield await object.read(at, chunkBytes)
      } finally {
        lost = await object.unlock()
      }
      if (lost !== undefined) throw lost
    }
    const stream = Readable.from(chunks(), { objectMode: false })
    const stopWaiting = onAbort(signal, () => stream.destroy(signal!.reason as Error))
    return stream.once('close', stopWaiting).once('close', end)
  }

  /** Size, time and layout. @throws RadosError with ENOENT */
  async stat(name: string, options?: OpOptions): Promise<StripedStat> {
    const oid = oidOf(name, 0)
    const [stat, attributes] = (await this.#pool.readOp(oid).stat().xattrs().run(options)).results
    return { ...stat, ...parseHeader(attributes, { pool: this.#pool.name, oid }) }
  }

  /** Writes into an object, which is made or becomes longer if need be. */
  async write(name: string, data: BytesLike, offset: number, options?: OpOptions): Promise<void> {
    const bytes = toBytes(data)
    whole(offset, 'The offset')
    await this.#locked(name, { access: 'write', create: true }, object => object.write(bytes, offset), options)
  }

  /** Replaces the content of an object. Its layout and its attributes stay. */
  async writeFull(name: string, data: BytesLike, options?: OpOptions): Promise<void> {
    const bytes = toBytes(data)
    const replace = async (object: LockedObject): Promise<void> => {
      if (object.size > 0) await object.truncate(0)
      await object.write(bytes, 0)
    }
    await this.#locked(name, { access: 'exclusive', create: true }, replace, options)
  }

  /** Adds bytes at the end. Calls at the same time each get a place of their own, in any order. */
  async append(name: string, data: BytesLike, options?: OpOptions): Promise<void> {
    const bytes = toBytes(data)
    await this.#locked(name, { access: 'write', create: true }, object => object.append(bytes), options)
  }

  /** Cuts an object, or adds a hole at its end. @throws RadosError with ENOENT */
  async truncate(name: string, size: number, options?: OpOptions): Promise<void> {
    whole(size, 'The size')
    await this.#locked(name, { access: 'exclusive' }, object => object.truncate(size), options)
  }

  /** @throws RadosError with ENOENT */
  async remove(name: string, options?: OpOptions): Promise<void> {
    await this.#locked(name, { access: 'exclusive' }, object => object.remove(), options)
  }

  /** @throws RadosError with ENODATA for an attribute that does not exist */
  async getXattr(name: string, attribute: string, options?: OpOptions): Promise<Uint8Array> {
    return this.#pool.getXattr(oidOf(name, 0), attribute, options)
  }

  /** All attributes by name, without those for the layout, the size and the lock. */
  async xattrs(name: string, options?: OpOptions): Promise<ReadonlyMap<string, Uint8Array>> {
    const all = await this.#pool.xattrs(oidOf(name, 0), options)
    return new Map([...all].filter(([attribute]) => !isInternal(attribute)))
  }

  /** Makes an empty object if there is none. */
  async setXattr(name: string, attribute: string, value: BytesLike, options?: OpOptions): Promise<void> {
    await this.#pool.keepOpen(async pool => {
      const change = pool.writeOp(oidOf(name, 0)).assertExists().setXattr(attribute, value)
      await this.#create(pool, name, options)
      await change.run(options)
    })
  }

  async removeXattr(name: string, attribute: string, options?: OpOptions): Promise<void> {
    await this.#pool.removeXattr(oidOf(name, 0), attribute, options)
  }

  /** The striped objects of the pool, in no order. `oid` is the name that the other methods take. */
  async *list(options: ListOptions = {}): AsyncGenerator<ListedObject, void, undefined> {
    const { after } = options
    const from = after === undefined ? {} : { after: { ...after, oid: oidOf(after.oid, 0) } }
    for await (const object of this.#pool.list({ ...options, ...from })) {
      const oid = nameOf(object.oid)
      if (oid !== undefined) yield { ...object, oid }
    }
  }

  /** Makes an empty object, unless there is one. */
  async #create(pool: Pool, name: string, options?: OpOptions): Promise<void> {
    const { objectSize, unit, count } = this.#layout
    const create = pool
      .writeOp(oidOf(name, 0))
      .create({ exclusive: true })
      .setXattr(layoutAttributes.objectSize, String(objectSize))
      .setXattr(layoutAttributes.unit, String(unit))
      .setXattr(layoutAttributes.count, String(count))
      .setXattr(SIZE, '0')
    await unless('EEXIST', create.run(options))
  }

  async #locked<T>(
    name: string,
    { access, create = false }: { readonly access: Access; readonly create?: boolean },
    work: (object: LockedObject) => Promise<T>,
    options: OpOptions = {}
  ): Promise<T> {
    checkOptions(options, opOptionKinds)
    return this.#pool.keepOpen(async pool => {
      if (create) await this.#create(pool, name, options)
      const object = new LockedObject(pool, name, options)
      let result: T
      let lost: Error | undefined
      try {
        await object.lock(access)
        result = await work(object)
      } finally {
        lost = await object.unlock()
      }
      if (lost !== undefined) throw lost
      return result
    })
  }
}
