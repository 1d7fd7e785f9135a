import { coalesce } from './frames/coalesce.js'

/** Maximum size of a single write. Each completed write of this size counts as activity of the peer. */
const MAX_WRITE_BYTES = 1024 * 1024

interface SendBufferInit {
  /** Writes to the transport and resolves when the transport can accept more. */
  readonly write: (bytes: Uint8Array) => Promise<void>
  /** Called after each completed write of `MAX_WRITE_BYTES`. */
  readonly onProgress: () => void
  readonly onError: (error: Error) => void
}

/**
 * Queue of outgoing bytes. It coalesces small buffers queued in the same tick into one write, and respects the
 * transport's backpressure.
 */
export class SendBuffer {
  readonly #init: SendBufferInit
  /** Buffers queued for the next write. */
  #pieces: Uint8Array[] = []
  #isWriting = false
  /** Callbacks of the `flushed()` calls that wait for the next write. */
  #pending: (() => void)[] = []
  /** Number of bytes not yet passed to the transport. */
  length = 0

  constructor(init: SendBufferInit) {
    this.#init = init
  }

  enqueue(pieces: readonly Uint8Array[]): void {
    if (pieces.length === 0) return
    // The nextTick callback runs after the current microtasks, which may queue more.
    if (this.#pieces.length === 0 && !this.#isWriting) process.nextTick(this.#write)
    for (const piece of pieces) {
      this.#pieces.push(piece)
      this.length += piece.length
    }
  }

  /** Resolves when all bytes queued so far have been written to the transport, or the transport has failed. */
  flushed(): Promise<void> {
    if (this.#pieces.length === 0 && !this.#isWriting) return Promise.resolve()
    return new Promise(resolve => this.#pending.push(resolve))
  }

  readonly #write = async (): Promise<void> => {
    this.#isWriting = true
    while (this.#pieces.length > 0) {
      const [pieces, waiting] = [this.#pieces, this.#pending]
      this.#pieces = []
      this.#pending = []
      try {
        for (const piece of coalesce(pieces)) {
          for (let at = 0; at < piece.length; at += MAX_WRITE_BYTES) {
            const part = piece.subarray(at, at + MAX_WRITE_BYTES)
            this.length -= part.length
            await this.#init.write(part)
            if (part.length === MAX_WRITE_BYTES) this.#init.onProgress()
          }
        }
      } catch (error) {
        this.#init.onError(error as Error)
      }
      for (const resolve of waiting) resolve()
    }
    this.#isWriting = false
    for (const resolve of this.#pending.splice(0)) resolve()
  }

  /**
   * Makes a final best-effort write of the bytes queued in this tick, which the caller considers sent, and empties the
   * queue.
   */
  end(): void {
    const pieces = this.#pieces.splice(0)
    if (pieces.length > 0 && !this.#isWriting) this.#init.write(Buffer.concat(pieces)).catch(() => undefined)
  }
}
