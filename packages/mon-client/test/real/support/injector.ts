import { dialTcp } from '@cephwire/messenger'
import type { TransportDial, Transport } from '@cephwire/messenger'

/** A TCP dialer that drops the connection on every nth read or write: a client-side ms_inject_socket_failures. */
export class Injector {
  readonly #every: number
  #operations = 0
  faults = 0
  enabled = true

  constructor(every: number) {
    this.#every = every
  }

  readonly dial: TransportDial = async (addr, options) => {
    const transport = await dialTcp(addr, options)
    return {
      remote: transport.remote,
      chunks: this.#received(transport),
      write: bytes => (this.#fail(transport) ? Promise.resolve() : transport.write(bytes)),
      destroy: cause => transport.destroy(cause)
    }
  }

  async *#received(transport: Transport): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const bytes of transport.chunks) {
      yield bytes
      this.#fail(transport)
    }
  }

  #fail(transport: Transport): boolean {
    if (!this.enabled || ++this.#operations % this.#every > 0) return false
    this.faults++
    transport.destroy(new Error('read ECONNRESET'))
    return true
  }
}
