/** Number of deletions after which the Map is replaced. */
const REPLACE_AFTER_DELETIONS = 128

/**
 * A Map for short-lived entries, such as requests in flight by tid. Iterates in insertion order.
 *
 * V8 rehashes a Map into a new table now and then. The old tables are chained and keep their entries alive until the next major
 * garbage collection, which dominates memory at thousands of entries per second. Replacing the Map first breaks the chain.
 */
export class PendingMap<K, V> implements Iterable<readonly [K, V]> {
  #map = new Map<K, V>()
  #deleted = 0

  get size(): number {
    return this.#map.size
  }

  get(key: K): V | undefined {
    return this.#map.get(key)
  }

  has(key: K): boolean {
    return this.#map.has(key)
  }

  /**
   * Adds or replaces an entry. Must not be called during iteration: the iterator would continue on the replaced Map.
   */
  set(key: K, value: V): void {
    if (this.#deleted >= REPLACE_AFTER_DELETIONS && this.#deleted >= this.#map.size) {
      this.#map = new Map(this.#map)
      this.#deleted = 0
    }
    this.#map.set(key, value)
  }

  /** Removes an entry and returns whether it existed. */
  delete(key: K): boolean {
    if (!this.#map.delete(key)) return false
    this.#deleted++
    return true
  }

  keys(): IterableIterator<K> {
    return this.#map.keys()
  }

  values(): IterableIterator<V> {
    return this.#map.values()
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.#map[Symbol.iterator]()
  }
}
