/** Number of deletions after which PendingMap copies its entries into a fresh Map. */
const REPLACE_AFTER_DELETIONS = 128

/**
 * A Map for short-lived entries, such as in-flight requests by tid. Iterates in insertion order.
 *
 * A plain Map with thousands of insertions and deletions per second uses a lot of memory: V8 keeps its outgrown hash
 * tables, and their entries, until the next major garbage collection. PendingMap avoids this by regularly copying its
 * entries into a fresh Map.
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
   * Adds or replaces an entry. Must not be called during iteration, because it may move the entries into a new
   * underlying Map, which a running iterator would not see.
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
