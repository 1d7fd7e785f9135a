import type { Clock, TransportDial, Transport } from '@cephwire/messenger'

/**
 * Simulates the client's process, which can be suspended as by SIGSTOP. When it resumes, overdue timers fire first, in
 * order, and then the buffered network data is delivered.
 */
export class SimProcess {
  readonly clock: Clock
  readonly #stops: { readonly since: number; until: number }[] = []
  #resumed: Promise<void> | undefined
  #wake = (): void => undefined

  /** `clock` is the simulation's clock, which keeps running while the process is stopped. */
  constructor(clock: Clock) {
    this.clock = {
      now: () => clock.now(),
      sleep: async (millis, options) => {
        await clock.sleep(millis, options)
        if (this.#resumed === undefined) return
        await this.#resumed
        options?.signal?.throwIfAborted()
      }
    }
  }

  stop(): void {
    if (this.#resumed !== undefined) return
    this.#stops.push({ since: this.clock.now(), until: Infinity })
    this.#resumed = new Promise(resolve => (this.#wake = resolve))
  }

  resume(): void {
    if (this.#resumed === undefined) return
    this.#stops.at(-1)!.until = this.clock.now()
    this.#resumed = undefined
    this.#wake()
  }

  /** Runs a function now, or as soon as the process resumes. */
  run(act: () => void): void {
    if (this.#resumed === undefined) act()
    else void this.#resumed.then(act)
  }

  /** Returns the total milliseconds for which the process has been stopped since the given time. */
  stoppedSince(time: number): number {
    const now = this.clock.now()
    const lasted = this.#stops.map(({ since, until }) => Math.min(until, now) - Math.max(since, time))
    return lasted.reduce((sum, millis) => sum + Math.max(0, millis), 0)
  }

  /** Wraps a dialer so that network events are delivered only while the process runs. */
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
      await this.#resumed
      yield bytes
    }
  }

  /** Delays the outcome of an external promise until the process is running. */
  async #awake<T>(outside: Promise<T>): Promise<T> {
    try {
      return await outside
    } finally {
      await this.#resumed
    }
  }
}
