import type { Clock, TransportDial, Transport } from '@cephwire/messenger'

/**
 * The process of the clients, which can be stopped as by SIGSTOP. Nothing in it runs then. What was due in the meantime
 * happens when it goes on: first the timers, in the order of their times, then what has come from the network.
 */
export class SimProcess {
  readonly clock: Clock
  readonly #stops: { readonly since: number; until: number }[] = []
  #goesOn: Promise<void> | undefined
  #wake = (): void => undefined

  /** @param clock that of the world, which does not stop */
  constructor(clock: Clock) {
    this.clock = {
      now: () => clock.now(),
      sleep: async (millis, options) => {
        await clock.sleep(millis, options)
        if (this.#goesOn === undefined) return
        await this.#goesOn
        options?.signal?.throwIfAborted()
      }
    }
  }

  stop(): void {
    if (this.#goesOn !== undefined) return
    this.#stops.push({ since: this.clock.now(), until: Infinity })
    this.#goesOn = new Promise(resolve => (this.#wake = resolve))
  }

  goOn(): void {
    if (this.#goesOn === undefined) return
    this.#stops.at(-1)!.until = this.clock.now()
    this.#goesOn = undefined
    this.#wake()
  }

  /** Does something now, or as soon as the process goes on. */
  run(act: () => void): void {
    if (this.#goesOn === undefined) act()
    else void this.#goesOn.then(act)
  }

  /** Milliseconds since a time in which it was stopped. */
  stoppedSince(time: number): number {
    const now = this.clock.now()
    const lasted = this.#stops.map(({ since, until }) => Math.min(until, now) - Math.max(since, time))
    return lasted.reduce((sum, millis) => sum + Math.max(0, millis), 0)
  }

  /** A network as this process sees it. */
  dialBy(dial: TransportDial): TransportDial {
    return async (addr, options) => {
      const transport = await this.#awake(dial(addr, options))
      return {
        remote: transport.remote,
        chunks: this.#received(transport),
        write: bytes => this.#awake(transport.write(bytes)),
        destroy: cause => transport.destroy(cause)
      }
    }
  }

  async *#received(transport: Transport): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const bytes of transport.chunks) {
      await this.#goesOn
      yield bytes
    }
  }

  /** Sees the outcome of something outside only while it runs. */
  async #awake<T>(outside: Promise<T>): Promise<T> {
    try {
      return await outside
    } finally {
      await this.#goesOn
    }
  }
}
