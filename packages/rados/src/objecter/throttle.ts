/** Limits of the client's op throttle. */
export interface ThrottleLimits {
  /** Maximum number of in-flight ops; 0 for no limit. Default: objecter_inflight_ops, or else 1024. */
  readonly maxInflightOps: number
  /** Maximum number of bytes that the in-flight ops write and read; 0 for no limit. Default: objecter_inflight_op_bytes, or else 100 MiB. */
  readonly maxInflightBytes: number
}

interface Waiter {
  readonly bytes: number
  readonly admit: () => void
}

/** Limits the number and total size of in-flight ops. Ops beyond the limits wait in FIFO order. */
export class Throttle {
  readonly #limits: ThrottleLimits
  /** Ops that wait for capacity, in FIFO order. */
  readonly #queue = new Set<Waiter>()
  /** Iterator just after `#head`. A new iterator for each op would pass all deleted entries again, in quadratic time. */
  readonly #cursor = this.#queue.values()
  #head: Waiter | undefined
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
      if (this.#remove(entry)) this.#drain()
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
    while (this.#queue.size > 0) {
      this.#head ??= this.#cursor.next().value!
      const head = this.#head
      if (!this.#hasCapacity(head.bytes)) break
      this.#remove(head)
      this.#grant(head.bytes, head.admit)
    }
    this.#isPaused = false
  }

  /** Removes an op from the queue, and returns whether it was queued. */
  #remove(waiter: Waiter): boolean {
    if (waiter === this.#head) this.#head = undefined
    return this.#queue.delete(waiter)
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
