import { MonClientClosedError } from './errors.js'

/**
 * Counts the public calls in flight, so that `close()` can wait for them. A call such as pool creation consists of
 * several requests. Once the call has started, its remaining requests are sent even if the client is closing.
 */
export class Calls {
  #inFlight = 0
  #drained: Promise<void> | undefined
  #resolveDrained = (): void => undefined

  /** Number of calls in flight. */
  get size(): number {
    return this.#inFlight
  }

  /**
   * Runs a call and counts it until it settles.
   *
   * @throws MonClientClosedError after `drain()`, without running the call
   */
  async run<T>(call: () => T | Promise<T>): Promise<T> {
    this.begin()
    try {
      return await call()
    } finally {
      this.end()
    }
  }

  /**
   * Counts a call as in flight until the matching `end()`. Hot paths use `begin()` and `end()` instead of `run()`,
   * which allocates a promise and a closure.
   * @throws MonClientClosedError after `drain()`
   */
  begin(): void {
    if (this.#drained !== undefined) throw new MonClientClosedError()
    this.#inFlight++
  }

  /** Marks a call that was counted by `begin()` as settled. */
  end(): void {
    if (--this.#inFlight === 0) this.#resolveDrained()
  }

  /** Rejects new calls from now on, and resolves when the calls in flight have settled. */
  drain(): Promise<void> {
    return (this.#drained ??= new Promise(resolve => {
      if (this.#inFlight === 0) resolve()
      else this.#resolveDrained = resolve
    }))
  }
}
