import { EntityType } from '@cephwire/codec'
import { accept } from '@cephwire/messenger/accept'
import { encodeMessage } from '@cephwire/messages'
import type { AuthSession } from '@cephwire/auth/server'
import type { EntityAddr } from '@cephwire/codec'
import type { Clock, Connection, Message, OutgoingMessage, Transport } from '@cephwire/messenger'
import type { InternalAcceptInit, Wire } from '@cephwire/messenger/internal'
import type { MessageCodec } from '@cephwire/messages'

/** Callbacks from a connection to its scripted monitor. */
export interface ConnectionEvents {
  /** Called when the handshake has completed. */
  readonly opened: (connection: ScriptedConnection) => void
  readonly message: (message: Message, connection: ScriptedConnection) => void
  /** Called for each KEEPALIVE2. Returns whether to ack it. */
  readonly keepalive2: () => boolean
  readonly ended: (connection: ScriptedConnection) => void
}

export interface ScriptedConnectionInit extends ConnectionEvents {
  readonly monitor: string
  readonly addr: EntityAddr
  readonly transport: Transport
  readonly auth: AuthSession
  readonly clock: Clock
}

/** The monitor side of a client connection. Performs the handshake and leaves all messages to the test. */
export class ScriptedConnection {
  /** Name of the monitor. */
  readonly monitor: string
  readonly auth: AuthSession
  readonly ended: Promise<void>
  readonly #init: ScriptedConnectionInit
  #connection: Connection | undefined

  constructor(init: ScriptedConnectionInit) {
    this.monitor = init.monitor
    this.auth = init.auth
    this.#init = init
    this.ended = this.#run().catch(() => undefined)
  }

  async #run(): Promise<void> {
    const { addr, transport, auth, clock, opened, message, keepalive2, ended } = this.#init
    const init: InternalAcceptInit = {
      protocol: addr.type === 'legacy' ? 'msgr1' : 'msgr2',
      addrs: [addr],
      name: { type: EntityType.Mon, num: 0n },
      authenticator: auth,
      // The scripts answer MAuth, and see every message.
      authenticated: () => true,
      clock,
      wrapWire: wire => withKeepaliveHook(wire, keepalive2)
    }
    const connection = await accept(transport, init)
    this.#connection = connection
    opened(this)
    try {
      for await (const each of connection) message(each, this)
    } finally {
      ended(this)
      connection.destroy()
    }
  }

  get features(): bigint {
    return this.#connection!.peer.features
  }

  send<T>(codec: MessageCodec<T>, value: T, rest: Partial<OutgoingMessage> = {}): void {
    this.sendRaw({ ...encodeMessage(codec, value, this.features), ...rest })
  }

  sendRaw(message: OutgoingMessage): void {
    if (this.#connection?.state === 'ready') this.#connection.send(message)
  }

  /** Destroys the connection, as when the monitor exits. */
  drop(): void {
    this.#init.transport.destroy()
    this.#connection?.destroy()
  }
}

/** Wraps a wire so that a callback sees each KEEPALIVE2 and can suppress the ack. */
function withKeepaliveHook(wire: Wire, keepalive2: () => boolean): Wire {
  return { ...wire, keepalive2Ack: stamp => (keepalive2() ? wire.keepalive2Ack(stamp) : []) }
}
