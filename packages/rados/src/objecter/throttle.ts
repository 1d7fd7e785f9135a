/** Limits of the client's op throttle. */
export interface ThrottleLimits {
  /** Maximum number of in-flight ops; 0 for no limit. Default: objecter_inflight_ops, or else 1024. */
  readonly maxInflightOps: number
  /** Maximum number of bytes that the in-flight ops write and read; 0 for no limit. Default: objecter_inflight_op_bytes, or else 100 MiB. */
  readonly maxInflightBytes: number
}

/** Limits the number and total size of in-flight ops. Ops beyond the limits wait in FIFO order. */
export class Throttle {
  readonly #limits: ThrottleLimits
  /** Ops that wait for capacity, in FIFO order. */
  readonly #queue = new Set<{ readonly bytes: number; readonly admit: () => void }>()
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
  acquire(bytes: number, admit: () => void): () => void {
    if (this.#queue.size === 0 && !this.#isPaused && this.#hasCapacity(bytes)) {
      this.#grant(bytes, admit)
      return () => undefined
    }
    const entry = { bytes, admit }
    this.#queue.add(entry)
    this.#drain()
    return () => {
      // The next op in the queue may be small enough to fit.
      if (this.#queue.delete(entry)) this.#drain()
    }
  }

  /** Releases the capacity of a completed op, and admits the queued ops that now fit. */
  release(bytes: number): void {
    this.#ops--
    this.#bytes -= bytes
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
      if (!this.#hasCapacity(first.bytes)) break
      this.#queue.delete(first)
      this.#grant(first.bytes, first.admit)
    }
    this.#isPaused = false
  }

  #grant(bytes: number, admit: () => void): void {
    this.#ops++
    this.#bytes += bytes
    admit()
  }

  #hasCapacity(bytes: number): boolean {
    const { maxInflightOps, maxInflightBytes } = this.#limits
    if (maxInflightOps > 0 && this.#ops >= maxInflightOps) return false
    // As in `Throttle::_should_wait()`, an op above the limit waits only for another such op. The total may never fall to 0.
    const needed = bytes > maxInflightBytes ? 0 : bytes
    return maxInflightBytes === 0 || this.#bytes + needed <= maxInflightBytes
  }
}
