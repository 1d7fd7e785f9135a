/**
 * A FIFO readers-writer lock. Image writes hold it in shared mode; maintenance operations and releasing the exclusive
 * lock hold it in exclusive mode.
 */
export class Gate {
  /** Number of shared holders; -1 while the gate is held exclusively. */
  #holders = 0
  readonly #waiting: { readonly isExclusive: boolean; readonly enter: () => void }[] = []

  /** Runs `work` with the gate held in shared mode, after all previously queued exclusive work has finished. */
  shared<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, { isExclusive: false })
  }

  /** Runs `work` with the gate held in exclusive mode, after all previously queued work has finished. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, { isExclusive: true })
  }

  async #run<T>(work: () => Promise<T>, { isExclusive }: { readonly isExclusive: boolean }): Promise<T> {
    await new Promise<void>(enter => {
      this.#waiting.push({ isExclusive, enter })
      this.#admit()
    })
    try {
      return await work()
    } finally {
      this.#holders = isExclusive ? 0 : this.#holders - 1
      this.#admit()
    }
  }

  #admit(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (next.isExclusive ? this.#holders !== 0 : this.#holders < 0) return
      this.#holders = next.isExclusive ? -1 : this.#holders + 1
      this.#waiting.shift()
      next.enter()
    }
  }
}
