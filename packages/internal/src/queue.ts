/**
 * An unbounded async FIFO with a single consumer. `push()` never blocks; a producer can apply backpressure based on
 * `length`.
 */
export class Queue<T> implements AsyncIterableIterator<T> {
  readonly #onDequeue: ((value: T) => void) | undefined
  readonly #values: T[] = []
  #reader:
    | { readonly resolve: (result: IteratorResult<T, undefined>) => void; readonly reject: (error: Error) => void }
    | undefined
  #ended = false
  /** Error passed to `end()`. It rejects one call of `next()`; later calls report the end of the queue. */
  #error: Error | undefined
  #hasThrown = false

  /** Creates an empty queue. `onDequeue` is called with each value as the consumer receives it. */
  constructor(onDequeue?: (value: T) => void) {
    this.#onDequeue = onDequeue
  }

  /** Number of buffered values. */
  get length(): number {
    return this.#values.length
  }

  get ended(): boolean {
    return this.#ended
  }

  /** Whether the consumer has received the error passed to `end()`. */
  get hasThrown(): boolean {
    return this.#hasThrown
  }

  /** Appends a value. Does nothing after `end()`. */
  push(value: T): void {
    if (this.#ended) return
    this.#values.push(value)
    this.#settleReader()
  }

  /** Closes the queue. The consumer still receives the buffered values, and then `error`, if given. */
  end(error?: Error): void {
    if (this.#ended) return
    this.#ended = true
    this.#error = error
    this.#settleReader()
  }

  /** Discards the buffered values. */
  clear(): void {
    this.#values.length = 0
  }

  next(): Promise<IteratorResult<T, undefined>> {
    if (this.#reader !== undefined) return Promise.reject(new TypeError('Only one reader may wait'))
    return new Promise((resolve, reject) => {
      this.#reader = { resolve, reject }
      this.#settleReader()
    })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** Settles the pending `next()` call, if a value is buffered or the queue has ended. */
  #settleReader(): void {
    const reader = this.#reader
    if (reader === undefined || (this.#values.length === 0 && !this.#ended)) return
    this.#reader = undefined
    if (this.#values.length > 0) {
      const value = this.#values.shift()!
      this.#onDequeue?.(value)
      reader.resolve({ value, done: false })
    } else if (this.#error === undefined) reader.resolve({ value: undefined, done: true })
    else {
      reader.reject(this.#error)
      this.#error = undefined
      this.#hasThrown = true
    }
  }
}
