/** A first-in, first-out readers-writer lock. Writes to an image share it; maintenance and lock release exclude them. */
export class Gate {
  /** Number of shared holders; -1 while the gate is held exclusively. */
  #holders = 0
  readonly #waiting: { readonly isExclusive: boolean; readonly enter: () => void }[] = []

  /** Runs `work` together with other shared work, after all exclusive work that was queued earlier. */
  shared<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, { isExclusive: false })
  }

  /** Runs `work` alone, after all work that was queued earlier. */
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
