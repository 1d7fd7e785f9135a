import type { Duplex } from 'node:stream'
import type { EntityAddr } from '@cephwire/codec'

/** A byte stream to a peer: the interface that a connection reads from and writes to. */
export interface Transport {
  /** Address of the peer. */
  readonly remote: EntityAddr
  /**
   * Received bytes, in chunks of any size that are not modified afterwards. Ends when the peer ends its side, and throws when
   * the transport fails. Can be iterated once.
   *
   * `next()` receives the destination of the next bytes as a Uint8Array, if it is known. A transport may read directly into
   * the destination and yield a view of it, which saves a copy.
   */
  readonly chunks: AsyncIterable<Uint8Array>
  /**
   * Writes bytes. Resolves when the transport can accept more (backpressure), the caller may reuse `bytes`, and
   * `destroy()` without a cause would no longer discard them. For a Node stream, that is when the `write()` callback runs.
   */
  write(bytes: Uint8Array): Promise<void>
  /**
   * Ends this side of the stream, and resolves when `destroy()` would no longer hide that end from the peer. Omit this method only
   * if a completed write cannot be lost, as in memory: `close()` then asks the peer for no confirmation.
   */
  end?(): Promise<void>
  /**
   * Closes the transport immediately. `chunks` then throws `cause`, or ends normally without a cause. May be called more than once.
   *
   * With a cause the connection is abandoned, and the transport discards as many undelivered bytes as it can. A TCP socket is
   * reset, because the kernel would otherwise retransmit them for minutes.
   */
  destroy(cause?: Error): void
}

/** Web streams of bytes in both directions, such as a socket of `cloudflare:sockets` or a `Deno.Conn`. */
export interface WebStreamPair {
  /** A `ReadableStream` of Uint8Array or ArrayBuffer chunks. */
  readonly readable: {
    getReader(): {
      read(): Promise<{ readonly done: boolean; readonly value?: unknown }>
      cancel(reason?: unknown): Promise<void>
    }
  }
  /** A `WritableStream` that accepts Uint8Array chunks. */
  readonly writable: {
    getWriter(): {
      write(chunk: Uint8Array): Promise<void>
      close(): Promise<void>
      abort(reason?: unknown): Promise<void>
    }
  }
  /** Optional promise that is awaited before the handshake. A rejection fails the dial. */
  readonly opened?: PromiseLike<unknown> | undefined
  /** Optional cleanup function, called when the connection closes. */
  close?(): unknown
}

/** The values that a {@link Dial} may return. The connection takes ownership and closes the stream when it ends. */
export type DialResult = Duplex | WebStreamPair | Transport

/** Options that a {@link Dial} receives. */
export interface DialOptions {
  /**
   * Signal that is aborted when the attempt is abandoned. If the dial ignores it, a stream that arrives late is
   * destroyed.
   */
  readonly signal: AbortSignal
}

/**
 * Opens a byte stream to a daemon at `addr.host` (an IP address) and `addr.port`. Called once for each connection.
 *
 * An error becomes the cause of a ConnectionFaultError. Any value other than a {@link DialResult} is a TypeError.
 */
export type Dial = (addr: EntityAddr, options: DialOptions) => DialResult | PromiseLike<DialResult>

/** A {@link Dial} that resolves with a Transport, so that another dial can wrap it. */
export type TransportDial = (addr: EntityAddr, options: DialOptions) => Promise<Transport>
