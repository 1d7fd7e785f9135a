interface Demand {
  /** The next version that the watcher needs; 0 for the latest. */
  readonly wanted: bigint
  readonly onetime: boolean
}

/** The watchers of one subscription. It counts what they need, so that adding or removing one does not scan the others. */
export class WatcherSet<W extends Demand> implements Iterable<W> {
  /** The version under which each watcher is counted. */
  readonly #wanted = new Map<W, bigint>()
  /** Number of watchers that want each version. */
  readonly #counts = new Map<bigint, number>()
  #onetimeCount = 0

  get size(): number {
    return this.#wanted.size
  }

  /** The lowest version that a watcher wants. The set must not be empty. */
  get lowestWanted(): bigint {
    return [...this.#counts.keys()].reduce((a, b) => (a < b ? a : b))
  }

  get areOnetime(): boolean {
    return this.#onetimeCount === this.size
  }

  add(watcher: W): void {
    const counted = this.#wanted.get(watcher)
    if (counted !== undefined) this.#count(counted, -1)
    else if (watcher.onetime) this.#onetimeCount++
    this.#wanted.set(watcher, watcher.wanted)
    this.#count(watcher.wanted, 1)
  }

  /** Counts a member again, after the version that it wants may have changed. */
  update(watcher: W): void {
    if (this.#wanted.has(watcher)) this.add(watcher)
  }

  /** Returns whether the watcher was a member. */
  delete(watcher: W): boolean {
    const counted = this.#wanted.get(watcher)
    if (counted === undefined) return false
    this.#count(counted, -1)
    if (watcher.onetime) this.#onetimeCount--
    return this.#wanted.delete(watcher)
  }

  #count(version: bigint, change: 1 | -1): void {
    const count = (this.#counts.get(version) ?? 0) + change
    if (count === 0) this.#counts.delete(version)
    else this.#counts.set(version, count)
  }

  [Symbol.iterator](): Iterator<W> {
    return this.#wanted.keys()
  }
}
