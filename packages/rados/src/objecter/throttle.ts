/** Limits of the client's op throttle. */
export interface ThrottleLimits {
  /** Maximum number of in-flight ops; 0 for no limit. Default: objecter_inflight_ops, or else 1024. */
  readonly maxInflightOps: number
  /** Maximum number of bytes that the in-flight ops write and read; 0 for no limit. Default: objecter_inflight_op_bytes, or else 100 MiB. */
  readonly maxInflightBytes: number
}

/** The capacity that an op takes: `Objecter::calc_op_budget()`. */
export interface Budget {
  /** Number of bytes that the op sends, plus the lengths of its reads. */
  readonly bytes: number
  /** Whether the op reads an amount that only its reply reveals, such as a whole object. */
  readonly isUnsized: boolean
}

/** Number of unsized reads that a burst may send before its first reply. */
const INITIAL_WINDOW = 64
/** Number of unsized reads by which each reply widens the window. */
const WINDOW_STEP = 4
/** Factor by which each smaller reply lowers the expected size. */
const SIZE_DECAY = 0.9

/**
 * Accounts for the unsized reads in flight, each at the size of the largest recent reply. Earlier replies say nothing about a
 * new burst, so a burst starts with a small window, as in TCP's slow start.
 */
class UnsizedReads {
  count = 0
  window = INITIAL_WINDOW
  expectedBytes = 0

  recordReply(bytes: number): void {
    this.expectedBytes = Math.max(bytes, Math.floor(this.expectedBytes * SIZE_DECAY))
    this.window += WINDOW_STEP
  }

  release(): void {
    this.count--
    this.window = Math.max(INITIAL_WINDOW, Math.min(this.window, 2 * this.count))
  }
}

/** Limits the number and total size of in-flight ops. Ops beyond the limits wait in FIFO order. */
export class Throttle {
  readonly #limits: ThrottleLimits
  /** Ops that wait for capacity, in FIFO order. */
  readonly #queue = new Set<{ readonly budget: Budget; readonly admit: () => void }>()
  readonly #unsized = new UnsizedReads()
  #ops = 0
  #bytes = 0
  #isPaused = false

  constructor(limits: ThrottleLimits) {
    this.#limits = limits
  }

  /**
   * Acquires capacity for one op, and calls `admit` as soon as it is available, which may be synchronously.
   *
   * @returns a function that removes the op from the queue
   */
  acquire(budget: Budget, admit: () => void): () => void {
    if (this.#queue.size === 0 && !this.#isPaused && this.#hasCapacity(budget)) {
      this.#grant(budget, admit)
      return () => undefined
    }
    const entry = { budget, admit }
    this.#queue.add(entry)
    this.#drain()
    return () => {
      // The next op in the queue may be small enough to fit.
      if (this.#queue.delete(entry)) this.#drain()
    }
  }

  /** Records the size of an op's reply, before the op releases its capacity. */
  recordReply({ isUnsized }: Budget, bytes: number): void {
    if (isUnsized) this.#unsized.recordReply(bytes)
  }

  /** Releases the capacity of a completed op, and admits the queued ops that now fit. */
  release(budget: Budget): void {
    this.#ops--
    this.#bytes -= budget.bytes
    if (budget.isUnsized) this.#unsized.release()
    this.#drain()
  }

  /** Runs a function with admission paused, so that capacity freed meanwhile cannot let queued ops overtake resent ops. */
  pause(run: () => void): void {
    const wasPaused = this.#isPaused
    this.#isPaused = true
    try {
      run()
    } finally {
      this.#isPaused = wasPaused
      this.#drain()
    }
  }

  #drain(): void {
    // Prevents recursion: an admitted op may fail synchronously and release its capacity.
    if (this.#isPaused) return
    this.#isPaused = true
    for (const first of this.#queue) {
      if (!this.#hasCapacity(first.budget)) break
      this.#queue.delete(first)
      this.#grant(first.budget, first.admit)
    }
    this.#isPaused = false
  }

  #grant(budget: Budget, admit: () => void): void {
    this.#ops++
    this.#bytes += budget.bytes
    if (budget.isUnsized) this.#unsized.count++
    admit()
  }

  #hasCapacity(budget: Budget): boolean {
    const { maxInflightOps, maxInflightBytes } = this.#limits
    if (maxInflightOps > 0 && this.#ops >= maxInflightOps) return false
    if (maxInflightBytes === 0) return true
    const { count, window, expectedBytes } = this.#unsized
    if (budget.isUnsized && count >= window) return false
    const used = this.#bytes + count * expectedBytes
    const needed = budget.bytes + (budget.isUnsized ? expectedBytes : 0)
    // An op that exceeds the byte limit by itself is admitted once no other payload is in flight.
    return used === 0 || used + needed <= maxInflightBytes
  }
}
