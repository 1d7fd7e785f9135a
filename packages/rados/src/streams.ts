import { Readable, Writable } from 'node:stream'
import { checkOptions, onAbort } from '@cephwire/internal'
import { READER_IDLE_TIMEOUT_MS } from './calls.js'
import { checkName, wholeOutcome } from './io-context.js'
import { getKinds, opKinds } from './pool-options.js'
import * as steps from './steps.js'
import type { OptionKinds } from '@cephwire/internal'
import type { IoContext } from './io-context.js'
import type { OpOptions, ReadOpOptions } from './pool-options.js'

/** Options of `Pool#createWriteStream()`. `timeout` applies to each request, and `signal` destroys the stream with its reason. */
export interface WriteStreamOptions extends OpOptions {
  /** Offset of the first byte. Default: 0. */
  readonly start?: number | undefined
  /** Size of one request in bytes. Default: 4 MiB. */
  readonly chunkBytes?: number | undefined
}

/** Options of `Striper#createReadStream()`. */
export interface RangeStreamOptions extends WriteStreamOptions {
  /** Offset of the last byte, inclusive. Default: Infinity. */
  readonly end?: number | undefined
  /** Emits strings in this encoding. Default: Buffers. */
  readonly encoding?: BufferEncoding | null | undefined
}

/** Options of `Pool#createReadStream()`. */
export interface ReadStreamOptions extends RangeStreamOptions, ReadOpOptions {}

const writeStreamKinds = {
  start: 'size',
  chunkBytes: 'size',
  ...opKinds
} as const satisfies OptionKinds<WriteStreamOptions>

export const rangeStreamKinds = {
  ...writeStreamKinds,
  end: 'any',
  encoding: 'encoding'
} as const satisfies OptionKinds<RangeStreamOptions>

const readStreamKinds = { ...rangeStreamKinds, ...getKinds } as const satisfies OptionKinds<ReadStreamOptions>

const CHUNK_BYTES = 4 * 1024 * 1024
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

/** Applies the defaults, and returns the half-open range of a stream. @throws TypeError; RangeError */
export function rangeOf({ start = 0, end = Infinity, chunkBytes = CHUNK_BYTES }: RangeStreamOptions): {
  readonly start: number
  readonly stop: number
  readonly chunkBytes: number
} {
  if (chunkBytes === 0) throw new RangeError('chunkBytes is 0, expected at least 1')
  if (typeof end !== 'number') throw new TypeError(`The option end must be a number, not ${typeof end}`)
  if (!(end >= start && (Number.isSafeInteger(end) || end === Infinity))) {
    throw new RangeError(`The option end is ${end}: expected a whole number of at least start (${start})`)
  }
  return { start, stop: end + 1, chunkBytes }
}

/** Reads chunk by chunk, with read-ahead. */
export function createReadStream(source: IoContext, oid: string, options: ReadStreamOptions = {}): Readable {
  checkOptions(options, readStreamKinds, 'pool.createReadStream')
  checkName(oid, 'object')
  const { start, stop, chunkBytes } = rangeOf(options)
  const { handle: io, end } = source.begin(READER_IDLE_TIMEOUT_MS)
  const reading = controllerFor(options.signal)
  const op = { ...options, signal: reading.signal }
  async function* chunks(): AsyncGenerator<Buffer, void, undefined> {
    const requested: Promise<Buffer>[] = []
    let offset = start
    // An object that fits into the first chunk costs one request.
    for (let ahead = 1; ; ahead = AHEAD) {
      for (; requested.length < ahead && offset < stop; offset += chunkBytes) {
        const chunk = io.get('read', oid, steps.read({ offset, length: Math.min(chunkBytes, stop - offset) }), op)
        // A chunk beyond the end, or after an error, is never awaited.
        chunk.catch(() => undefined)
        requested.push(chunk)
      }
      const chunk = await requested.shift()!
      const isLast = chunk.length < chunkBytes || (requested.length === 0 && offset >= stop)
      // close() need not wait for the reader to take the last chunk.
      if (isLast) end()
      if (chunk.length > 0) yield chunk
      if (isLast) return
    }
  }
  const stream = Readable.from(chunks(), { objectMode: false, encoding: options.encoding ?? undefined })
  const destroy = stream._destroy.bind(stream)
  // Node's own waits for the answer that is on its way.
  stream._destroy = (error, callback) => {
    reading.abort(error ?? OVER)
    end()
    destroy(error, callback)
  }
  onAbort(reading.signal, () => stream.destroy(reading.signal.reason as Error))
  return stream
}

/**
 * Replaces the object, piece by piece: up to the first piece it stays as it was, so a small one changes at once. `finish` comes
 * when the cluster has everything.
 */
export function createWriteStream(target: IoContext, oid: string, options: WriteStreamOptions = {}): Writable {
  checkOptions(options, writeStreamKinds, 'pool.createWriteStream')
  checkName(oid, 'object')
  const { start: offset, chunkBytes: wanted } = rangeOf(options)
  const { handle: io, touch, annotate, end } = target.begin(options.timeout)
  const chunkBytes = Math.ceil(wanted / io.alignment) * io.alignment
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
    if (offset === 0) return io.change('writeFull', oid, steps.writeFull(data), op)
    const write = data.length === 0 ? [] : [steps.write(data, offset)]
    return io.run('writeOp', oid, [steps.truncate(offset), ...write], wholeOutcome, op)
  }
  const flush = async (): Promise<void> => {
    const [data, place] = [piece.subarray(0, filled), at]
    at += filled
    piece = Buffer.alloc(0)
    filled = 0
    if (place === offset) await begin(() => replace(data))
    else if (data.length > 0) await begin(() => io.change('write', oid, steps.write(data, place), op))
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
