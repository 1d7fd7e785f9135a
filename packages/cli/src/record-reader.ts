import { ByteReader } from '@cephwire/internal/streams'
import { FileError } from './errors.js'

/** Reads the records of a file or pipe. */
export class RecordReader extends ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array, unknown>
  readonly #unit: string

  /** @param unit name of a record in error messages, such as `a packet` */
  constructor(source: AsyncIterable<Uint8Array>, unit: string) {
    const chunks: AsyncIterator<Uint8Array, unknown> = source[Symbol.asyncIterator]()
    super(() => chunks.next().then(next => (next.done === true ? undefined : next.value)))
    this.#chunks = chunks
    this.#unit = unit
  }

  /**
   * Reads exactly `length` bytes, or returns undefined at the end of the input.
   * @throws FileError if the input is truncated
   */
  async read(length: number): Promise<Uint8Array | undefined> {
    const buffered = this.readBuffered(length)
    if (buffered !== undefined) return buffered
    const bytes = Buffer.allocUnsafe(length)
    const filled = await this.readUpTo(bytes)
    if (filled > 0 && filled < length) throw new FileError(`unexpected end of file in ${this.#unit}`)
    return filled === length ? bytes : undefined
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }
}
