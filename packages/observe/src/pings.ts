import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { text, fields } from './json.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Known } from './known.js'

/** Milliseconds between two rounds. A new session or quorum starts one at once. */
const PERIOD = 10_000
/** Milliseconds for an answer. */
const TIMEOUT = 4000
/** The most monitors that are asked at the same time. */
const PARALLEL = 8

export type Pinged = Pick<MonClient, 'ping' | 'keepalive' | 'session' | 'monmap'>

/** Pings all monitors again and again. This works without a quorum. */
export class Pings {
  readonly #client: Pinged
  readonly #known: Known
  readonly #changed: () => void
  #poke: (() => void) | undefined
  #pokes = 0

  constructor(client: Pinged, known: Known, changed: () => void) {
    this.#client = client
    this.#known = known
    this.#changed = changed
  }

  /** Starts a round now, or after the current one. */
  poke(): void {
    this.#pokes++
    this.#poke?.()
  }

  async run(signal: AbortSignal): Promise<void> {
    const trips = new RoundTrips()
    try {
      while (!signal.aborted) {
        const pokes = this.#pokes
        const names = this.#client.monmap.ranks
        for (let i = 0; i < names.length; i += PARALLEL) {
          await Promise.all(names.slice(i, i + PARALLEL).map(name => this.#ask(name, trips, signal)))
        }
        if (this.#pokes === pokes) await rest(PERIOD, signal, wake => (this.#poke = wake))
      }
    } finally {
      trips.close()
    }
  }

  async #ask(name: string, trips: RoundTrips, signal: AbortSignal): Promise<void> {
    try {
      // The monitor of the session reports its state itself, so a keepalive is enough.
      if (this.#client.session?.monitor === name && this.#known.isFresh) {
        this.#known.answered(name, await this.#client.keepalive({ signal }))
      } else {
        const { answer, millis } = await trips.measure(() => this.#client.ping(name, { signal, timeout: TIMEOUT }))
        this.#known.answered(name, millis, text(fields(fields(answer)['mon_status'])['state']) || undefined)
      }
    } catch (error) {
      if (signal.aborted) return
      this.#known.unreachable(name, (error as Error).message)
    }
    this.#changed()
  }
}

/** Waits until the time is over, the signal is aborted or `wake` is called. */
function rest(millis: number, signal: AbortSignal, given: (wake: () => void) => void): Promise<void> {
  return new Promise(resolve => {
    const end = (): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, millis)
    signal.addEventListener('abort', end, { once: true })
    given(end)
    if (signal.aborted) end()
  })
}

/** Tags of frames with a message: src/msg/async/frames_v2.h MESSAGE, src/include/msgr.h CEPH_MSGR_TAG_MSG */
const MESSAGE_TAGS: ReadonlySet<number> = new Set([17, 7])

interface Trip {
  sent: number | undefined
  millis: number | undefined
}

/**
 * Measures round trips of questions that open a connection of their own. Connecting and authenticating does not count:
 * the time runs from the last message that is sent to the answer.
 */
export class RoundTrips {
  readonly #trips = new AsyncLocalStorage<Trip>()
  readonly #out = (frame: unknown): void => {
    const trip = this.#trips.getStore()
    if (trip === undefined || !isMessage(frame)) return
    trip.sent = performance.now()
  }
  readonly #in = (frame: unknown): void => {
    const trip = this.#trips.getStore()
    if (trip?.sent === undefined || !isMessage(frame)) return
    trip.millis = performance.now() - trip.sent
    trip.sent = undefined
  }

  constructor() {
    subscribe('ceph:msgr:frame:out', this.#out)
    subscribe('ceph:msgr:frame:in', this.#in)
  }

  /** @returns milliseconds, and what `ask` gives; of a question without frames, all of its time */
  async measure<T>(ask: () => Promise<T>): Promise<{ readonly answer: T; readonly millis: number }> {
    const trip: Trip = { sent: undefined, millis: undefined }
    const began = performance.now()
    const answer = await this.#trips.run(trip, ask)
    return { answer, millis: trip.millis ?? performance.now() - began }
  }

  close(): void {
    unsubscribe('ceph:msgr:frame:out', this.#out)
    unsubscribe('ceph:msgr:frame:in', this.#in)
  }
}

function isMessage(frame: unknown): boolean {
  return MESSAGE_TAGS.has((frame as { readonly tag: number }).tag)
}
