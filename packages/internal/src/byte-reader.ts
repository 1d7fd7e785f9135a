/** Returns the next chunk of a source, or undefined at its end. The chunk may be read directly into the buffer `rest`. */
export type NextChunk = (rest: Uint8Array) => Promise<Uint8Array | undefined>

/** Reads exact numbers of bytes from a source of chunks. It holds one chunk at a time, whose memory the source may then reuse. */
export class ByteReader {
  readonly #next: NextChunk
  /** Unread part of the current chunk; undefined at the end of the source. */
  #chunk: Uint8Array | undefined = new Uint8Array(0)
  #position = 0

  constructor(next: NextChunk) {
    this.#next = next
  }

  /** Number of bytes that have been read. */
  get position(): number {
    return this.#position
  }

  /** Returns the next `length` bytes as a view of the current chunk, or undefined if that chunk has fewer. */
  readBuffered(length: number): Uint8Array | undefined {
    if (this.#chunk === undefined || length > this.#chunk.length) return undefined
    const bytes = this.#chunk.subarray(0, length)
    this.#chunk = this.#chunk.subarray(length)
    this.#position += length
    return bytes
  }

  /**
   * Returns the next `length` bytes, as a view if one chunk has them all. It returns fewer only at the end of the source.
   * The source must bring its own memory, since it may get an empty buffer.
   */
  async take(length: number): Promise<Uint8Array> {
    if (length > 0 && this.#chunk?.length === 0) this.#chunk = await this.#next(this.#chunk)
    const buffered = this.readBuffered(length)
    if (buffered !== undefined) return buffered
    const bytes = Buffer.allocUnsafe(length)
    return bytes.subarray(0, await this.readUpTo(bytes))
  }

  /** Fills a buffer and returns the number of bytes read. A short read occurs only at the end of the source. */
  async readUpTo(into: Uint8Array): Promise<number> {
    let filled = 0
    while (filled < into.length && this.#chunk !== undefined) {
      if (this.#chunk.length === 0) {
        this.#chunk = await this.#next(into.subarray(filled))
        continue
      }
      const part = this.readBuffered(Math.min(this.#chunk.length, into.length - filled))!
      const isInPlace = part.buffer === into.buffer && part.byteOffset === into.byteOffset + filled
      if (!isInPlace) into.set(part, filled)
      filled += part.length
    }
    return filled
  }
}
