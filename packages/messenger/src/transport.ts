import { Socket } from 'node:net'
import { abortable, Queue } from '@cephwire/internal'
import { SocketReads } from './frames/receive-buffer.js'
import type { SocketConstructorOpts } from 'node:net'
import type { EntityAddr } from '@cephwire/codec'

/** A stream of bytes to a peer: all that this package needs of a socket. */
export interface Transport {
  /** The other end. */
  readonly remote: EntityAddr
  /**
   * Received bytes in pieces of any size, which do not change afterwards. Ends when the peer ends, throws when the
   * transport fails. Read once.
   *
   * `next()` gets the place where the next bytes belong, if it is known: a Uint8Array. That saves a copy for a transport
   * that reads them to there. It gives them as a view of it.
   */
  readonly chunks: AsyncIterable<Uint8Array>
  /**
   * Sends bytes. Resolves when the transport can take more, the bytes may be changed, and `destroy()` does not lose them any
   * more: for a stream of Node, in the callback of its `write()`.
   */
  write(bytes: Uint8Array): Promise<void>
  /**
   * Optional: says that nothing more will be written, and drops what the peer still sends. Resolves when the peer has ended,
   * too. Without it, a peer may lose the last bytes that were written: TCP resets a connection that is closed unread.
   */
  end?(): Promise<void>
  /** Ends the transport at once. `chunks` then throws `cause`, or ends if there is none. */
  destroy(cause?: Error): void
}

/** Opens a transport. `signal` gives up. An error becomes the cause of a ConnectionFaultError. */
export type Dial = (addr: EntityAddr, options: { readonly signal: AbortSignal }) => Promise<Transport>

export interface TcpDialOptions {
  /** Whether a connection keeps the process alive. Default true. */
  readonly ref?: boolean
}

/** Dials TCP with Node's sockets, without Nagle's delay. */
export const dialTcp: Dial = createTcpDial()

/** A dial like {@link dialTcp}, with other options. */
export function createTcpDial({ ref = true }: TcpDialOptions = {}): Dial {
  return (addr, { signal }) =>
    abortable(signal, (resolve, reject) => {
      const received = new Queue<Uint8Array>()
      const reads: SocketReads = new SocketReads(chunk => take(chunk, received, socket))
      // Node's types have this option for connect() alone, which passes it on.
      const socket: Socket = new Socket({ onread: reads } as SocketConstructorOpts)
      const transport = transportOf(socket, addr, received, reads)
      if (!ref) socket.unref()
      const fail = (cause: Error): void => {
        socket.destroy()
        reject(cause)
      }
      socket.once('error', fail)
      socket.once('connect', () => {
        socket.removeListener('error', fail)
        resolve(transport)
      })
      try {
        // Node would dial this machine.
        if (addr.host === '') throw new Error('The address has no host')
        socket.connect({ host: addr.host, port: addr.port })
      } catch (cause) {
        fail(cause as Error)
      }
      return () => socket.destroy()
    })
}

/** A transport over a connected socket, without Nagle's delay. It owns the socket from then on. */
export function socketTransport(socket: Socket, remote: EntityAddr): Transport {
  const received = new Queue<Uint8Array>()
  socket.on('data', (chunk: Uint8Array) => take(chunk, received, socket))
  return transportOf(socket, remote, received)
}

/** Takes what a socket has read, and reads no more until somebody asks. */
function take(chunk: Uint8Array, received: Queue<Uint8Array>, socket: Socket): void {
  received.push(chunk)
  if (received.length > 0) socket.pause()
}

function transportOf(
  socket: Socket,
  remote: EntityAddr,
  received: Queue<Uint8Array>,
  reads: Pick<SocketReads, 'room'> = { room: undefined }
): Transport {
  socket.setNoDelay()
  socket.on('error', error => received.end(error))
  socket.on('end', () => received.end())
  socket.on('close', () => received.end())
  // Node's own iterator does the same, but several times slower for each chunk.
  const chunks = {
    next(room?: Uint8Array) {
      // Bytes that nobody has taken yet belong in front of those that come next.
      reads.room = received.length === 0 ? room : undefined
      if (socket.isPaused()) socket.resume()
      return received.next()
    },
    /** The reader has left the loop. */
    return() {
      socket.destroy()
      return Promise.resolve({ value: undefined, done: true } as const)
    }
  }
  return {
    remote,
    chunks: { [Symbol.asyncIterator]: () => chunks },
    write: bytes =>
      new Promise((resolve, reject) => {
        socket.write(bytes, error => {
          // Node reports no error for a write that destroy() has cut off.
          if (error == null && !socket.destroyed) resolve()
          else reject(socket.errored ?? error ?? new Error('The socket is closed'))
        })
      }),
    end: () =>
      new Promise(resolve => {
        // What the peer still sends is dropped.
        received.clear()
        received.end()
        if (socket.destroyed) resolve()
        else
          socket
            .once('close', () => resolve())
            .end()
            .resume()
      }),
    destroy: cause => void socket.destroy(cause)
  }
}
