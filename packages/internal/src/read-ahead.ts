/*
  Read-ahead for streams

  The window is the number of bytes that the reader has taken lately, without the time that it has waited for reads. It therefore
  doubles with each round trip while the reader keeps up, and stays small for a slow reader. A reader that pauses loses its
  read-ahead, and the windows of all readers of the process share one limit.
*/
import { createSystemClock, setTimer } from './clock.js'
import type { Clock } from './clock.js'

const KiB = 1024
const MiB = 1024 * KiB
/** Default size of a chunk. */
const READ_CHUNK_BYTES = 128 * KiB
const MIN_READ_BYTES = 256 * KiB
/** Size of an object in the default layouts. */
const MAX_READ_BYTES = 4 * MiB
/** Limit on the sum of all windows. Each reader may have one read beyond it. */
const TOTAL_WINDOW_BYTES = 64 * MiB
/** Time constant with which the window forgets the bytes that the reader has taken. */
const DECAY_MS = 100
/** Time after which a reader counts as paused. */
const PAUSE_MS = 1000

/** Sum of the demands of all readers. */
let totalDemand = 0

/** Parameters of a {@link ReadAhead}. */
export interface ReadAheadInit {
  /** Fills a buffer from an offset on. Resolves to the number of bytes, which is smaller only at the end of the data. */
  readonly read: (into: Buffer, offset: number) => Promise<number>
  readonly start: number
  /** Offset after the last byte, or Infinity. */
  readonly end: number
  /** Size of each chunk but the last. Default: 128 KiB. */
  readonly chunkBytes?: number | undefined
  /** Size of each read. Default: 256 KiB to 4 MiB, depending on the window. */
  readonly readBytes?: number | undefined
  /** Maximum window, as a number of reads of the largest size. Default: 4. */
  readonly concurrency?: number | undefined
  readonly clock?: Clock | undefined
}

interface Read {
  readonly offset: number
  readonly buffer: Buffer
  readonly bytesRead: Promise<number>
}

/** Reads a range in chunks, which the reader may keep. A chunk never pins the larger buffer of a read. */
export class ReadAhead implements AsyncIterable<Buffer> {
  readonly #init: ReadAheadInit
  readonly #clock: Clock
  readonly #chunkBytes: number
  /** Consecutive reads, of which the first contains the position. */
  #reads: Read[] = []
  /** Buffer of the last consumed read, for the next read. */
  #spare: Buffer | undefined
  #position: number
  #end: number
  /** The window that this reader would get without other readers. */
  #demand = 0
  /** Time at which the reader got its last chunk; undefined while it waits for one. */
  #yieldedAt: number | undefined
  #cancelTimer: (() => void) | undefined

  constructor(init: ReadAheadInit) {
    this.#init = init
    this.#clock = init.clock ?? createSystemClock({ ref: false })
    this.#chunkBytes = Math.max(1, init.chunkBytes ?? READ_CHUNK_BYTES)
    this.#position = init.start
    this.#end = init.end
  }

  /** Whether the last chunk has been yielded. */
  get isDone(): boolean {
    return this.#position >= this.#end
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void, undefined> {
    try {
      while (!this.isDone) {
        const chunk = await this.#nextChunk()
        if (chunk.length === 0) return
        const yieldedAt = (this.#yieldedAt = this.#clock.now())
        this.#watchForPause()
        yield chunk
        this.#yieldedAt = undefined
        this.#setDemand((this.#demand + chunk.length) * Math.exp((yieldedAt - this.#clock.now()) / DECAY_MS))
      }
    } finally {
      this.#cancelTimer?.()
      this.#setDemand(0)
    }
  }

  async #nextChunk(): Promise<Buffer> {
    const chunkEnd = this.#position + this.#chunkBytes
    const parts: Buffer[] = []
    while (this.#position < Math.min(chunkEnd, this.#end)) {
      this.#fillWindow()
      const { offset, buffer, bytesRead } = this.#reads[0]!
      const length = await bytesRead
      if (length < buffer.length) this.#end = offset + length
      const part = buffer.subarray(this.#position - offset, Math.min(length, chunkEnd - offset))
      this.#position += part.length
      const isWhole = part.length === buffer.length
      parts.push(isWhole ? buffer : Buffer.from(part))
      if (this.#position < offset + buffer.length) continue
      this.#reads.shift()
      this.#spare = isWhole ? undefined : buffer
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
  }

  /** Starts the reads that fit into the window, and at least one. */
  #fillWindow(): void {
    const { read, readBytes } = this.#init
    const window = this.#demand * Math.min(1, TOTAL_WINDOW_BYTES / Math.max(1, totalDemand))
    // Aligned powers of two do not cross the boundary of an object.
    const wanted = Math.min(MAX_READ_BYTES, Math.max(MIN_READ_BYTES, this.#chunkBytes, window / 4))
    const size = readBytes ?? 2 ** Math.floor(Math.log2(wanted))
    for (;;) {
      const [first, last] = [this.#reads[0], this.#reads.at(-1)]
      const offset = last === undefined ? this.#position : last.offset + last.buffer.length
      const length = Math.min(readBytes ?? size - (offset % size), this.#end - offset)
      if (length <= 0 || (first !== undefined && offset + length - first.offset > window)) return
      const buffer = this.#spare?.length === length ? this.#spare : Buffer.allocUnsafe(length)
      this.#spare = undefined
      const bytesRead = read(buffer, offset)
      // A read beyond the end, after an error or before a pause is never awaited.
      bytesRead.catch(() => undefined)
      this.#reads.push({ offset, buffer, bytesRead })
    }
  }

  #setDemand(bytes: number): void {
    const { readBytes = MAX_READ_BYTES, concurrency = 4 } = this.#init
    const demand = Math.min(Math.ceil(bytes), readBytes * concurrency)
    totalDemand += demand - this.#demand
    this.#demand = demand
  }

  #watchForPause(delay = PAUSE_MS): void {
    this.#cancelTimer ??= setTimer(this.#clock, delay, () => {
      this.#cancelTimer = undefined
      if (this.#yieldedAt === undefined) return
      const left = this.#yieldedAt + PAUSE_MS - this.#clock.now()
      if (left > 0) return this.#watchForPause(left)
      this.#setDemand(0)
      this.#spare = undefined
      // One small read stays: a very slow reader would otherwise repeat it for each chunk.
      const maxBytes = this.#init.readBytes ?? MIN_READ_BYTES
      this.#reads = this.#reads.slice(0, 1).filter(({ buffer }) => buffer.length <= maxBytes)
    })
  }
}
