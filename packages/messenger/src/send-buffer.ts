import { timers } from '@cephwire/internal'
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
  /** Callbacks of the pending `written()` calls, oldest first. */
  readonly #pending: (() => void)[] = []
  #isEnded = false
  /** Number of bytes not yet passed to the transport. */
  length = 0

  constructor(init: SendBufferInit) {
    this.#init = init
  }

  enqueue(pieces: readonly Uint8Array[]): void {
    if (pieces.length === 0) return
    // The nextTick callback runs after the current microtasks, which may queue more.
    if (this.#pieces.length === 0 && !this.#isWriting) timers.nextTick(this.#write)
    for (const piece of pieces) {
      this.#pieces.push(piece)
      this.length += piece.length
    }
  }

  /** Whether all queued bytes have been written to the transport. */
  get isIdle(): boolean {
    return this.#pieces.length === 0 && !this.#isWriting
  }

  /** Resolves when all bytes queued so far have been written to the transport, or when the buffer ends. */
  written(): Promise<void> {
    if (this.isIdle || this.#isEnded) return Promise.resolve()
    return new Promise(resolve => this.#pending.push(resolve))
  }

  readonly #write = async (): Promise<void> => {
    this.#isWriting = true
    while (this.#pieces.length > 0) {
      const pieces = this.#pieces
      const waiting = this.#pending.length
      this.#pieces = []
      try {
        // The sender may transfer a buffer after giving up. With the original length that throws, instead of cutting the frame short.
        for (const [piece, length] of coalesce(pieces).map(piece => [piece, piece.length] as const)) {
          for (let at = 0; at < length; at += MAX_WRITE_BYTES) {
            if (this.#isEnded) return
            const part = piece.subarray(at, at + MAX_WRITE_BYTES)
            this.length -= part.length
            await this.#init.write(part)
            if (part.length === MAX_WRITE_BYTES) this.#init.onProgress()
          }
        }
      } catch (error) {
        this.#init.onError(error as Error)
      }
      if (waiting > 0) for (const resolve of this.#pending.splice(0, waiting)) resolve()
    }
    this.#isWriting = false
    for (const resolve of this.#pending.splice(0)) resolve()
  }

  /**
   * Empties the queue, and resolves the pending `written()` calls.
   *
   * @param options.writesLast whether to make a best-effort write of the bytes queued in this tick
   */
  end({ writesLast }: { readonly writesLast: boolean }): void {
    const pieces = this.#pieces.splice(0)
    if (writesLast && pieces.length > 0 && !this.#isWriting) {
      this.#init.write(Buffer.concat(pieces)).catch(() => undefined)
    }
    this.#isEnded = true
    for (const resolve of this.#pending.splice(0)) resolve()
  }
}
