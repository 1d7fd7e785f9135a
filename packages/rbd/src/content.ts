/*
  The content of an image                    src/librbd/io/ObjectRequest.cc

  An object that exists hides the parent completely, also where it is short. For one that is missing the parent is asked, and
  what nobody has is zeros.
*/
import { toObjects } from '@cephwire/rados/layout'
import { mapConcurrent, optionError } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { objectName } from './header.js'
import { existingObjects } from './object-map.js'
import { expectNotRemoved } from './verify-exists.js'
import type { DataExtent, Encoding, OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { ImageAt } from './header.js'
import type { ReadOptions } from './image-types.js'

/** Bytes, or a number of zeros. */
export type Piece = Uint8Array | number

/** A part of an image that is to be read. */
interface Wanted {
  /** In the image. */
  readonly at: number
  /** Takes the bytes, and says how many. */
  readonly into: Uint8Array
  /** Takes the parts of `into` that were filled, with their offsets in the image, in any order. */
  readonly stored: DataExtent[]
}

/** The same within one object. */
interface WantedOfObject extends Wanted {
  readonly offset: number
}

/** An extent, or as much of it as is read at once. */
interface Part<Whole> extends Extent {
  readonly of: Whole
}

interface ReadPart<Whole> extends Part<Whole> {
  readonly pieces: readonly Piece[]
}

/** Parts are read in batches of so many bytes, or of so many parts. */
const BATCH = { bytes: 4 * 1024 * 1024, parts: 128 } as const
/** Batches that are on their way. */
const AHEAD = 6
/** Reads in one operation. */
const STEPS = 128

/** Maximum size of a read without `length`, as for `fs.readFile()`. */
const MAX_WHOLE_READ_BYTES = 2 ** 31

/**
 * Returns the zero-filled memory that `Image#read()` reads into.
 *
 * @param available bytes from the offset to the end of the image
 * @throws TypeError if `into` is not a buffer; RangeError for more than 2 GiB without `length`
 */
export function readTarget({ length = Infinity, into }: ReadOptions<Encoding>, available: number): Buffer {
  if (into === undefined && length === Infinity && available > MAX_WHOLE_READ_BYTES) {
    const message = `required to read more than 2 GiB (${available} bytes): give a range, or use createReadStream()`
    throw optionError('image.read', { option: 'length', message, code: 'ERR_OUT_OF_RANGE' })
  }
  if (into === undefined) return Buffer.alloc(Math.min(length, available))
  if (!ArrayBuffer.isView(into)) {
    const message = 'expected a Buffer, TypedArray or DataView'
    throw optionError('image.read', { option: 'into', message, code: 'ERR_INVALID_ARG_TYPE' })
  }
  return Buffer.from(into.buffer, into.byteOffset, Math.min(length, available, into.byteLength)).fill(0)
}

/** Reads an image, through its parents. It serves one read, or one export. */
export class ContentReader {
  readonly #image: ImageAt
  readonly #options: OpOptions
  #parent: Promise<ContentReader> | undefined
  #mayExist: ((object: number) => boolean) | undefined
  #hasMissed = false

  constructor(image: ImageAt, options: OpOptions = {}) {
    this.#image = image
    this.#options = options
  }

  /** @param into has zeros */
  async read(offset: number, into: Uint8Array): Promise<void> {
    await this.#fill([{ at: offset, into, stored: [] }])
    await this.#confirm()
  }

  /**
   * Reads extents, many at a time, and gives them in their order. The memory of a batch serves again when the next is asked for.
   *
   * @param isSparse whether many of their objects may be missing
   */
  async *readAll<Whole extends Extent>(
    extents: AsyncIterable<Whole> | Iterable<Whole>,
    isSparse = false
  ): AsyncGenerator<readonly ReadPart<Whole>[], void, undefined> {
    if (isSparse) this.#mayExist = await existingObjects(this.#image, this.#options)
    const free: Uint8Array[] = []
    const read = async (batch: readonly Part<Whole>[]): Promise<readonly [Uint8Array, ReadPart<Whole>[]]> => {
      const memory = free.pop() ?? new Uint8Array(BATCH.bytes)
      let used = 0
      const wanted = batch.map(({ offset, length }): Wanted => {
        return { at: offset, into: memory.subarray(used, (used += length)), stored: [] }
      })
      await this.#fill(wanted)
      return [memory, batch.map((part, i) => ({ pieces: piecesOf(wanted[i]!), ...part }))]
    }
    for await (const [memory, parts] of mapConcurrent(batchesOf(extents), read, AHEAD)) {
      yield parts
      // Holes need no operation, which would look at it.
      this.#options.signal?.throwIfAborted()
      free.push(memory)
    }
    await this.#confirm()
  }

  async #fill(wanted: readonly Wanted[]): Promise<void> {
    const byObject = new Map<number, WantedOfObject[]>()
    for (const { at: start, into, stored } of wanted) {
      const extent = { offset: start, length: into.length }
      for (const { object, offset, length, logicalOffset: at } of toObjects(this.#image.header.layout, extent)) {
        if (!byObject.has(object)) byObject.set(object, [])
        byObject.get(object)!.push({ offset, at, into: into.subarray(at - start, at - start + length), stored })
      }
    }
    const reads: Promise<void>[] = []
    for (const [object, parts] of byObject) {
      while (parts.length > 0) reads.push(this.#fillFromObject(object, parts.splice(0, STEPS)))
    }
    await Promise.all(reads)
  }

  async #fillFromObject(object: number, parts: readonly WantedOfObject[]): Promise<void> {
    if (this.#mayExist?.(object) === false) return this.#fillFromParent(parts)
    const { data, header, view } = this.#image
    const pool = view.id === cls.HEAD ? data : data.with({ snapshot: view.id })
    let op: SparseReads = pool.readOp(objectName(header, object))
    for (const { offset, into } of parts) op = op.sparseRead({ offset, into })
    const done = await ignoreErrno('ENOENT', op.run(this.#options))
    if (done === undefined) {
      this.#hasMissed = true
      return this.#fillFromParent(parts)
    }
    for (const [i, { offset, at, stored }] of parts.entries()) {
      for (const found of done.results[i]!) stored.push({ offset: at + found.offset - offset, data: found.data })
    }
  }

  async #fillFromParent(parts: readonly Wanted[]): Promise<void> {
    const { overlap } = this.#image.view
    const seen = parts.filter(({ at }) => at < overlap)
    if (seen.length === 0) return
    const parent = await (this.#parent ??= this.#openParent())
    await parent.#fill(seen.map(({ at, into, stored }) => ({ at, into: into.subarray(0, overlap - at), stored })))
  }

  async #openParent(): Promise<ContentReader> {
    const parent = new ContentReader(await this.#image.openParent(this.#options), this.#options)
    if (this.#mayExist !== undefined) parent.#mayExist = await existingObjects(parent.#image, this.#options)
    return parent
  }

  /** What was read is right only if nobody has removed it meanwhile. */
  async #confirm(): Promise<void> {
    const { id } = this.#image.view
    if (this.#hasMissed || id !== cls.HEAD) await expectNotRemoved(this.#image, id, this.#options)
    if (this.#parent !== undefined) await (await this.#parent).#confirm()
  }
}

/** A ReadOp with any number of these steps. */
interface SparseReads {
  sparseRead(options: { readonly offset: number; readonly into: Uint8Array }): SparseReads
  run(options: OpOptions): Promise<{ readonly results: readonly (readonly DataExtent[])[] }>
}

/** Small extents are read together, and large ones in parts. */
async function* batchesOf<Whole extends Extent>(
  extents: AsyncIterable<Whole> | Iterable<Whole>
): AsyncGenerator<readonly Part<Whole>[], void, undefined> {
  let batch: Part<Whole>[] = []
  let bytes = 0
  for await (const of of extents) {
    const end = of.offset + of.length
    let { offset } = of
    do {
      const length = Math.min(BATCH.bytes, end - offset)
      if (bytes + length > BATCH.bytes || batch.length === BATCH.parts) {
        yield batch
        batch = []
        bytes = 0
      }
      batch.push({ offset, length, of })
      bytes += length
      offset += length
    } while (offset < end)
  }
  if (batch.length > 0) yield batch
}

/** What was found, with the holes around it. */
function piecesOf({ at, into, stored }: Wanted): readonly Piece[] {
  const pieces: Piece[] = []
  let done = at
  for (const { offset, data } of stored.sort((a, b) => a.offset - b.offset)) {
    pieces.push(offset - done, data)
    done = offset + data.length
  }
  return [...pieces, at + into.length - done].filter(piece => piece !== 0)
}
