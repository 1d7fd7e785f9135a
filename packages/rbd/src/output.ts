/*
  Where an export goes: to a stream, a function or a file.
*/
import { randomUUID } from 'node:crypto'
import { lstatSync } from 'node:fs'
import { link, open, rename, rm } from 'node:fs/promises'
import { constants } from 'node:os'
import { Readable } from 'node:stream'
import { onAbort, toBuffer } from '@cephwire/internal'
import { invalidArgument } from './spec.js'
import type { FileHandle } from 'node:fs/promises'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions } from '@cephwire/rados'
import type { Piece } from './content.js'

/** An export in batches. The bytes of one are written over when the next is asked for. */
export type Exported = AsyncGenerator<readonly Piece[], void, undefined>

/** The path of a new file, or a function that receives the chunks in order. The next chunk waits for the function's promise. */
export type Destination = string | ((chunk: Buffer) => Promise<void> | void)

/** Option of `Image#exportTo()` and `Image#exportDiffTo()`. */
export interface DestinationOptions {
  /**
   * Whether a function receives views of reused memory, which saves a copy. It must then not modify a chunk, nor use it after its
   * promise has settled. `stream.write(chunk)` does that unless its callback is awaited. Default: false.
   */
  readonly reuseChunks?: boolean | undefined
}

export const destinationKinds = { reuseChunks: 'boolean' } as const satisfies OptionKinds<DestinationOptions>

const ZEROS = Buffer.alloc(1024 * 1024)
/** So many zeros in a row become a hole in a file. */
const BLOCK = 64 * 1024
/** Bytes after which the disk is told to begin with them. */
const SYNC_BYTES = 32 * 1024 * 1024

export function isZero(piece: Piece): boolean {
  if (typeof piece === 'number') return true
  for (let at = 0; at < piece.length; at += ZEROS.length) {
    const length = Math.min(ZEROS.length, piece.length - at)
    if (piece[at] !== 0 || ZEROS.compare(piece, at, at + length, 0, length) !== 0) return false
  }
  return true
}

async function* chunksOf(exported: Exported): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const pieces of exported) {
    for (const piece of pieces) {
      if (typeof piece !== 'number') yield piece
      else for (let left = piece; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, left)
    }
  }
}

/** Yields Buffers that belong to the consumer. They are small, so that the garbage collector frees them soon. */
async function* copiesOf(exported: Exported): AsyncGenerator<Buffer, void, undefined> {
  const size = 4 * BLOCK
  for await (const chunk of chunksOf(exported)) {
    for (let at = 0; at < chunk.length; at += size) yield Buffer.from(chunk.subarray(at, at + size))
  }
}

/** Returns a stream of Buffers that belong to its reader. */
export function streamOf(exported: Exported, signal: AbortSignal | undefined): Readable {
  const stream = Readable.from(copiesOf(exported), { objectMode: false })
  // A paused stream has no op in flight that would notice the abort.
  const unsubscribe = onAbort(signal, () => stream.destroy(signal!.reason as Error))
  return stream.once('close', unsubscribe)
}

/** @throws TypeError */
export function checkDestination(destination: unknown, method: string): void {
  if (typeof destination === 'string' || typeof destination === 'function') return
  throw invalidArgument(method, 'expected a path or a function. For a stream, use pipeline() with export()')
}

/** @throws errors of the file system, and of the function; the signal's reason */
export async function writeTo(
  destination: Destination,
  exported: Exported,
  { signal, reuseChunks = false }: OpOptions & DestinationOptions
): Promise<void> {
  signal?.throwIfAborted()
  if (typeof destination === 'string') return writeFile(destination, exported)
  for await (const chunk of (reuseChunks ? chunksOf : copiesOf)(exported)) await destination(toBuffer(chunk))
}

/** The file has another name until it is whole, and on the disk. */
async function writeFile(path: string, exported: Exported): Promise<void> {
  expectNoFile(path)
  const part = `${path}.${randomUUID().slice(0, 8)}.part`
  const file = await open(part, 'wx')
  try {
    await fill(file, exported).finally(() => file.close())
    // A link never replaces a file that somebody has made meanwhile. Some file systems have no links.
    await link(part, path).catch(() => {
      expectNoFile(path)
      return rename(part, path)
    })
  } finally {
    await rm(part, { force: true })
  }
}

function expectNoFile(path: string): void {
  // A dangling symbolic link counts, too: rename() would replace it.
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return
  const facts = { errno: -constants.errno.EEXIST, code: 'EEXIST', path }
  throw Object.assign(new Error(`EEXIST: file already exists, export '${path}'`), facts)
}

async function fill(file: FileHandle, exported: Exported): Promise<void> {
  let at = 0
  let unsynced = 0
  let syncing: Promise<void> | undefined
  for await (const pieces of exported) {
    for (const run of runsOf(pieces)) {
      const written = await writeAll(file, run.data, at)
      at += written + run.zeros
      unsynced += written
    }
    // The disk works while the cluster does, so that little is left for the end.
    if (unsynced < SYNC_BYTES || syncing !== undefined) continue
    unsynced = 0
    syncing = file.datasync()
    // One that fails stays for the end: the kernel reports a lost write only once.
    syncing.then(
      () => (syncing = undefined),
      () => undefined
    )
  }
  await file.truncate(at)
  await Promise.all([syncing, file.datasync()])
}

/** Bytes that are written at once, each with the hole after them. */
function runsOf(pieces: readonly Piece[]): readonly { readonly data: Uint8Array[]; readonly zeros: number }[] {
  const runs = [{ data: [] as Uint8Array[], zeros: 0 }]
  const add = (piece: Piece): void => {
    const last = runs.at(-1)!
    if (typeof piece === 'number') last.zeros += piece
    else if (last.zeros === 0) last.data.push(piece)
    else runs.push({ data: [piece], zeros: 0 })
  }
  for (const piece of pieces) {
    if (typeof piece === 'number') add(piece)
    else {
      for (let at = 0; at < piece.length; at += BLOCK) {
        const block = piece.subarray(at, at + BLOCK)
        add(isZero(block) ? block.length : block)
      }
    }
  }
  return runs
}

/** One write may take only a part. @returns how many bytes they are */
async function writeAll(file: FileHandle, data: Uint8Array[], at: number): Promise<number> {
  const length = data.reduce((sum, { length }) => sum + length, 0)
  for (let done = 0; done < length;) {
    const rest = done === 0 ? data : [Buffer.concat(data).subarray(done)]
    done += (await file.writev(rest, at + done)).bytesWritten
  }
  return length
}
