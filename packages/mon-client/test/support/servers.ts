import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'

/** A plain TCP server that does not speak Ceph's protocol. */
export interface TcpServer {
  readonly port: number
  readonly connections: number
  /** Promise that resolves on the first connection. */
  readonly connected: Promise<unknown>
  close(): Promise<void>
}

/** Starts a TCP server on a free port of 127.0.0.1, and calls `greet` for each connection. */
export async function startTcpServer(greet: (socket: Socket) => void): Promise<TcpServer> {
  const sockets = new Set<Socket>()
  let connections = 0
  const server = createServer(socket => {
    connections++
    sockets.add(socket)
    socket.on('error', () => undefined)
    socket.on('close', () => sockets.delete(socket))
    greet(socket)
  })
  const connected = once(server, 'connection')
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    connected,
    port: (server.address() as AddressInfo).port,
    get connections() {
      return connections
    },
    close: async () => {
      for (const socket of sockets) socket.destroy()
      server.close()
      await once(server, 'close')
    }
  }
}
