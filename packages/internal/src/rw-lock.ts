/** A FIFO readers-writer lock for the tasks of one process. */
export class RwLock {
  /** Number of tasks that hold the lock in shared mode; -1 while it is held in exclusive mode. */
  #holders = 0
  readonly #waiting: { readonly isExclusive: boolean; readonly enter: () => void }[] = []

  /** Runs `work` in shared mode, after all exclusive work that was queued earlier. */
  shared<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, { isExclusive: false })
  }

  /** Runs `work` in exclusive mode, after all work that was queued earlier. */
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
