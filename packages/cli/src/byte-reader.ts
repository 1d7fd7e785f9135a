import { FileError } from './errors.js'

/** Buffered reader that reads an exact number of bytes at a time from a file or pipe. */
export class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #chunk: Uint8Array = new Uint8Array(0)
  #offset = 0
  readonly #unit: string

  /**
   * Creates a reader over a stream of chunks.
   * @param unit name of the unit being read, for error messages, such as `a packet`
   */
  constructor(chunks: AsyncIterable<Uint8Array>, unit: string) {
    this.#unit = unit
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** Returns the next `length` bytes if they are already buffered, otherwise undefined. */
  readBuffered(length: number): Uint8Array | undefined {
    const end = this.#offset + length
    if (end > this.#chunk.length) return undefined
    const bytes = this.#chunk.subarray(this.#offset, end)
    this.#offset = end
    return bytes
  }

  /**
   * Reads exactly `length` bytes, waiting for more input if necessary.
   * @returns the bytes, or undefined at end of input
   * @throws FileError if the input is truncated
   */
  async read(length: number): Promise<Uint8Array | undefined> {
    const ready = this.readBuffered(length)
    if (ready !== undefined) return ready
    const parts = [this.#chunk.subarray(this.#offset)]
    let buffered = parts[0]!.length
    while (buffered < length) {
      const next = await this.#chunks.next()
      if (next.done === true) {
        this.#chunk = new Uint8Array(0)
        this.#offset = 0
        if (buffered === 0) return undefined
        throw new FileError(`unexpected end of file in ${this.#unit}`)
      }
      parts.push(next.value)
      buffered += next.value.length
    }
    const last = parts.pop()!
    this.#offset = last.length - (buffered - length)
    this.#chunk = last
    return Buffer.concat([...parts, last.subarray(0, this.#offset)])
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }
}
