import { abortable, systemClock } from '@cephwire/internal'
import { MonClientClosedError } from '@cephwire/mon-client'
import { RadosClosedError } from './errors.js'
import type { OSDMap } from '@cephwire/maps'
import type { MonClient } from '@cephwire/mon-client'

interface FollowedMapInit {
  /** @param skipped whether maps between this one and the last have not been seen */
  readonly changed: (map: OSDMap, skipped: boolean) => void
  /** A map did not come, or cannot be read. The next one is waited for. */
  readonly failed: (error: unknown) => void
  /** The MonClient was closed: no more maps come. */
  readonly ended: () => void
}

/** Milliseconds after an error before the maps are asked for again. */
const AGAIN = 1000

/** The newest osdmap that has come. */
export class FollowedMap {
  readonly #mon: MonClient
  readonly #init: FollowedMapInit
  readonly #closing = new AbortController()
  readonly #waiters = new Set<() => void>()
  readonly #followed: Promise<void>
  #newest: OSDMap | undefined

  constructor(mon: MonClient, init: FollowedMapInit) {
    this.#mon = mon
    this.#init = init
    this.#followed = this.#follow()
  }

  get newest(): OSDMap | undefined {
    return this.#newest
  }

  /** Waits for a map of this epoch or a newer one. @throws RadosClosedError; the signal's reason */
  async of(epoch: number, signal?: AbortSignal): Promise<OSDMap> {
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
    await this.#followed
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing
    while (!signal.aborted && this.#mon.state !== 'closed') {
      try {
        for await (const { map } of this.#mon.watch.osdmap({ signal })) {
          // Between two maps that are not neighbours an OSD may have forgotten what it was sent.
          const skipped = this.#newest !== undefined && map.epoch > this.#newest.epoch + 1
          this.#newest = map
          this.#init.changed(map, skipped)
          this.#wake()
        }
        break
      } catch (error) {
        if (this.#closing.signal.aborted || error instanceof MonClientClosedError) break
        this.#init.failed(error)
      }
      await systemClock.sleep(AGAIN, { signal }).catch(() => undefined)
    }
    // The session with the monitors was closed first.
    if (!signal.aborted) this.#init.ended()
    this.#closing.abort(new Error('No more maps come'))
    this.#wake()
  }

  #wake(): void {
    for (const wake of this.#waiters) wake()
    this.#waiters.clear()
  }
}
