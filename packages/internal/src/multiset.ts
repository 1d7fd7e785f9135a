/** Counts occurrences of strings. A string whose count is 0 takes no memory. */
export class Multiset {
  readonly #counts = new Map<string, number>()

  /** Number of distinct strings. */
  get size(): number {
    return this.#counts.size
  }

  count(key: string): number {
    return this.#counts.get(key) ?? 0
  }

  add(key: string): void {
    this.#counts.set(key, this.count(key) + 1)
  }

  /** Removes one occurrence. */
  delete(key: string): void {
    const left = this.count(key) - 1
    if (left > 0) this.#counts.set(key, left)
    else this.#counts.delete(key)
  }
}
