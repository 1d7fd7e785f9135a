/** A counting semaphore whose waiters are served in order. */
export class Semaphore {
  readonly count: number
  #free: number
  readonly #waiters: (() => void)[] = []

  constructor(count: number) {
    this.#free = count
    this.count = count
  }

  tryAcquire(): boolean {
    if (this.#free === 0) return false
    this.#free--
    return true
  }

  async acquire(): Promise<void> {
    if (!this.tryAcquire()) await new Promise<void>(resolve => this.#waiters.push(resolve))
  }

  release(): void {
    const next = this.#waiters.shift()
    if (next === undefined) this.#free++
    else next()
  }

  /** Runs `work` while it holds one of the slots. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    await this.acquire()
    return work().finally(() => this.release())
  }
}
