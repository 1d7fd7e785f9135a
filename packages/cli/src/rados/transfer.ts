import { createReadStream, createWriteStream } from 'node:fs'
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { whileTransferring } from '../terminal/transfer.js'
import { tried } from './failure.js'
import { printData, sizeOf } from './job.js'
import type { Readable } from 'node:stream'
import type { PoolJob } from './job.js'

/** Bytes of one request. */
const BLOCK = 4 * 1024 * 1024

/** Pools with erasure codes want multiples of their stripes. */
export function blockSize({ pool, flags }: PoolJob): number {
  const size = Math.max(1, sizeOf('block-size', flags.blockSize, BLOCK))
  return Math.ceil(size / pool.alignment) * pool.alignment
}

/** `get OBJECT FILE [--offset N]`: the file is made when the first bytes are there. */
export async function get(job: PoolJob): Promise<void> {
  const source = job.objects.createReadStream(job.words[0]!, {
    start: sizeOf('offset', job.flags.offset, 0),
    chunkBytes: blockSize(job),
    signal: job.io.signal
  })
  // Whoever waits for it hears of the error. After ^C, nobody does.
  source.on('error', () => undefined)
  const closed = new Promise(resolve => source.once('close', resolve))
  try {
    await receive(job, source)
  } finally {
    // A striped object is locked until then.
    source.destroy()
    await closed
  }
}

async function receive(job: PoolJob, source: Readable): Promise<void> {
  const { pool, io } = job
  const [oid = '', path = ''] = job.words
  const what = `error getting ${pool.name}/${oid}`
  let bytes = 0
  const counted = async function* (chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      bytes += chunk.length
      yield chunk
    }
  }
  const total = async (): Promise<number> =>
    (await job.objects.stat(oid, job.op)).size - sizeOf('offset', job.flags.offset, 0)
  const transfer = { label: `getting ${oid}`, bytes: () => bytes, total }
  if (path !== '-') {
    await tried(what, once(source, 'readable', { signal: io.signal }))
    const file = pipeline(source, counted, createWriteStream(path), { signal: io.signal })
    return whileTransferring(transfer, io, tried(what, file))
  }
  const copied = (async () => {
    for await (const chunk of counted(source as AsyncIterable<Uint8Array>)) await printData(io, chunk)
  })()
  await (io.stdout.isTTY === true ? tried(what, copied) : whileTransferring(transfer, io, tried(what, copied)))
}

/** `put OBJECT FILE [--offset N]`: without an offset the first piece replaces the object, so a small one changes at once. */
export async function put(job: PoolJob): Promise<void> {
  const { objects, flags } = job
  const [oid = ''] = job.words
  const from = sizeOf('offset', flags.offset, 0)
  await send(job, 'putting', async (piece, at, options) => {
    if (piece.length === 0) {
      await objects.writeFull(oid, piece, options)
      if (from > 0) await objects.truncate(oid, from, options)
    } else if (at === 0 && flags.offset === undefined) await objects.writeFull(oid, piece, options)
    else await objects.write(oid, piece, { offset: from + at, ...options })
  })
}

/** `append OBJECT FILE` */
export async function append(job: PoolJob): Promise<void> {
  const { objects, words } = job
  await send(job, 'appending', (piece, _at, options) => objects.append(words[0]!, piece, options))
}

/** Takes one piece of what is read. @param at its place in that */
type TakePiece = (piece: Uint8Array, at: number, options: { readonly signal: AbortSignal }) => Promise<unknown>

async function send(job: PoolJob, doing: string, take: TakePiece): Promise<void> {
  const { pool, io } = job
  const { signal } = io
  const [oid = '', path = ''] = job.words
  const size = blockSize(job)
  const input = path === '-' ? io.stdin : createReadStream(path, { highWaterMark: size, signal })
  const pieces = piecesOf(input, size)
  let at = 0
  const sent = (async () => {
    for (;;) {
      const next = await tried(`error reading input file ${path}`, pieces.next())
      if (next.done === true) return
      await tried(`error ${doing} ${pool.name}/${oid}`, take(next.value, at, { signal }))
      at += next.value.length
    }
  })()
  await whileTransferring({ label: `${doing} ${oid}`, bytes: () => at, total: () => fileSize(path) }, io, sent)
}

/** Returns undefined for stdin, pipes and devices. */
async function fileSize(path: string): Promise<number | undefined> {
  const stats = path === '-' ? undefined : await stat(path)
  return stats?.isFile() === true ? stats.size : undefined
}

/** Puts chunks of any length together to pieces of one size; the last may be shorter. Without any bytes it is empty. */
async function* piecesOf(input: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Uint8Array, void, undefined> {
  let waiting: Uint8Array[] = []
  let length = 0
  let isFirst = true
  for await (const chunk of input) {
    waiting.push(chunk)
    length += chunk.length
    if (length < size) continue
    const all = waiting.length === 1 ? waiting[0]! : Buffer.concat(waiting)
    let at = 0
    for (; all.length - at >= size; at += size) yield all.subarray(at, at + size)
    isFirst = false
    waiting = [all.subarray(at)]
    length -= at
  }
  if (length > 0 || isFirst) yield Buffer.concat(waiting)
}
