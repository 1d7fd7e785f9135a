import { createAuthNoneServer, createAuthorizerServer } from '@cephwire/auth/server'
import { entityTypeName } from '@cephwire/codec'
import { accept } from '@cephwire/messenger/accept'
import { TestMonitorError } from '../errors.js'
import type { AuthorizerSession, ServiceSecrets } from '@cephwire/auth/server'
import type { ServiceId } from '@cephwire/auth'
import type { EntityAddr } from '@cephwire/codec'
import type { ConMode, Connection, Message, Transport } from '@cephwire/messenger'
import type { ClusterState } from '../state/cluster-state.js'
import type { Listen, ListeningPort } from './listener.js'
import type { InFlight } from './in-flight.js'

/** What all daemons beside the monitors need of a cluster. */
export interface DaemonContext {
  readonly state: ClusterState
  /** Undefined without cephx. */
  readonly secrets: ServiceSecrets | undefined
  readonly modes: readonly ConMode[]
  readonly listen: Listen
  readonly host: string
  readonly inFlight: InFlight
}

/** What a client has shown of itself; undefined without cephx. */
export type ClientTicket = AuthorizerSession['ticket']

/** The daemon that a port belongs to. */
interface DaemonInit {
  readonly service: ServiceId
  readonly id: number
  /** Whether every connection is closed at once. */
  readonly refuses?: () => boolean
  /** Called for each message, one at a time. */
  readonly take: (connection: Connection, message: Message, ticket: ClientTicket) => Promise<void> | void
  readonly disconnected?: (connection: Connection) => void
}

/** The port of a daemon, and its connections. */
export class DaemonPort {
  readonly #context: DaemonContext
  readonly #init: DaemonInit
  readonly #connections = new Set<Connection>()
  readonly #transports = new Set<Transport>()
  #port: ListeningPort | undefined
  /** Stays the same after the first start. */
  #portNumber = 0
  #nonce = 0

  constructor(context: DaemonContext, init: DaemonInit) {
    this.#context = context
    this.#init = init
  }

  get isOpen(): boolean {
    return this.#port !== undefined
  }

  get addr(): EntityAddr {
    return { type: 'msgr2', nonce: this.#nonce, host: this.#context.host, port: this.#portNumber }
  }

  get connections(): readonly Connection[] {
    return [...this.#connections]
  }

  async open(): Promise<void> {
    const { listen, host } = this.#context
    const at = { host, port: this.#portNumber }
    this.#port = await listen(at, transport => void this.#serve(transport)).catch((cause: unknown) => {
      const name = `${entityTypeName(this.#init.service)}.${this.#init.id}`
      throw new TestMonitorError(`${name} cannot listen on ${host} port ${at.port}`, { cause })
    })
    this.#portNumber = this.#port.port
    this.#nonce++
  }

  /** Closes all connections, too. */
  async close(): Promise<void> {
    const port = this.#port
    this.#port = undefined
    for (const connection of this.#connections) connection.destroy()
    for (const transport of this.#transports) transport.destroy()
    await port?.close()
  }

  async #serve(transport: Transport): Promise<void> {
    this.#transports.add(transport)
    const { secrets, modes, state } = this.#context
    const { service, id, refuses, take, disconnected } = this.#init
    let connection: Connection | undefined
    try {
      if (!this.isOpen || refuses?.() === true) return
      const authorizer = secrets && createAuthorizerServer({ service, secrets, modes, random: state.random })
      connection = await accept(transport, {
        protocol: 'msgr2',
        addrs: [this.addr],
        name: { type: service, num: BigInt(id) },
        clock: state.time.clock,
        authenticator: authorizer ?? createAuthNoneServer()
      })
      this.#connections.add(connection)
      for await (const message of connection) await take(connection, message, authorizer?.ticket)
    } catch {
      // The client has gone, or was not let in: it knows why.
    } finally {
      if (connection !== undefined) {
        this.#connections.delete(connection)
        disconnected?.(connection)
      }
      connection?.destroy()
      transport.destroy()
      this.#transports.delete(transport)
    }
  }
}
