import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { systemClock, timers } from '@cephwire/internal'
import { text, fields } from './json.js'
import type { MonClient } from '@cephwire/mon-client'
import type { ClusterState } from './cluster-state.js'

/** Interval between ping rounds. A new session or a quorum change starts a round immediately. */
const PING_INTERVAL_MS = 10_000
/** Timeout for one monitor ping. */
const TIMEOUT_MS = 4000
/** Maximum number of monitors pinged concurrently. */
const PING_CONCURRENCY = 8

export type PingClient = Pick<MonClient, 'ping' | 'keepalive' | 'session' | 'monmap'>

/** Pings every monitor periodically, which works even without a quorum. */
export class MonitorPinger {
  readonly #client: PingClient
  readonly #cluster: ClusterState
  readonly #changed: () => void
  #wake: (() => void) | undefined
  #triggerCount = 0

  constructor(client: PingClient, cluster: ClusterState, changed: () => void) {
    this.#client = client
    this.#cluster = cluster
    this.#changed = changed
  }

  /** Starts a ping round immediately, or as soon as the current round ends. */
  trigger(): void {
    this.#triggerCount++
    this.#wake?.()
  }

  async run(signal: AbortSignal): Promise<void> {
    const trips = new RoundTrips()
    try {
      while (!signal.aborted) {
        const triggerCount = this.#triggerCount
        const names = this.#client.monmap.ranks
        for (let i = 0; i < names.length; i += PING_CONCURRENCY) {
          await Promise.all(names.slice(i, i + PING_CONCURRENCY).map(name => this.#request(name, trips, signal)))
        }
        if (this.#triggerCount === triggerCount) await sleep(PING_INTERVAL_MS, signal, wake => (this.#wake = wake))
      }
    } finally {
      trips.close()
    }
  }

  async #request(name: string, trips: RoundTrips, signal: AbortSignal): Promise<void> {
    try {
      // The session's monitor reports its state with each health report, so a keepalive is enough.
      if (this.#client.session?.monitor === name && this.#cluster.isFresh) {
        this.#cluster.replied(name, await this.#client.keepalive({ signal }))
      } else {
        const { reply, millis } = await trips.measure(() => this.#client.ping(name, { signal, timeout: TIMEOUT_MS }))
        this.#cluster.replied(name, millis, text(fields(fields(reply)['mon_status'])['state']) || undefined)
      }
    } catch (error) {
      if (signal.aborted) return
      this.#cluster.unreachable(name, (error as Error).message)
    }
    this.#changed()
  }
}

/** Sleeps until the delay elapses, the signal aborts or `wake` is called. */
function sleep(millis: number, signal: AbortSignal, given: (wake: () => void) => void): Promise<void> {
  return new Promise(resolve => {
    const end = (): void => {
      timers.clearTimeout(timer)
      signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = timers.setTimeout(end, millis)
    signal.addEventListener('abort', end, { once: true })
    given(end)
    if (signal.aborted) end()
  })
}

/** Tags of message frames: msgr2 MESSAGE (src/msg/async/frames_v2.h) and CEPH_MSGR_TAG_MSG (src/include/msgr.h). */
const MESSAGE_TAGS: ReadonlySet<number> = new Set([17, 7])

interface Trip {
  sent: number | undefined
  millis: number | undefined
}

/**
 * Measures the round-trip time of requests that open their own connection. The time runs from the last outgoing message
 * to the reply, so it excludes connecting and authenticating.
 */
export class RoundTrips {
  readonly #trips = new AsyncLocalStorage<Trip>()
  readonly #out = (frame: unknown): void => {
    const trip = this.#trips.getStore()
    if (trip === undefined || !isMessage(frame)) return
    trip.sent = systemClock.now()
  }
  readonly #in = (frame: unknown): void => {
    const trip = this.#trips.getStore()
    if (trip?.sent === undefined || !isMessage(frame)) return
    trip.millis = systemClock.now() - trip.sent
    trip.sent = undefined
  }

  constructor() {
    subscribe('ceph:msgr:frame:out', this.#out)
    subscribe('ceph:msgr:frame:in', this.#in)
  }

  /**
   * Runs a request and returns its reply and round-trip time in milliseconds, or its total time if it sent no frames.
   */
  async measure<T>(request: () => Promise<T>): Promise<{ readonly reply: T; readonly millis: number }> {
    const trip: Trip = { sent: undefined, millis: undefined }
    const began = systemClock.now()
    const reply = await this.#trips.run(trip, request)
    return { reply, millis: trip.millis ?? systemClock.now() - began }
  }

  close(): void {
    unsubscribe('ceph:msgr:frame:out', this.#out)
    unsubscribe('ceph:msgr:frame:in', this.#in)
    // Before Node 24, a storage is never collected, and slows every promise of the process.
    this.#trips.disable()
  }
}

function isMessage(frame: unknown): boolean {
  return MESSAGE_TAGS.has((frame as { readonly tag: number }).tag)
}
