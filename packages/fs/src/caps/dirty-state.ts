/*
  The size and the mtime of an open file between a write and the acknowledgement of its flush

  Writes are counted: completed ≥ sent ≥ acknowledged. A flush covers all writes that have completed when it is sent.
  Two marks on that count say how far a flush has to be sent now (due), and how far sync() and close() wait (awaited).
*/
import { utimeFromMillis } from '@cephwire/codec'
import type { Utime } from '@cephwire/codec'
import type { InodeStat } from '@cephwire/messages/internal/mds'

const NO_TIME: Utime = { sec: 0, nsec: 0 }

const latest = (a: Utime, b: Utime): Utime => ((a.sec - b.sec || a.nsec - b.nsec) > 0 ? a : b)

/** Tracks the unflushed writes of an open file: the dirty and flushing caps of libcephfs. */
export class DirtyState {
  /** Highest end of the unflushed writes. */
  end = 0
  /** Time of the latest unflushed write. */
  mtime = NO_TIME
  #completed = 0
  /** Value of `#completed` that sync() and close() wait for. It is lower only after `markDirty({ isAwaited: false })`. */
  #awaited = 0
  /** Number of writes whose flush must not be deferred. */
  #due = 0
  #sent = 0
  #acknowledged = 0
  /** Number of writes that each flush in flight covers, by tid. */
  readonly #inFlight = new Map<bigint, number>()

  /** Whether nothing is left to flush, and no acknowledgement is outstanding. */
  get isClean(): boolean {
    return this.#acknowledged === this.#completed
  }

  /**
   * Whether the MDS has the size and the mtime of all completed writes. Unlike `isClean`, this ignores a flush that
   * carries no write and is not awaited.
   */
  get isStored(): boolean {
    return this.#acknowledged >= this.#awaited
  }

  /** Whether a write has completed since the last flush was sent. */
  get hasUnsent(): boolean {
    return this.#completed > this.#sent
  }

  /** Whether a requested flush has not been sent yet. */
  get isDue(): boolean {
    return this.#due > this.#sent
  }

  get isFlushing(): boolean {
    return this.#inFlight.size > 0
  }

  /** Records a completed write that ends at the offset `end`. */
  addWrite(end: number): void {
    this.end = Math.max(this.end, end)
    this.mtime = utimeFromMillis(Date.now())
    this.markDirty()
  }

  /** Requires another flush, even if nothing has been written. */
  markDirty({ isAwaited = true } = {}): void {
    this.#completed++
    if (isAwaited) this.#awaited = this.#completed
  }

  /** Requests a flush of the completed writes. Returns a function that tells whether the MDS has acknowledged them. */
  requestFlush(): () => boolean {
    this.#due = this.#completed
    const target = this.#awaited
    return () => this.#acknowledged >= target
  }

  startFlush(tid: bigint): void {
    this.#sent = this.#completed
    this.#inFlight.set(tid, this.#sent)
  }

  acknowledge(tid: bigint): void {
    this.#acknowledged = Math.max(this.#acknowledged, this.#inFlight.get(tid) ?? 0)
    this.#inFlight.delete(tid)
    if (!this.isStored) return
    this.end = 0
    this.mtime = NO_TIME
  }

  /** Forgets the flushes in flight, so that their writes are flushed again. */
  requeue(): void {
    this.#sent = this.#acknowledged
    this.#inFlight.clear()
  }

  /** Treats all completed writes as flushed. */
  discard(): void {
    this.#acknowledged = this.#completed
    this.end = 0
    this.mtime = NO_TIME
    this.requeue()
  }

  /** Leaves the time of the completed writes out of the next flush. */
  discardMtime(): void {
    this.mtime = NO_TIME
  }

  /** Returns an inode with the times of the unflushed writes, and the given size. */
  applyTo(inode: InodeStat, size: number): InodeStat {
    const mtime = latest(inode.mtime, this.mtime)
    return { ...inode, size: BigInt(size), mtime, ctime: latest(inode.ctime, mtime) }
  }
}
