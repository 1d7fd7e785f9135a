import { utimeToMillis } from '@cephwire/codec'
import type { Utime } from '@cephwire/codec'
import type { MonMapState } from './monmap-state.js'
import type { Notify, Timekeeper } from './change-feed.js'

/** Monitors that run, and those in the quorum. A quorum needs more than half of the monmap. */
export class QuorumState {
  readonly #monmap: MonMapState
  readonly #time: Timekeeper
  readonly #notify: Notify
  readonly #running = new Set<string>()
  readonly #away = new Set<string>()
  #epoch = 0
  #members: readonly string[] = []
  #since: Utime

  constructor(monmap: MonMapState, time: Timekeeper, notify: Notify) {
    this.#monmap = monmap
    this.#time = time
    this.#notify = notify
    this.#since = time.now()
  }

  /** Counts elections. It is even while there is a quorum. */
  get epoch(): number {
    return this.#epoch
  }

  /** Names of the members by rank; empty without a quorum. */
  get members(): readonly string[] {
    return this.#members
  }

  /** When the members last changed. */
  get since(): Utime {
    return this.#since
  }

  /** Ranks of the members. */
  get ranks(): readonly number[] {
    return this.#members.map(name => this.#monmap.rankOf(name))
  }

  /** The member of the lowest rank; undefined without a quorum. */
  get leader(): string | undefined {
    return this.#members[0]
  }

  /** Milliseconds since the last election. */
  get age(): number {
    return this.#time.millis() - utimeToMillis(this.#since)
  }

  has(name: string): boolean {
    return this.#members.includes(name)
  }

  isRunning(name: string): boolean {
    return this.#running.has(name)
  }

  /** Records that a monitor runs. `monitor.start()` calls it. */
  markRunning(name: string): void {
    this.#running.add(name)
    this.elect()
  }

  /** Records that a monitor has stopped. `monitor.stop()` calls it. */
  markStopped(name: string): void {
    this.#running.delete(name)
    this.elect()
  }

  /** Separates a running monitor from the others. */
  leave(name: string): void {
    this.#away.add(name)
    this.elect()
  }

  join(name: string): void {
    this.#away.delete(name)
    this.elect()
  }

  /** @internal Finds the members. Called after every change, also of the monmap. */
  elect(): void {
    const { names } = this.#monmap
    const present = names.filter(name => this.#running.has(name) && !this.#away.has(name))
    const members = present.length > names.length / 2 ? present : []
    if (members.join() === this.#members.join()) return
    this.#members = members
    this.#since = this.#time.now()
    // The epoch is odd during an election and even after it.
    this.#epoch += members.length === 0 || this.#epoch % 2 === 1 ? 1 : 2
    this.#notify('quorum')
  }
}
