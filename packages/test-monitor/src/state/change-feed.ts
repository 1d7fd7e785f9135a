import { utimeFromMillis } from '@cephwire/codec'
import type { Utime } from '@cephwire/codec'
import type { Clock } from '@cephwire/messenger'

/** Names of the parts of the cluster state that listeners can subscribe to. */
export const topics = [
  'monmap',
  'quorum',
  'auth',
  'config-key',
  'config',
  'osdmap',
  'mgrmap',
  'fsmap',
  'servicemap',
  'log',
  'health'
] as const
/** Name of a part of the cluster state that listeners can subscribe to. */
export type Topic = (typeof topics)[number]

/** Listener that is called synchronously after a change to the cluster state. */
export type ChangeListener = (topic: Topic) => void

/** Function that reports a change to one part of the cluster state. */
export type Notify = (topic: Topic) => void

/** Event emitter for changes to the cluster state. */
export class ChangeFeed {
  readonly #listeners = new Set<{ readonly topic: Topic | undefined; readonly listener: ChangeListener }>()

  /** Adds a listener for one topic, or for all. Returns a function that unsubscribes. */
  on(topic: Topic | undefined, listener: ChangeListener): () => void {
    const entry = { topic, listener }
    this.#listeners.add(entry)
    return () => void this.#listeners.delete(entry)
  }

  readonly notify: Notify = topic => {
    for (const { topic: wanted, listener } of [...this.#listeners]) {
      if (wanted === undefined || wanted === topic) listener(topic)
    }
  }
}

/** The cluster's wall clock, driven by the injected monotonic clock. */
export class Timekeeper {
  readonly clock: Clock
  readonly #startMillis: number
  readonly #startClock: number

  /** @param startMillis current wall-clock time in milliseconds since the Unix epoch */
  constructor(clock: Clock, startMillis: number) {
    this.clock = clock
    this.#startMillis = startMillis
    this.#startClock = clock.now()
  }

  /** Returns the wall-clock time in milliseconds since the Unix epoch. */
  millis(): number {
    return this.#startMillis + this.clock.now() - this.#startClock
  }

  now(): Utime {
    return utimeFromMillis(this.millis())
  }
}
