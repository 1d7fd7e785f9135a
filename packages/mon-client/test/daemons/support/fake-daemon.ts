import { once } from 'node:events'
import { createServer } from 'node:net'
import { AuthMethod } from '@cephwire/auth'
import { encodeMessage, MCommandReply, MMgrCommand, MMgrCommandReply } from '@cephwire/messages'
import { socketTransport } from '@cephwire/messenger'
import { accept, remoteAddr } from '@cephwire/messenger/accept'
import type { AddressInfo, Server, Socket } from 'node:net'
import type { ServiceId } from '@cephwire/auth'
import type { EntityAddr } from '@cephwire/codec'
import type { Connection, Message } from '@cephwire/messenger'
import type { ServerAuthenticator } from '@cephwire/messenger/accept'

/** Creates an authenticator that accepts any client that uses auth method `none` in crc mode. */
const acceptAll = (): ServerAuthenticator => ({
  begin: ({ method, preferredModes }) =>
    method === AuthMethod.None && preferredModes[0] === 1
      ? { kind: 'done', globalId: 4242n, conMode: 1, payload: new Uint8Array(0), secrets: {} }
      : { kind: 'bad_method', result: -95, allowedMethods: [1], allowedModes: [1] },
  more: () => ({ kind: 'bad_method', result: -95, allowedMethods: [1], allowedModes: [1] })
})

export interface FakeDaemonInit {
  readonly type: ServiceId
  readonly protocol?: 'msgr2' | 'msgr1'
  /** Creates the authenticator for each connection. Default: accepts any client. */
  readonly authenticator?: () => ServerAuthenticator
  /**
   * Returns the reply to the nth message: undefined drops the connection and `silence` sends nothing. Default: echoes
   * the command.
   */
  readonly respond?: (message: Message, n: number) => Reply | undefined | 'silence'
}

export interface Reply {
  readonly r?: number
  readonly rs?: string
  readonly output?: string
}

/** A fake daemon that listens on an ephemeral port of 127.0.0.1 and replies to commands. */
export class FakeDaemon {
  readonly addr: EntityAddr
  readonly messages: Message[] = []
  /** Connections that have completed the handshake. */
  readonly connections: Connection[] = []
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  readonly #init: FakeDaemonInit

  private constructor(server: Server, init: FakeDaemonInit) {
    const { port } = server.address() as AddressInfo
    this.addr = { type: init.protocol === 'msgr1' ? 'legacy' : 'msgr2', nonce: port, host: '127.0.0.1', port }
    this.#server = server
    this.#init = init
    server.on('connection', socket => void this.#serve(socket))
  }

  static async start(init: FakeDaemonInit): Promise<FakeDaemon> {
    const server = createServer()
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return new FakeDaemon(server, init)
  }

  async #serve(socket: Socket): Promise<void> {
    this.#sockets.add(socket)
    socket.on('close', () => this.#sockets.delete(socket))
    const { type, protocol = 'msgr2', authenticator = acceptAll } = this.#init
    try {
      const connection = await accept(socketTransport(socket, remoteAddr(socket, 'any')), {
        protocol,
        addrs: [this.addr],
        name: { type, num: 0n },
        authenticator: authenticator()
      })
      this.connections.push(connection)
      for await (const message of connection) this.#reply(connection, message)
    } catch {
      // The client disconnected or was rejected. Tests assert on the client's error.
    }
  }

  #reply(connection: Connection, message: Message): void {
    const n = this.messages.push(message)
    const reply =
      this.#init.respond === undefined
        ? { output: JSON.stringify({ said: Buffer.from(message.front.subarray(24)).toString() }) }
        : this.#init.respond(message, n)
    if (reply === 'silence') return
    if (reply === undefined) {
      connection.destroy()
      return
    }
    const { r = 0, rs = '', output = '' } = reply
    const codec = message.type === MMgrCommand.type ? MMgrCommandReply : MCommandReply
    connection.send({ ...encodeMessage(codec, { r, rs }), tid: message.tid, data: Buffer.from(output) })
  }

  /** Closes all sockets and stops listening. Idempotent. */
  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    if (!this.#server.listening) return
    this.#server.close()
    await once(this.#server, 'close')
  }
}

/** Returns a function that starts fake daemons, which are stopped after each test. */
export function fakeDaemons(): (init: FakeDaemonInit) => Promise<FakeDaemon> {
  const started: FakeDaemon[] = []
  afterEach(async () => {
    for (const daemon of started.splice(0)) await daemon.stop()
  })
  return async init => {
    const daemon = await FakeDaemon.start(init)
    started.push(daemon)
    return daemon
  }
}
