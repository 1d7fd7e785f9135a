/** Values in order for one reader, who waits when there are none. The writer never waits: it can look at `length`. */
export class Queue<T> implements AsyncIterableIterator<T> {
  readonly #taken: ((value: T) => void) | undefined
  readonly #values: T[] = []
  #reader:
    | { readonly resolve: (result: IteratorResult<T, undefined>) => void; readonly reject: (error: Error) => void }
    | undefined
  #ended = false
  /** For the next one who asks. After it comes the end. */
  #error: Error | undefined

  /** @param taken called with each value that the reader gets */
  constructor(taken?: (value: T) => void) {
    this.#taken = taken
  }

  /** Values that wait for the reader. */
  get length(): number {
    return this.#values.length
  }

  get ended(): boolean {
    return this.#ended
  }

  /** Does nothing after the end. */
  push(value: T): void {
    if (this.#ended) return
    this.#values.push(value)
    this.#answer()
  }

  /** Nothing more will come. The reader still gets what is queued, then the error or the end. */
  end(error?: Error): void {
    if (this.#ended) return
    this.#ended = true
    this.#error = error
    this.#answer()
  }

  /** Drops what is queued. */
  clear(): void {
    this.#values.length = 0
  }

  next(): Promise<IteratorResult<T, undefined>> {
    if (this.#reader !== undefined) return Promise.reject(new TypeError('Only one reader may wait'))
    return new Promise((resolve, reject) => {
      this.#reader = { resolve, reject }
      this.#answer()
    })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** Gives the reader what there is. */
  #answer(): void {
    const reader = this.#reader
    if (reader === undefined || (this.#values.length === 0 && !this.#ended)) return
    this.#reader = undefined
    if (this.#values.length > 0) {
      const value = this.#values.shift()!
      this.#taken?.(value)
      reader.resolve({ value, done: false })
    } else if (this.#error === undefined) reader.resolve({ value: undefined, done: true })
    else {
      reader.reject(this.#error)
      this.#error = undefined
    }
  }
}
