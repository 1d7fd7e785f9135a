import { abortable, systemClock } from '@cephwire/internal'
import { MonClientClosedError } from '@cephwire/mon-client'
import { RadosClosedError } from '../errors.js'
import type { OSDMap } from '@cephwire/maps'
import type { MonClient } from '@cephwire/mon-client'

interface TrackerCallbacks {
  /** Called with each new osdmap. `skipped` is true if epochs are missing since the previous map. */
  readonly onMap: (map: OSDMap, skipped: boolean) => void
  /** Called when an osdmap cannot be fetched or decoded. The tracker then subscribes again. */
  readonly onError: (error: unknown) => void
  /** Called when the MonClient has been closed, after which no more osdmaps arrive. */
  readonly onClose: () => void
}

/** Delay in milliseconds before the osdmap subscription is renewed after an error. */
const RETRY_DELAY_MS = 1000

/** Subscribes to the osdmap, and keeps the latest epoch received. */
export class OSDMapTracker {
  readonly #mon: MonClient
  readonly #callbacks: TrackerCallbacks
  readonly #closing = new AbortController()
  readonly #waiters = new Set<() => void>()
  readonly #subscription: Promise<void>
  #newest: OSDMap | undefined

  constructor(mon: MonClient, callbacks: TrackerCallbacks) {
    this.#mon = mon
    this.#callbacks = callbacks
    this.#subscription = this.#subscribe()
  }

  get newest(): OSDMap | undefined {
    return this.#newest
  }

  /**
   * Waits for an osdmap with at least the given epoch.
   * @throws RadosClosedError; the signal's reason
   */
  async waitForEpoch(epoch: number, signal?: AbortSignal): Promise<OSDMap> {
    for (;;) {
      if (this.#closing.signal.aborted) throw new RadosClosedError({ pool: '', oid: '' })
      if (this.#newest !== undefined && this.#newest.epoch >= epoch) return this.#newest
      await abortable<undefined>(signal, resolve => {
        const wake = (): void => resolve(undefined)
        this.#waiters.add(wake)
        return () => this.#waiters.delete(wake)
      })
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new Error('The client is closed'))
    this.#wake()
    await this.#subscription
  }

  async #subscribe(): Promise<void> {
    const { signal } = this.#closing
    while (!signal.aborted && this.#mon.state !== 'closed') {
      try {
        for await (const { map } of this.#mon.watch.osdmap({ signal, background: true })) {
          // A skipped epoch may have started a PG interval, in which OSDs drop pending ops.
          const skipped = this.#newest !== undefined && map.epoch > this.#newest.epoch + 1
          this.#newest = map
          this.#callbacks.onMap(map, skipped)
          this.#wake()
        }
        break
      } catch (error) {
        if (this.#closing.signal.aborted || error instanceof MonClientClosedError) break
        this.#callbacks.onError(error)
      }
      await systemClock.sleep(RETRY_DELAY_MS, { signal }).catch(() => undefined)
    }
    // The MonClient was closed before the tracker.
    if (!signal.aborted) this.#callbacks.onClose()
    this.#closing.abort(new Error('The osdmap subscription has ended'))
    this.#wake()
  }

  #wake(): void {
    for (const wake of this.#waiters) wake()
    this.#waiters.clear()
  }
}
