/** Orders the modifications of each data object. Modifications of different objects run concurrently. */
export class ObjectQueue {
  /** For each busy object, a promise that resolves when its newest modification lets the next one start. */
  readonly #tails = new Map<number, Promise<void>>()

  /** Returns whether a modification of an object is queued or running. */
  has(object: number): boolean {
    return this.#tails.has(object)
  }

  /**
   * Runs a modification of an object after all earlier ones.
   * @param modify may call `startNext` before it ends, as soon as its own ops can no longer be overtaken
   */
  run(object: number, modify: (startNext: () => void) => Promise<void>): Promise<void> {
    const earlier = this.#tails.get(object)
    let resolve: () => void
    const tail = new Promise<void>(ended => (resolve = ended))
    this.#tails.set(object, tail)
    const startNext = (): void => {
      if (this.#tails.get(object) === tail) this.#tails.delete(object)
      resolve()
    }
    return (earlier === undefined ? modify(startNext) : earlier.then(() => modify(startNext))).finally(startNext)
  }
}
