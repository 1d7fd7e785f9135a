/*
  Pipelined sparse writes for imports and copies
*/
import { DEFAULT_CONCURRENCY } from './bulk.js'
import { endOf } from './extents.js'
import { writeImage, zeroImage } from './image-writer.js'
import { isZero } from './output.js'
import { outOfRange } from './spec.js'
import { settleAll } from './wait.js'
import type { OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { BulkOptions } from './bulk.js'
import type { OwnedImage } from './maintenance.js'

/** Options shared by imports and copies. */
export interface SparseOptions {
  /** Block size in bytes for zero detection. All-zero blocks are left unallocated. Default: 4 KiB. */
  readonly sparseSize?: number | undefined
}

const DEFAULT_SPARSE_BYTES = 4096
/** Maximum size of one write buffer, in bytes. */
export const MAX_CHUNK_BYTES = 4 * 1024 * 1024
/** Number of writes after which a chunk takes no further range. Bounds the ops in flight for a diff of tiny records. */
const MAX_CHUNK_WRITES = 32

/** Throws a RangeError for a `sparseSize` of 0. */
export function checkSparseSize({ sparseSize }: SparseOptions, method: string): void {
  if (sparseSize === 0) throw outOfRange(method, 'option sparseSize: expected at least 1')
}

type WriterOptions = BulkOptions &
  SparseOptions & {
    /** Whether the destination is known to read as zeros, so that blocks of zeros need not be written. */
    readonly isEmpty?: boolean
  }

/** Runs `work` with a `SparseWriter`, then waits for all of its writes, even if `work` fails. */
export async function withSparseWriter<T>(
  image: OwnedImage,
  options: WriterOptions,
  work: (writer: SparseWriter) => Promise<T>
): Promise<T> {
  const writer = new SparseWriter(image, options)
  let result: T
  try {
    result = await work(writer)
  } catch (error) {
    await writer.drain().catch(() => undefined)
    throw error
  }
  await writer.drain()
  return result
}

/** The writes in flight to one aligned part of the image, which is at most as large as an object. */
interface Chunk {
  index: number
  /** Data of the writes, each at its offset in the chunk. Not allocated for a chunk that is only zeroed. */
  buffer?: Buffer
  readonly writes: Promise<void>[]
}

/**
 * Writer for imports and copies that leaves all-zero blocks unallocated. It writes in a sliding window of `concurrency`
 * chunks. The window limits memory use, and limits how much data an interrupted import can leave missing. Small writes
 * to one object share a chunk: they all wait for the same object map update, and would otherwise fill the window.
 */
export class SparseWriter {
  readonly #image: OwnedImage
  readonly #options: WriterOptions
  readonly #opOptions: OpOptions
  readonly #chunkBytes: number
  readonly #spareBuffers: Buffer[] = []
  /** Chunks in flight, oldest first. */
  readonly #window: Chunk[] = []
  /** End offset of the most recently submitted range. */
  #end = 0

  constructor(image: OwnedImage, options: WriterOptions) {
    this.#image = image
    this.#options = options
    this.#opOptions = { signal: options.signal, timeout: options.timeout }
    this.#chunkBytes = Math.min(MAX_CHUNK_BYTES, image.header.layout.objectSize)
  }

  /**
   * Submits the writes for a range of the image, without waiting for them to complete.
   *
   * @param fill fills the buffer with the data for an image offset and returns the byte count; a short count ends the
   *   range
   * @returns the offset after the last byte
   */
  async write(range: Extent, fill: (into: Buffer, offset: number) => Promise<number> | number): Promise<number> {
    let { offset } = range
    for (let isFull = true; isFull && offset < endOf(range);) {
      const start = offset % this.#chunkBytes
      const length = Math.min(endOf(range) - offset, this.#chunkBytes - start)
      const chunk = await this.#admit({ offset, length })
      chunk.buffer ??= this.#spareBuffers.pop() ?? Buffer.allocUnsafeSlow(this.#chunkBytes)
      const into = chunk.buffer.subarray(start, start + length)
      const filled = await fill(into, offset)
      for (const write of this.#writeRuns(offset, into.subarray(0, filled))) addWrite(chunk, write)
      offset += filled
      isFull = filled === length
    }
    return offset
  }

  /** Submits a request to zero a range of the image, without waiting for it to complete. */
  async zero(range: Extent): Promise<void> {
    if (this.#options.isEmpty === true) return
    const chunk = await this.#admit(range)
    addWrite(chunk, zeroImage(this.#image, range, this.#opOptions))
  }

  /** Waits for all writes, and throws the first error. */
  drain(): Promise<void> {
    return settleAll(this.#window.splice(0).map(chunk => this.#retire(chunk)))
  }

  /** Waits until the window has capacity for a range, and returns the chunk that takes its writes. */
  async #admit(range: Extent): Promise<Chunk> {
    const { signal, concurrency = DEFAULT_CONCURRENCY } = this.#options
    signal?.throwIfAborted()
    // A range that may overlap an earlier one must land after it.
    if (range.offset < this.#end) await this.drain()
    this.#end = endOf(range)
    const index = Math.floor(range.offset / this.#chunkBytes)
    const last = this.#window.at(-1)
    if (last?.writes.length === 0) last.index = index
    if (last?.index === index && last.writes.length < MAX_CHUNK_WRITES) return last
    if (this.#window.length >= concurrency) await this.#retire(this.#window.shift()!)
    const chunk = { index, writes: [] }
    this.#window.push(chunk)
    return chunk
  }

  async #retire({ writes, buffer }: Chunk): Promise<void> {
    await settleAll(writes)
    if (buffer !== undefined) this.#spareBuffers.push(buffer)
  }

  /**
   * Issues a write for each run of non-zero blocks in a buffer. Each run of all-zero blocks is zeroed in the
   * destination image, or skipped if that image is known to be empty.
   */
  #writeRuns(offset: number, data: Buffer): readonly Promise<void>[] {
    const { sparseSize = DEFAULT_SPARSE_BYTES, isEmpty = false } = this.#options
    const blockEnd = (at: number): number => Math.min(data.length, at + sparseSize - ((offset + at) % sparseSize))
    const isZeroAt = (at: number): boolean => data[at] === 0 && isZero(data.subarray(at, blockEnd(at)))
    const isAllZero = isZero(data)
    const writes: Promise<void>[] = []
    for (let start = 0, end; start < data.length; start = end) {
      const isHole = isAllZero || isZeroAt(start)
      end = isAllZero ? data.length : blockEnd(start)
      while (end < data.length && isZeroAt(end) === isHole) end = blockEnd(end)
      if (!isHole) writes.push(writeImage(this.#image, offset + start, data.subarray(start, end), this.#opOptions))
      else if (!isEmpty)
        writes.push(zeroImage(this.#image, { offset: offset + start, length: end - start }, this.#opOptions))
    }
    return writes
  }
}

function addWrite(chunk: Chunk, write: Promise<void>): void {
  // The error is rethrown when the chunk leaves the window.
  write.catch(() => undefined)
  chunk.writes.push(write)
}
