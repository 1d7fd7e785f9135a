import { abortable } from './clock.js'

/** A FIFO readers-writer lock for the tasks of one process. */
export class RwLock {
  /** Number of tasks that hold the lock in shared mode; -1 while it is held in exclusive mode. */
  #holders = 0
  readonly #waiting: { readonly isExclusive: boolean; readonly enter: () => void }[] = []

  /** Runs `work` in shared mode, after all exclusive work that was queued earlier. */
  shared<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, 'shared')
  }

  /** Runs `work` in exclusive mode, after all work that was queued earlier. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#run(work, 'exclusive')
  }

  /**
   * Acquires the lock. Resolves to the function that releases it, which must be called once.
   * @throws the signal's reason, after leaving the queue
   */
  acquire(mode: 'shared' | 'exclusive', signal?: AbortSignal): Promise<() => void> {
    const isExclusive = mode === 'exclusive'
    const release = (): void => {
      this.#holders = isExclusive ? 0 : this.#holders - 1
      this.#admit()
    }
    return abortable(signal, resolve => {
      const waiter = { isExclusive, enter: () => resolve(release) }
      this.#waiting.push(waiter)
      this.#admit()
      return () => {
        this.#waiting.splice(this.#waiting.indexOf(waiter), 1)
        this.#admit()
      }
    })
  }

  async #run<T>(work: () => Promise<T>, mode: 'shared' | 'exclusive'): Promise<T> {
    const release = await this.acquire(mode)
    try {
      return await work()
    } finally {
      release()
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
