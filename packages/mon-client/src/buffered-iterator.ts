import type { ProcessHold } from '@cephwire/internal'

/** A bounded FIFO for a slow consumer. When it is full, it drops the oldest value and counts the dropped values. */
export class Backlog<T> {
  readonly #capacity: number
  /** The buffered values, each with the number of values that were dropped right before it. */
  readonly #entries: { readonly value: T; lost: number }[] = []
  /** Index of the oldest value. An index is used because `Array.shift()` takes linear time on a large array. */
  #head = 0

  constructor(capacity: number) {
    this.#capacity = capacity
  }

  /** Appends a value. `lost` is the number of values that were dropped upstream before this one. */
  put(value: T, lost = 0): void {
    this.#entries.push({ value, lost })
    if (this.#entries.length - this.#head <= this.#capacity) return
    const dropped = this.take()!
    const oldest = this.#entries[this.#head]
    if (oldest !== undefined) oldest.lost += dropped.lost + 1
  }

  get waiting(): boolean {
    return this.#head < this.#entries.length
  }

  /** Removes and returns the oldest value, with the number of values that were dropped right before it. */
  take(): { readonly value: T; readonly lost: number } | undefined {
    if (!this.waiting) return undefined
    const next = this.#entries[this.#head++]
    if (2 * this.#head >= this.#entries.length) {
      this.#entries.splice(0, this.#head)
      this.#head = 0
    }
    return next
  }
}

/** The buffer from which a BufferedIterator pulls its values. */
export interface Source<T> {
  /** Removes and returns the next value; undefined if there is none. */
  take(): T | undefined
  /** Called once when the BufferedIterator ends. */
  close?(): void
}

/** Options of a {@link BufferedIterator}. */
export interface BufferedIteratorOptions {
  /** Whether the iterator ends after its first value. Default: false. */
  readonly once?: boolean | undefined
  /** Keeps the process alive while `next()` is pending. Default: none. */
  readonly hold?: ProcessHold | undefined
}

interface PendingRead<T> {
  resolve(result: IteratorResult<T, undefined>): void
  reject(error: Error): void
}

/**
 * An async iterator over a Source. `next()` waits while the source is empty, so the producer must call `serve()` after
 * it adds a value.
 */
export class BufferedIterator<T> implements AsyncIterator<T, undefined> {
  readonly #source: Source<T>
  readonly #once: boolean
  readonly #hold: ProcessHold | undefined
  readonly #reads: PendingRead<T>[] = []
  #done = false
  #error: Error | undefined

  /** Creates an iterator over the source. */
  constructor(source: Source<T>, { once = false, hold }: BufferedIteratorOptions = {}) {
    this.#hold = hold
    this.#source = source
    this.#once = once
  }

  /** Whether the iterator has ended. Buffered values may still be read. */
  get done(): boolean {
    return this.#done
  }

  /** Resolves pending `next()` calls with the available values. */
  serve(): void {
    while (this.#reads.length > 0) {
      const value = this.guarded(() => this.#source.take(), undefined)
      if (value === undefined) break
      this.#reads.shift()!.resolve({ value, done: false })
      if (!this.#once) continue
      this.#drain()
      this.end()
    }
    if (this.#done) this.#finish()
  }

  /**
   * Returns the result of `run`. If `run` throws, for example on a decoding error, ends this iterator with that error
   * and returns `otherwise`.
   */
  protected guarded<R>(run: () => R, otherwise: R): R {
    try {
      return run()
    } catch (error) {
      this.end(error as Error)
      return otherwise
    }
  }

  #finish(): void {
    for (const read of this.#reads.splice(0)) {
      if (this.#error === undefined) read.resolve({ value: undefined, done: true })
      else read.reject(this.#error)
    }
  }

  /** Ends the iteration after the buffered values have been read, normally or with an error. */
  end(error?: Error): void {
    if (this.#done) return
    this.#done = true
    this.#error = error
    this.ended()
    this.serve()
  }

  /** Discards the buffered values, and makes `next()` reject with the reason of an aborted signal. */
  abort(reason: unknown): void {
    if (this.#done) return
    this.#drain()
    this.end(reason as Error)
  }

  /** Hook for subclasses, called once when the iterator ends. */
  protected ended(): void {
    this.#source.close?.()
  }

  next(): Promise<IteratorResult<T, undefined>> {
    const next = new Promise<IteratorResult<T, undefined>>((resolve, reject) => {
      this.#reads.push({ resolve, reject })
      this.serve()
    })
    return this.#hold?.during(() => next) ?? next
  }

  return(): Promise<IteratorReturnResult<undefined>> {
    this.end()
    this.#drain()
    return Promise.resolve({ value: undefined, done: true })
  }

  /** Discards the buffered values. */
  #drain(): void {
    while (this.guarded(() => this.#source.take(), undefined) !== undefined);
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.return().then(() => undefined)
  }
}
