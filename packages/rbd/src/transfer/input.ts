/*
  Sources of an import: a file or a stream
*/
import { open } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { isUint8Array } from 'node:util/types'
import { invalidType, invalidValue, raceSignal } from '@cephwire/internal'
import { ByteReader } from '@cephwire/internal/streams'
import { Errno } from '@cephwire/codec'
import { RadosError } from '@cephwire/rados'
import type { NextChunk } from '@cephwire/internal/streams'
import type { FileHandle } from 'node:fs/promises'
import type { Readable } from 'node:stream'

/**
 * Source of an import: a file path, a `file:` URL, or an async iterable of chunks such as a Readable or a web
 * ReadableStream. The source may reuse a chunk's memory once the next chunk is requested.
 */
export type Source = string | URL | AsyncIterable<Uint8Array>

/** Size in bytes of the buffer that an import uses for small reads from a file. Larger reads bypass this buffer. */
const FILE_BUFFER_BYTES = 1024 * 1024

const NO_OBJECT = { pool: '', oid: '' }

/** Creates the error for an import stream that is truncated, corrupt or unsuitable. */
export const streamError = (errno: keyof typeof Errno, what: string): RadosError =>
  new RadosError(Errno[errno], NO_OBJECT, what)

/** Returns whether a value is a URL. jsdom replaces the global class, so the result of `pathToFileURL()` is no instance of it. */
export const isUrl = (value: unknown): value is URL => typeof (value as Partial<URL> | undefined)?.href === 'string'

export const isPath = (source: Source): source is string | URL => typeof source === 'string' || isUrl(source)

/**
 * Streams and iterators that an import has already consumed. They are tracked because a second import would see them as
 * empty.
 */
const usedSources = new WeakSet<object>()

/**
 * Validates the source of an import.
 * @throws TypeError for an invalid source, including a non-`file:` URL or a stream that has already been consumed
 */
export function checkSource(source: Source, method: string): void {
  if (isUrl(source)) fileURLToPath(source)
  else if (typeof source !== 'string' && !(Symbol.asyncIterator in Object(source))) {
    throw invalidValue(`${method}(): expected a path or a readable stream. For a Buffer, use Readable.from()`)
  } else if (typeof source !== 'string' && (usedSources.has(source) || (source as Partial<Readable>).readableEnded)) {
    throw invalidValue(`${method}(): the stream has already been consumed: open a new one`)
  }
}

/** Opens the file or stream to import, and runs `work` on it. If the source is a stream, it is destroyed afterwards. */
export async function withInput<T>(
  source: Source,
  signal: AbortSignal | undefined,
  work: (input: Input) => Promise<T>
): Promise<T> {
  if (isPath(source)) return withFile(await open(source), signal, work)
  const chunks = source[Symbol.asyncIterator]()
  // Other iterables may be restartable.
  if ('next' in source || 'pipe' in source || 'getReader' in source) usedSources.add(source)
  // A Readable has no error listener until its first chunk is requested.
  let first: Promise<IteratorResult<Uint8Array>> | undefined = chunks.next()
  first.catch(() => undefined)
  const next = async (): Promise<Uint8Array | undefined> => {
    const requested = first ?? chunks.next()
    first = undefined
    const result = await requested
    if (result.done === true) return undefined
    if (isUint8Array(result.value)) return result.value
    throw invalidType('The source must yield Buffers or Uint8Arrays')
  }
  try {
    return await work(new Input(next, undefined, signal))
  } finally {
    // Not awaited: return() waits for a pending next(), which a stalled source never settles.
    chunks.return?.().catch(() => undefined)
    ;(source as { destroy?: () => void }).destroy?.()
  }
}

async function withFile<T>(
  file: FileHandle,
  signal: AbortSignal | undefined,
  work: (input: Input) => Promise<T>
): Promise<T> {
  try {
    const stats = await file.stat()
    // Reading a directory fails with EISDIR, before anything is created.
    if (stats.isDirectory()) await file.read()
    const buffer = Buffer.allocUnsafeSlow(FILE_BUFFER_BYTES)
    const next = async (rest: Uint8Array): Promise<Uint8Array | undefined> => {
      const into = rest.length >= buffer.length ? rest : buffer
      const { bytesRead } = await file.read(into, 0, into.length, null)
      return bytesRead === 0 ? undefined : into.subarray(0, bytesRead)
    }
    // Files in /proc report a size of 0.
    return await work(new Input(next, stats.isFile() && stats.size > 0 ? stats.size : undefined, signal))
  } finally {
    // close() waits for a pending read, which a stalled FIFO never completes.
    const closed = file.close()
    if (signal?.aborted === true) closed.catch(() => undefined)
    else await closed
  }
}

/** Reads an import source sequentially, buffering one chunk at a time. */
export class Input extends ByteReader {
  /** Size of the import source in bytes if it is a regular file; undefined for streams, pipes and devices. */
  readonly size: number | undefined
  readonly #signal: AbortSignal | undefined

  constructor(next: NextChunk, size: number | undefined, signal: AbortSignal | undefined) {
    super(rest => raceSignal(next(rest), signal))
    this.size = size
    this.#signal = signal
  }

  override async readUpTo(into: Uint8Array): Promise<number> {
    this.#signal?.throwIfAborted()
    return await super.readUpTo(into)
  }

  /**
   * Reads from the import source until the buffer is full.
   * @throws RadosError with EBADMSG if the source ends first
   */
  async readInto(into: Uint8Array): Promise<void> {
    if ((await this.readUpTo(into)) === into.length) return
    throw streamError('EBADMSG', `The stream is truncated: it ends after ${this.position} bytes`)
  }

  /** Reads the next `length` bytes into a new buffer. The caller is responsible for bounding `length`. */
  async read(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length)
    await this.readInto(bytes)
    return bytes
  }

  /** Discards the next `length` bytes. */
  async skip(length: number): Promise<void> {
    const scratch = Buffer.allocUnsafe(Math.min(length, FILE_BUFFER_BYTES))
    for (let left = length; left > 0; left -= scratch.length) await this.readInto(scratch.subarray(0, left))
  }
}
