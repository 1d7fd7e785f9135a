import { Readable, Writable } from 'node:stream'
import { onAbort } from '@cephwire/internal'
import { READER_IDLE_TIMEOUT_MS } from './calls.js'
import type { Pool } from './pool.js'
import type { OpOptions } from './pool-options.js'

/** How to read or write an object as a stream. */
export interface StreamOptions extends OpOptions {
  /** Where to begin. Default: at the start. */
  readonly offset?: number
  /** Bytes of one request. Default: 4 MiB, as large objects of Ceph's own programs are. */
  readonly chunkBytes?: number
}

export const CHUNK_BYTES = 4 * 1024 * 1024
/** Requests of one stream that are on their way at the same time. */
const AHEAD = 4

/** Ends what a stream has asked for, with the stream or by the caller's signal. */
function controllerFor(signal: AbortSignal | undefined): AbortController {
  const controller = new AbortController()
  const stopWaiting = onAbort(signal, () => controller.abort(signal!.reason))
  controller.signal.addEventListener('abort', stopWaiting, { once: true })
  if (signal?.aborted === true) controller.abort(signal.reason)
  return controller
}

const OVER = new Error('The stream is over')

export function checkChunk(bytes: number): void {
  if (!(Number.isInteger(bytes) && bytes > 0)) throw new RangeError(`chunkBytes is ${bytes}, expected at least 1`)
}

/** Reads piece by piece, a few ahead of the reader. */
export function createReadStream(source: Pool, oid: string, options: StreamOptions = {}): Readable {
  const { offset = 0, chunkBytes = CHUNK_BYTES, ...op } = options
  checkChunk(chunkBytes)
  const { handle: pool, end } = source.begin(READER_IDLE_TIMEOUT_MS)
  const reading = controllerFor(op.signal)
  const { signal } = reading
  async function* chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    const asked: Promise<Uint8Array>[] = []
    let at = offset
    // An object that fits into the first answer costs one question.
    for (let ahead = 1; ; ahead = AHEAD) {
      while (asked.length < ahead) {
        const chunk = pool.read(oid, { offset: at, length: chunkBytes }, Object.assign({}, op, { signal }))
        // Nobody asks for it behind the end, or after an error.
        chunk.catch(() => undefined)
        asked.push(chunk)
        at += chunkBytes
      }
      const chunk = await asked.shift()!
      // close() need not wait for the reader to take the last chunk.
      if (chunk.length < chunkBytes) end()
      if (chunk.length > 0) yield chunk
      if (chunk.length < chunkBytes) return
    }
  }
  const stream = Readable.from(chunks(), { objectMode: false })
  const destroy = stream._destroy.bind(stream)
  // Node's own waits for the answer that is on its way.
  stream._destroy = (error, callback) => {
    reading.abort(error ?? OVER)
    end()
    destroy(error, callback)
  }
  return stream
}

/**
 * Replaces the object, piece by piece: up to the first piece it stays as it was, so a small one changes at once. `finish` comes
 * when the cluster has everything.
 */
export function createWriteStream(target: Pool, oid: string, given: StreamOptions = {}): Writable {
  const { offset = 0, chunkBytes: wanted = CHUNK_BYTES, ...options } = given
  checkChunk(wanted)
  const { handle: pool, touch, annotate, end } = target.begin(options.timeout)
  const chunkBytes = Math.ceil(wanted / pool.alignment) * pool.alignment
  const writing = controllerFor(options.signal)
  const op = { ...options, signal: writing.signal }
  const running = new Set<Promise<unknown>>()
  let failure: { readonly error: unknown } | undefined
  let at = offset
  /** What has come and is not on its way: a copy, since the caller may use its own buffers again. */
  let piece = Buffer.alloc(0)
  let filled = 0

  const fail = (error: unknown): void => {
    if (failure !== undefined) return
    failure = { error: annotate(error) }
    stream.destroy(error as Error)
  }
  /** Writes to one object are done in the order of the calls. */
  const begin = async (work: () => Promise<unknown>): Promise<void> => {
    while (running.size >= AHEAD) await Promise.race(running)
    if (failure !== undefined) throw failure.error
    const one = work()
      .catch(fail)
      .finally(() => running.delete(one))
    running.add(one)
  }
  const replace = (data: Uint8Array): Promise<unknown> => {
    if (offset === 0) return pool.writeFull(oid, data, op)
    const cut = pool.writeOp(oid).truncate(offset)
    return (data.length === 0 ? cut : cut.write(data, offset)).run(op)
  }
  const flush = async (): Promise<void> => {
    const [data, place] = [piece.subarray(0, filled), at]
    at += filled
    piece = Buffer.alloc(0)
    filled = 0
    if (place === offset) await begin(() => replace(data))
    else if (data.length > 0) await begin(() => pool.write(oid, data, place, op))
  }
  /** Takes as much as belongs to the present piece. */
  const take = (bytes: Uint8Array): number => {
    const length = Math.min(bytes.length, chunkBytes - filled)
    if (filled + length > piece.length) {
      // What comes after a whole piece is mostly another one.
      const likely = at > offset ? chunkBytes : 2 * piece.length
      const larger = Buffer.allocUnsafeSlow(Math.min(chunkBytes, Math.max(filled + length, likely)))
      larger.set(piece.subarray(0, filled))
      piece = larger
    }
    piece.set(bytes.subarray(0, length), filled)
    filled += length
    return length
  }
  const write = async (chunk: Uint8Array): Promise<void> => {
    touch()
    for (let from = 0; from < chunk.length;) {
      from += take(chunk.subarray(from))
      if (filled === chunkBytes) await flush()
    }
  }
  const settle = (done: Promise<void>, callback: (error?: Error | null) => void): void => {
    done.then(
      () => callback(),
      (error: unknown) => callback(error as Error)
    )
  }
  const stream: Writable = new Writable({
    highWaterMark: chunkBytes,
    write: (chunk: Uint8Array, _encoding, callback) => settle(write(chunk), callback),
    final: callback => {
      const finish = async (): Promise<void> => {
        await flush()
        await Promise.all(running)
        if (failure !== undefined) throw failure.error
      }
      settle(finish(), callback)
    },
    destroy: (error, callback) => {
      // What is not on its way yet must not come behind what others write now.
      failure ??= { error: error ?? new Error('The stream is destroyed') }
      writing.abort(OVER)
      end()
      callback(error)
    }
  })
  onAbort(writing.signal, () => fail(writing.signal.reason))
  return stream
}
