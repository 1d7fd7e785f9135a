import { timers } from './timers.js'
import type { Duplex } from 'node:stream'

/**
 * Thrown when a client closes, resets or half-closes its connection. Clients may disconnect at any time, so this
 * is not treated as a failure.
 */
export class EndOfStream extends Error {}

/**
 * Socket wrapper that reads exact byte counts. It reads only on demand, so not reading applies backpressure to the
 * peer.
 */
export class Channel {
  readonly #socket: Duplex
  /** Bytes that have been received but not yet consumed. */
  #buffered: Buffer = Buffer.alloc(0)
  #wake: (() => void) | undefined

  constructor(socket: Duplex) {
    this.#socket = socket
    for (const event of ['readable', 'end', 'close']) socket.on(event, () => this.#wake?.())
    // 'close' follows each error.
    socket.on('error', () => undefined)
  }

  /**
   * Reads exactly `length` bytes. Only one read may be pending.
   * @throws EndOfStream
   */
  async read(length: number): Promise<Buffer> {
    if (length > 0 && this.#buffered.length === 0) await this.#receive()
    if (this.#socket.destroyed) throw new EndOfStream()
    if (length <= this.#buffered.length) return this.#take(length)
    const bytes = Buffer.allocUnsafe(length)
    let filled = this.#take(length).copy(bytes)
    while (filled < length) {
      await this.#receive()
      filled += this.#take(length - filled).copy(bytes, filled)
    }
    return bytes
  }

  /**
   * Writes a message to the socket. Resolves when the message's buffers can be reused, because they have been sent
   * or the socket has closed.
   */
  send(parts: readonly Uint8Array[]): Promise<void> {
    const socket = this.#socket
    if (!socket.writable) return Promise.resolve()
    // The messages of one tick share a system call.
    if (socket.writableCorked === 0) {
      socket.cork()
      timers.nextTick(() => socket.uncork())
    }
    return new Promise(resolve => {
      for (const [i, part] of parts.entries()) socket.write(part, i === parts.length - 1 ? () => resolve() : undefined)
    })
  }

  #take(maxLength: number): Buffer {
    const bytes = this.#buffered.subarray(0, maxLength)
    this.#buffered = this.#buffered.subarray(bytes.length)
    return bytes
  }

  async #receive(): Promise<void> {
    for (;;) {
      if (this.#socket.destroyed || this.#socket.readableEnded) throw new EndOfStream()
      const chunk = this.#socket.read() as Buffer | null
      if (chunk !== null) {
        this.#buffered = chunk
        return
      }
      await new Promise<void>(resolve => (this.#wake = resolve))
    }
  }
}
