import { decode } from '@cephwire/codec'
import { fsMapCodec, mgrMapCodec } from '@cephwire/maps'
import { Waiters } from '../abort.js'
import { LatestBuffer } from '../subscriptions/buffers.js'
import { OsdMapTracker } from '../subscriptions/decoded-maps.js'
import { fsMapFeed, mgrMapFeed, osdMapFeed } from '../subscriptions/maps.js'
import { nextOf } from '../subscriptions/watcher.js'
import type { FsMap, MgrMap, OsdMap } from '@cephwire/maps'
import type { ClientContext } from '../context.js'
import type { EncodedMap } from '../subscriptions/maps.js'
import type { Watcher, WatchOptions } from '../subscriptions/watcher.js'

type MapsContext = Pick<ClientContext, 'subscriptions' | 'newestOsdMapEpoch'>

/** Fetches the osdmap, fsmap and mgrmap on demand, to look up daemon addresses. */
export class DaemonMaps {
  readonly #context: MapsContext
  /** The last osdmap fetched. Cached because it can be large and rarely changes. */
  #osdMap: OsdMap | undefined
  /** Number of cluster resets that had been detected when the cached osdmap arrived. */
  #resets = 0
  readonly #osdMaps = new SharedFetch(signal => this.#nextOsdMap(signal))

  constructor(context: MapsContext) {
    this.#context = context
  }

  /**
   * Returns the latest osdmap, from the cache if its epoch is still current.
   *
   * @throws CodecError, MonClientClosedError or the signal's reason
   */
  async osdMap(signal: AbortSignal): Promise<OsdMap> {
    const newest = await this.#context.newestOsdMapEpoch(signal)
    // After a cluster reset, the same epoch may denote a different map.
    const isNewest = newest === this.#osdMap?.epoch && this.#resets === this.#context.subscriptions.resets
    if (this.#osdMap !== undefined && isNewest) return this.#osdMap
    const joined = this.#osdMaps.inFlight
    const map = await this.#osdMaps.get(signal)
    // A fetch that was already in flight may return an older map.
    return joined && map.epoch < newest ? this.#osdMaps.get(signal) : map
  }

  async #nextOsdMap(signal: AbortSignal): Promise<OsdMap> {
    const watcher = this.#context.subscriptions.open('osdmap', osdMapFeed, new OsdMapTracker(), { onetime: true })
    const { map } = await nextOf(watcher, signal)
    this.#osdMap = map
    this.#resets = this.#context.subscriptions.resets
    return map
  }

  /**
   * Fetches the latest fsmap.
   *
   * @throws the errors of osdMap()
   */
  async fsMap(signal: AbortSignal): Promise<FsMap> {
    const buffer = new LatestBuffer((map: EncodedMap) => map)
    const watcher = this.#context.subscriptions.open('fsmap', fsMapFeed, buffer, { onetime: true })
    const { bytes } = await nextOf(watcher, signal)
    return decode(fsMapCodec, bytes)
  }

  /** Subscribes to the mgrmap. The watcher yields the current map and then each update, until it is ended. */
  mgrMaps(options: Pick<WatchOptions, 'onetime'> = {}): Watcher<EncodedMap, MgrMap> {
    const buffer = new LatestBuffer(({ bytes }: EncodedMap) => decode(mgrMapCodec, bytes))
    return this.#context.subscriptions.open('mgrmap', mgrMapFeed, buffer, options)
  }
}

interface InFlightFetch<T> {
  readonly result: Promise<T>
  readonly controller: AbortController
  /** The callers. They do not wait on `result`, which would retain each caller that gives up until the fetch ends. */
  readonly waiters: Waiters
}

/** Coalesces concurrent requests for a value into a single fetch. */
export class SharedFetch<T> {
  readonly #fetch: (signal: AbortSignal) => Promise<T>
  #inFlight: InFlightFetch<T> | undefined

  /**
   * Wraps a fetch function so that concurrent callers share one call of it.
   * @param fetch function that fetches the value; its signal is aborted when no caller is waiting any more
   */
  constructor(fetch: (signal: AbortSignal) => Promise<T>) {
    this.#fetch = fetch
  }

  get inFlight(): boolean {
    return this.#inFlight !== undefined
  }

  /**
   * Returns the result of the fetch in flight, starting a fetch if necessary.
   *
   * @throws the error of the fetch, or the signal's reason
   */
  async get(signal: AbortSignal): Promise<T> {
    signal.throwIfAborted()
    const inFlight = this.#inFlight ?? this.#begin()
    try {
      await inFlight.waiters.next(signal)
      return await inFlight.result
    } finally {
      if (inFlight.waiters.size === 0) {
        this.#ended(inFlight)
        inFlight.controller.abort(signal.reason)
      }
    }
  }

  #begin(): InFlightFetch<T> {
    const controller = new AbortController()
    const inFlight = { result: this.#fetch(controller.signal), controller, waiters: new Waiters() }
    this.#inFlight = inFlight
    const ended = (): void => this.#ended(inFlight)
    inFlight.result.then(ended, ended)
    return inFlight
  }

  #ended(inFlight: InFlightFetch<T>): void {
    if (this.#inFlight === inFlight) this.#inFlight = undefined
    inFlight.waiters.wake()
  }
}
