import { once } from 'node:events'
import { connect } from 'node:net'
import { socketTransport } from '@cephwire/messenger'
import type { Socket } from 'node:net'
import type { Dial } from '@cephwire/messenger'

/** A wiretap on a client's TCP connections. */
export interface Tap {
  readonly dial: Dial
  /** Returns all bytes that the client has received. */
  received(): Buffer
  /** Resets all connections. */
  cut(): void
}

/** Creates a wiretap whose dial function records all received bytes and whose connections can be reset. */
export function tap(): Tap {
  const sockets: Socket[] = []
  const chunks: Buffer[] = []
  return {
    async dial(addr, { signal }) {
      const socket = connect({ host: addr.host, port: addr.port })
      await once(socket, 'connect', { signal }).catch((error: unknown) => {
        socket.destroy()
        throw error
      })
      sockets.push(socket)
      const transport = socketTransport(socket, addr)
      socket.on('data', chunk => chunks.push(Buffer.from(chunk)))
      return transport
    },
    received: () => Buffer.concat(chunks),
    cut: () => sockets.splice(0).forEach(socket => socket.destroy())
  }
}
