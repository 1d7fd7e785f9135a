/*
  Read-ahead for the small sequential reads of a file handle

  All data is read under one cache lease, and is dropped when that lease ends. A read that the read-ahead cannot serve in full, for
  whatever reason, goes to the OSDs, and so reports its own error and finds the end of the file by itself.
*/
import { setTimer } from '@cephwire/internal'
import { ReadAhead } from '@cephwire/internal/streams'
import { diagnoseOps } from '@cephwire/rados/internal'
import { Call } from '../core/call.ts'
import { objectPrefix } from './objects.ts'
import type { Extent } from '@cephwire/rados'
import type { CacheLease } from '../caps/open-file.ts'
import type { Client } from '../client/client.ts'
import type { TimeoutCause } from '../core/errors.ts'
import type { FileId } from './objects.ts'

/** Size of the largest read that is served from read-ahead. Beyond it, the copy costs more than an op. */
const MAX_READ_BYTES = 256 * 1024
/** Number of adjacent reads that start the read-ahead. Two are often just a header and its record. */
const MIN_STREAK = 3
/** The same after a read-ahead that has served less than MIN_USEFUL_BYTES, as it does for a slow reader or for short runs between seeks. */
const MIN_STREAK_AFTER_WASTE = 64
const MIN_USEFUL_BYTES = 64 * 1024
/** Time within which the handle has to consume a chunk, or its read-ahead is dropped. */
const CHUNK_LIFETIME_MS = 1000
/** Maximum number of handles of one client that read ahead. Each holds a chunk beside its window. */
const MAX_READ_AHEADS = 32
const NO_BYTES: Buffer = Buffer.alloc(0)

/** The file of a handle. */
export interface ReadSource {
  readonly client: Client
  readonly inode: FileId
  /** Resolves to the bytes of a range, which are fewer only at the end of the file. */
  readonly read: (call: Call, range: Extent) => Promise<Buffer>
}

/** Hands out the chunks of a {@link ReadAhead} in the sizes of the reads, which may be concurrent. */
class Cursor {
  /** Offset after the bytes that have been requested. */
  position: number
  isStopped = false
  readonly #source: ReadSource
  readonly #lease: CacheLease
  readonly #start: number
  readonly #end: number
  readonly #controller = new AbortController()
  #chunks: AsyncGenerator<Buffer, void, undefined> | undefined
  #chunk = NO_BYTES
  /** Number of bytes of the chunk that have been handed out. */
  #taken = 0
  /** The last read that waits for a chunk. */
  #lastRead: Promise<unknown> | undefined
  #cancelTimer: (() => void) | undefined

  constructor(source: ReadSource, call: Call, lease: CacheLease, start: number, end: number) {
    const { client } = source
    this.position = start
    this.#source = source
    this.#lease = lease
    this.#start = start
    this.#end = end
    // Each read that waits has its own signal and timeout.
    const background = new Call(client.calls, call, { signal: this.#controller.signal, timeout: 0 })
    const read = (offset: number, length: number): Promise<Buffer> => source.read(background, { offset, length })
    // Concurrent reads would otherwise wait for the window to grow, with one round trip for each doubling.
    const awaitedEnd = (): number => this.position
    this.#chunks = new ReadAhead({ read, start, end, awaitedEnd, clock: client.calls.clock })[Symbol.asyncIterator]()
    lease.onEnd.add(this.stop)
    client.readAheadCount++
  }

  /** Whether the handle has requested only a small part of the first chunk. */
  get isWasted(): boolean {
    return this.position < Math.min(this.#start + MIN_USEFUL_BYTES, this.#end)
  }

  /** Fills a buffer with the next bytes. The result is false if the cursor stops before it has them all. */
  read(call: Call, into: Uint8Array): Promise<boolean> | boolean {
    this.position += into.length
    if (this.#lastRead !== undefined || this.#chunk.length - this.#taken < into.length) return this.#wait(call, into)
    into.set(this.#takePart(into.length))
    if (this.position === this.#end) this.stop()
    return true
  }

  /** Drops the data, and aborts the ops in flight, so that no revoke waits for them. Idempotent. */
  readonly stop = (): void => {
    if (this.isStopped) return
    this.isStopped = true
    this.#lease.onEnd.delete(this.stop)
    this.#source.client.readAheadCount--
    this.#cancelTimer?.()
    this.#controller.abort()
    void this.#chunks!.return()
    this.#chunks = undefined
    this.#chunk = NO_BYTES
  }

  async #wait(call: Call, into: Uint8Array): Promise<boolean> {
    const isLast = this.position === this.#end
    const taking = Promise.resolve(this.#lastRead).then(() => this.#take(into.length))
    this.#lastRead = taking
    try {
      // The bytes are copied only after the wait, since a call that has ended must not write into its buffer.
      const parts = await call.waitFor(taking, () => this.#diagnose())
      let at = 0
      for (const part of parts ?? []) {
        into.set(part, at)
        at += part.length
      }
      if (isLast) this.stop()
      return parts !== undefined
    } catch (error) {
      this.stop()
      throw error
    } finally {
      if (this.#lastRead === taking) this.#lastRead = undefined
    }
  }

  async #take(length: number): Promise<Buffer[] | undefined> {
    const parts: Buffer[] = []
    for (let left = length; left > 0; left -= parts.at(-1)!.length) {
      if (this.#taken === this.#chunk.length) await this.#nextChunk()
      if (this.isStopped) return undefined
      parts.push(this.#takePart(left))
    }
    return parts
  }

  #takePart(maxBytes: number): Buffer {
    const part = this.#chunk.subarray(this.#taken, this.#taken + maxBytes)
    this.#taken += part.length
    return part
  }

  async #nextChunk(): Promise<void> {
    this.#cancelTimer?.()
    const next = await this.#chunks?.next().catch(() => undefined)
    if (next?.done !== false || this.isStopped) return this.stop()
    this.#chunk = next.value
    this.#taken = 0
    this.#cancelTimer = setTimer(this.#source.client.calls.clock, CHUNK_LIFETIME_MS, this.stop)
  }

  #diagnose(): TimeoutCause {
    const { client, inode } = this.#source
    const cause = diagnoseOps(client.rados, ({ oid }) => oid.startsWith(objectPrefix(inode)))
    const hint = cause?.hint ?? 'no OSD has replied to a read of the file (see ceph health detail)'
    return { reason: cause?.reason === 'refused' ? 'refused' : 'osd', hint }
  }
}

/** Detects that a handle reads sequentially, and then serves its reads from read-ahead. */
export class SequentialReads {
  readonly #source: ReadSource
  #cursor: Cursor | undefined
  /** The adjacent reads under one lease that end with the latest read. */
  #streak: { readonly lease: CacheLease; count: number; end: number } | undefined

  constructor(source: ReadSource) {
    this.#source = source
  }

  /**
   * Fills a buffer whose range lies within the file. The result is false if the caller has to read from the OSDs.
   * @param size size of the file
   */
  read(call: Call, into: Uint8Array, position: number, lease: CacheLease, size: number): Promise<boolean> | boolean {
    if (into.length > MAX_READ_BYTES) return false
    if (this.#cursor?.isStopped === false && this.#cursor.position === position) return this.#cursor.read(call, into)
    if (this.#streak?.lease !== lease || this.#streak.end !== position) this.#streak = { lease, count: 0, end: 0 }
    this.#streak.end = position + into.length
    const minStreak = this.#cursor?.isWasted === true ? MIN_STREAK_AFTER_WASTE : MIN_STREAK
    if (++this.#streak.count < minStreak || this.#streak.end === size) return false
    this.stop()
    if (this.#source.client.readAheadCount >= MAX_READ_AHEADS) return false
    this.#cursor = new Cursor(this.#source, call, lease, position, size)
    return this.#cursor.read(call, into)
  }

  /** Drops the data that was read ahead. */
  stop(): void {
    this.#cursor?.stop()
    this.#streak = undefined
  }
}
