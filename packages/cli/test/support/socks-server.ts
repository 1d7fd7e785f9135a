import { once } from 'node:events'
import { createConnection, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import type { AddressInfo, Socket } from 'node:net'

/** A SOCKS5 server (RFC 1928 and 1929) for IPv4 destinations. */
export interface SocksServer {
  readonly port: number
  readonly url: string
  /** Destination ports of all CONNECT requests so far. */
  readonly requests: number[]
  close(): Promise<void>
}

interface SocksServerOptions {
  readonly port?: number
  /** Required `USER:PASSWORD`. */
  readonly credentials?: string
  /** Whether to report success before connecting, and to close the connection on failure, as OpenSSH does. */
  readonly repliesEarly?: boolean
}

const reply = (code: number): Buffer => Buffer.of(5, code, 0, 1, 0, 0, 0, 0, 0, 0)

export async function startSocksServer(options: SocksServerOptions = {}): Promise<SocksServer> {
  const { credentials, repliesEarly = false } = options
  const requests: number[] = []
  const sockets = new Set<Socket>()
  const tracked = (socket: Socket): Socket => {
    sockets.add(socket)
    return socket.on('error', () => undefined).setNoDelay()
  }

  async function serve(client: Socket): Promise<void> {
    // The client sends each request in one write and then waits for the reply.
    const request = async (): Promise<Buffer> => ((await once(client, 'data')) as [Buffer])[0]
    await request()
    client.write(Buffer.of(5, credentials === undefined ? 0 : 2))
    if (credentials !== undefined) {
      const login = await request()
      const userEnd = 2 + login[1]!
      const isValid = `${login.toString('utf8', 2, userEnd)}:${login.toString('utf8', userEnd + 1)}` === credentials
      client.write(Buffer.of(1, isValid ? 0 : 1))
    }
    const connect = await request()
    client.pause()
    requests.push(connect.readUInt16BE(8))
    if (repliesEarly) client.write(reply(0))
    const target = tracked(createConnection(connect.readUInt16BE(8), connect.subarray(4, 8).join('.')))
    await once(target, 'connect')
    if (!repliesEarly) client.write(reply(0))
    pipeline(client, target, client, () => undefined)
  }

  const server = createServer(client => {
    serve(tracked(client)).catch(() => client.end(repliesEarly ? '' : reply(5)).resume())
  }).listen(options.port ?? 0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return {
    port,
    url: `socks5://127.0.0.1:${port}`,
    requests,
    async close() {
      for (const socket of sockets) socket.destroy()
      await new Promise(resolve => server.close(resolve))
    }
  }
}
