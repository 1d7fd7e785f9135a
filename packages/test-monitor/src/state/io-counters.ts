import type { Clock } from '@cephwire/messenger'

/** Counts of client reads and writes, and of the bytes transferred. */
export interface IoStats {
  readonly reads: number
  readonly readBytes: number
  readonly writes: number
  readonly writeBytes: number
}

export const noIo: IoStats = { reads: 0, readBytes: 0, writes: 0, writeBytes: 0 }

/** Seconds over which the rate is averaged. */
const RATE_WINDOW_S = 5

const add = (a: IoStats, b: IoStats): IoStats => ({
  reads: a.reads + b.reads,
  readBytes: a.readBytes + b.readBytes,
  writes: a.writes + b.writes,
  writeBytes: a.writeBytes + b.writeBytes
})

/** Counts the operations that the OSDs execute. */
export class IoCounters {
  readonly #clock: Clock
  readonly #byPool = new Map<bigint, IoStats>()
  /** I/O totals within the rate window, in one-second buckets. */
  readonly #bySecond = new Map<number, IoStats>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  count(pool: bigint, kind: 'read' | 'write', bytes: number): void {
    const op = kind === 'read' ? { ...noIo, reads: 1, readBytes: bytes } : { ...noIo, writes: 1, writeBytes: bytes }
    const second = this.#expire()
    this.#byPool.set(pool, add(this.totalOf(pool), op))
    this.#bySecond.set(second, add(this.#bySecond.get(second) ?? noIo, op))
  }

  /** Returns the cumulative I/O of a pool since it was created. */
  totalOf(pool: bigint): IoStats {
    return this.#byPool.get(pool) ?? noIo
  }

  /** Cluster-wide I/O per second, averaged over the last five seconds. */
  get rate(): IoStats {
    this.#expire()
    const { reads, readBytes, writes, writeBytes } = [...this.#bySecond.values()].reduce(add, noIo)
    return {
      reads: reads / RATE_WINDOW_S,
      readBytes: readBytes / RATE_WINDOW_S,
      writes: writes / RATE_WINDOW_S,
      writeBytes: writeBytes / RATE_WINDOW_S
    }
  }

  /** Drops the buckets that have left the rate window, and returns the current second. */
  #expire(): number {
    const now = Math.floor(this.#clock.now() / 1000)
    for (const second of this.#bySecond.keys()) if (second <= now - RATE_WINDOW_S) this.#bySecond.delete(second)
    return now
  }
}
