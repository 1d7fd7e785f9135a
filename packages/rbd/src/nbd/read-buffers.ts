/** Minimum size of a pooled buffer. Smaller buffers are cheaper to allocate than to pool. */
const MIN_POOLED_BYTES = 64 * 1024

/**
 * Pool of read buffers for one NBD connection, whose reads are too large for the process-wide buffer pool. It keeps
 * only buffers of the most recently requested size, because bulk readers use a constant request size. It never holds
 * more buffers than were in flight at once.
 */
export class ReadBuffers {
  #length = 0
  readonly #free: Uint8Array[] = []
  readonly #pooled = new WeakSet<Uint8Array>()

  /** Returns `length` bytes of uninitialized memory. */
  acquire(length: number): Uint8Array {
    if (length < MIN_POOLED_BYTES) return Buffer.allocUnsafe(length)
    if (length !== this.#length) this.#free.length = 0
    this.#length = length
    const buffer = this.#free.pop() ?? Buffer.allocUnsafeSlow(length)
    this.#pooled.add(buffer)
    return buffer
  }

  /** Returns a buffer to the pool. Ignores a buffer that `acquire()` did not return. */
  release(buffer: Uint8Array): void {
    if (buffer.length === this.#length && this.#pooled.delete(buffer)) this.#free.push(buffer)
  }

  /** Drops all but one of the free buffers. Called when the connection goes idle. */
  trim(): void {
    this.#free.splice(1)
  }
}
