/**
 * An in-process FIFO readers-writer lock for one image. Writes to the image take it in shared mode. Maintenance
 * operations, such as a resize or the release of the RBD exclusive lock, take it in exclusive mode.
 */
export class Gate {
  /** Number of tasks that hold this readers-writer lock in shared mode; -1 while it is held in exclusive mode. */
  #holders = 0
  readonly #waiting: { readonly isExclusive: boolean; readonly enter: () => void }[] = []

  /**
   * Runs `work` while holding this readers-writer lock in shared mode. Waits for all exclusive work that was queued
   * earlier.
   */
  shared<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, { isExclusive: false })
  }

  /**
   * Runs `work` while holding this readers-writer lock in exclusive mode. Waits for all work that was queued earlier.
   */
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
