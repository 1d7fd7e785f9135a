import { StreamState, copyChunk, closedError } from './stream-state.js'
import type { Duplex } from 'node:stream'
import type { EntityAddr } from '@cephwire/codec'
import type { SocketReads } from '../frames/receive-buffer.js'
import type { Transport } from '../transport.js'

/** A Duplex that may be a TCP or TLS socket. */
type MaybeSocket = Duplex & { readonly setNoDelay?: () => unknown }

/**
 * Whether a stream is a TCP or TLS socket. A socket is done with a buffer when it calls back, and never reuses the memory of
 * a received chunk. Other streams may keep, transfer or reuse memory, even if they imitate `setNoDelay()`.
 */
const isSocket = (stream: MaybeSocket): boolean => stream.setNoDelay !== undefined && 'bytesRead' in stream

/**
 * Returns a Transport over a socket or any other Duplex of bytes, and takes ownership of the stream. Disables Nagle's
 * algorithm on sockets. `accept()` needs this function; a dial can return the Duplex itself.
 */
export function socketTransport(socket: Duplex, remote: EntityAddr): Transport {
  const adapter = new DuplexAdapter(socket)
  const copiesReads = !isSocket(socket)
  socket.on('data', (chunk: unknown) => {
    const bytes = !copiesReads && chunk instanceof Uint8Array ? chunk : copyChunk(chunk)
    if (ArrayBuffer.isView(bytes)) adapter.push(bytes)
    else adapter.destroy(bytes)
  })
  return adapter.toTransport(remote)
}

/** Adapts a Duplex to a Transport. Its creator passes the received chunks to `push()`. */
export class DuplexAdapter {
  readonly #stream: MaybeSocket
  readonly #reads: Pick<SocketReads, 'room'>
  readonly #state = new StreamState()
  readonly #copiesWrites: boolean
  #hasPeerEnded: boolean
  /** Resolves `end()`. */
  #onEnded: (() => void) | undefined

  constructor(stream: MaybeSocket, reads: Pick<SocketReads, 'room'> = { room: undefined }) {
    this.#stream = stream
    this.#reads = reads
    this.#copiesWrites = !isSocket(stream)
    this.#hasPeerEnded = stream.readableEnded
    stream.setNoDelay?.()
    for (let corks = stream.writableCorked; corks > 0; corks--) stream.uncork()
    stream.on('error', error => this.#close(error))
    stream.on('close', () => this.#close())
    stream.on('finish', () => this.#checkEnded())
    stream.on('end', () => {
      this.#hasPeerEnded = true
      this.#state.received.end()
      this.#checkEnded()
    })
    // A stream that has ended already emits no further events.
    if (stream.destroyed) this.#close(stream.errored ?? undefined)
    else if (stream.readableEnded) this.#state.received.end()
  }

  /** Returns the Transport. Its members are own properties, so that a wrapper can spread them. */
  toTransport(remote: EntityAddr): Transport {
    // Node's own iterator is several times slower for each chunk.
    const chunks = {
      next: (room?: Uint8Array) => this.#next(room),
      return: () => {
        this.destroy()
        return Promise.resolve({ value: undefined, done: true } as const)
      }
    }
    return {
      remote,
      chunks: { [Symbol.asyncIterator]: () => chunks },
      write: bytes => this.#write(bytes),
      end: () => this.#end(),
      destroy: cause => this.destroy(cause)
    }
  }

  /** Queues a received chunk. Applies backpressure if no reader is waiting. */
  push(chunk: Uint8Array): void {
    const { received } = this.#state
    received.push(chunk)
    if (received.length > 0) this.#stream.pause()
  }

  destroy(cause?: Error): void {
    this.#close(cause)
    this.#stream.destroy(cause)
  }

  #next(room: Uint8Array | undefined): Promise<IteratorResult<Uint8Array, undefined>> {
    const { received } = this.#state
    // Queued chunks come before the bytes of the next read, so that read cannot go to the destination.
    this.#reads.room = received.length === 0 ? room : undefined
    if (this.#stream.isPaused()) this.#stream.resume()
    return received.next()
  }

  #write(bytes: Uint8Array): Promise<void> {
    const stream = this.#stream
    return this.#state.write(done => {
      stream.write(this.#copiesWrites ? new Uint8Array(bytes) : bytes, error => {
        // Node reports no error for a write that destroy() has cut off.
        done(error == null && !stream.destroyed ? undefined : (stream.errored ?? error ?? closedError()))
      })
    })
  }

  #end(): Promise<void> {
    const { received } = this.#state
    received.clear()
    received.end()
    if (this.#state.isClosed) return Promise.resolve()
    return new Promise(resolve => {
      const previous = this.#onEnded
      this.#onEnded = () => {
        previous?.()
        resolve()
      }
      this.#stream.end()
      this.#stream.resume()
      this.#checkEnded()
    })
  }

  /** Not every Duplex emits 'close' after both of its sides have ended. */
  #checkEnded(): void {
    if (this.#hasPeerEnded && this.#stream.writableFinished) this.#onEnded?.()
  }

  #close(cause?: Error): void {
    this.#state.close(cause)
    this.#onEnded?.()
  }
}
