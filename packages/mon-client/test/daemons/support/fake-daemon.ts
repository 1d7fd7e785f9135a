import { once } from 'node:events'
import { createServer } from 'node:net'
import { AuthMethod } from '@cephwire/auth'
import { encodeMessage, MCommandReply, MMgrCommand, MMgrCommandReply } from '@cephwire/messages'
import { socketTransport } from '@cephwire/messenger'
import { accept, remoteAddr } from '@cephwire/messenger/accept'
import type { AddressInfo } from 'node:net'
import type { ServiceId } from '@cephwire/auth'
import type { EntityAddr } from '@cephwire/codec'
import type { Clock, Connection, Message, Transport } from '@cephwire/messenger'
import type { ServerAuthenticator } from '@cephwire/messenger/accept'
import type { Listen, ListeningPort } from '@cephwire/test-monitor'

/** Creates an authenticator that accepts any client that uses auth method `none` in crc mode. */
const acceptAll = (): ServerAuthenticator => ({
  begin: ({ method, preferredModes }) =>
    method === AuthMethod.None && preferredModes[0] === 1
      ? { kind: 'done', globalId: 4242n, conMode: 1, payload: new Uint8Array(0), secrets: {} }
      : { kind: 'bad_method', result: -95, allowedMethods: [1], allowedModes: [1] },
  more: () => ({ kind: 'bad_method', result: -95, allowedMethods: [1], allowedModes: [1] })
})

const listenTcp: Listen = async (at, onTransport) => {
  const server = createServer(socket => onTransport(socketTransport(socket, remoteAddr(socket, 'any'))))
  await once(server.listen(at), 'listening')
  const { port } = server.address() as AddressInfo
  return { port, close: () => new Promise(resolve => server.close(() => resolve())) }
}

export interface FakeDaemonInit {
  readonly type: ServiceId
  readonly protocol?: 'msgr2' | 'msgr1'
  /** Default: TCP. */
  readonly listen?: Listen
  readonly clock?: Clock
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
  readonly #port: ListeningPort
  readonly #transports = new Set<Transport>()
  readonly #init: FakeDaemonInit

  private constructor(listening: ListeningPort, init: FakeDaemonInit) {
    const { port } = listening
    this.addr = { type: init.protocol === 'msgr1' ? 'legacy' : 'msgr2', nonce: port, host: '127.0.0.1', port }
    this.#port = listening
    this.#init = init
  }

  static async start(init: FakeDaemonInit): Promise<FakeDaemon> {
    const { listen = listenTcp } = init
    const port = await listen({ host: '127.0.0.1', port: 0 }, transport => void daemon.#serve(transport))
    const daemon: FakeDaemon = new FakeDaemon(port, init)
    return daemon
  }

  async #serve(transport: Transport): Promise<void> {
    this.#transports.add(transport)
    const { type, protocol = 'msgr2', authenticator = acceptAll, clock } = this.#init
    try {
      const connection = await accept(transport, {
        clock,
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
    for (const transport of this.#transports) transport.destroy()
    await this.#port.close()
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
