/** The commands and ops that the daemons of a cluster are executing, which `cluster.close()` waits for. */
export class InFlight {
  readonly #requests = new Set<Promise<void>>()
  #isDraining = false

  /** Executes a request. After `drain()` the request is dropped without a reply, as by a daemon that shuts down. */
  async run(request: () => Promise<void>): Promise<void> {
    if (this.#isDraining) return
    const running = request()
    this.#requests.add(running)
    try {
      await running
    } finally {
      this.#requests.delete(running)
    }
  }

  /** Refuses new requests, and resolves when the running ones have ended. */
  async drain(): Promise<void> {
    this.#isDraining = true
    await Promise.allSettled(this.#requests)
  }
}
