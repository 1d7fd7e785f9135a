import { decode, forStringify, toJson } from '@cephwire/codec'
import {
  applyIncremental,
  decodeOsdMap,
  decodeOsdMapIncremental,
  diffOsdMaps,
  fsMapCodec,
  fsMapUserCodec,
  mdsMapCodec,
  mgrMapCodec,
  serviceMapCodec
} from '@cephwire/maps'
import { LatestBuffer, OSDMapBuffer } from './buffers.js'
import type { Codec } from '@cephwire/codec'
import type { OSDMap, OSDMapDiff } from '@cephwire/maps'
import type { EncodedMap, EncodedOSDMaps, MapUpdate } from './maps.js'
import type { Update, WatchBuffer } from './watcher.js'

function newest<T>(codec: Codec<T>): () => WatchBuffer<EncodedMap, MapUpdate<T>> {
  return () => new LatestBuffer((map: EncodedMap, reset) => new LazyMap(map, codec, reset))
}

/** Buffers that decode maps. Their code is large, so it is loaded when a map is first watched. */
export const mapBuffers = {
  osdmap: () => new OSDMapTracker(),
  mgrmap: newest(mgrMapCodec),
  fsmap: newest(fsMapCodec),
  fsmapUser: newest(fsMapUserCodec),
  mdsmap: newest(mdsMapCodec),
  servicemap: newest(serviceMapCodec)
} as const

/** Maps by their bytes: all who watch get the same bytes. */
const decodedMaps = new WeakMap<Uint8Array, unknown>()

/** Decodes a map once, however many watch it. */
function once<T>(bytes: Uint8Array, decode: (bytes: Uint8Array) => T): T {
  const known = decodedMaps.get(bytes) as T | undefined
  if (known !== undefined) return known
  const map = decode(bytes)
  decodedMaps.set(bytes, map)
  return map
}

/** Decodes a map when somebody asks for it, and once. */
export class LazyMap<T> implements MapUpdate<T> {
  readonly epoch: number
  readonly bytes: Buffer
  declare readonly reset?: true
  readonly #codec: Codec<T>
  #map: T | undefined

  constructor({ epoch, bytes }: EncodedMap, codec: Codec<T>, reset = false) {
    this.epoch = epoch
    this.bytes = bytes
    this.#codec = codec
    if (reset) this.reset = true
  }

  get map(): T {
    return (this.#map ??= once(this.bytes, bytes => decode(this.#codec, bytes)))
  }

  /** The bytes say nothing else. */
  toJSON(): Omit<MapUpdate<T>, 'bytes'> {
    return { epoch: this.epoch, map: this.map }
  }
}

/** By the bytes of an increment: what it has made of which map. Whoever keeps an old map does not keep all later ones. */
const nextMaps = new WeakMap<Uint8Array, { readonly before: WeakRef<OSDMap>; readonly map: OSDMap }>()

/** Applies an increment once, however many watch. */
function nextMapOf(before: OSDMap, bytes: Uint8Array): OSDMap {
  const known = nextMaps.get(bytes)
  if (known?.before.deref() === before) return known.map
  const map = applyIncremental(before, decodeOsdMapIncremental(bytes))
  nextMaps.set(bytes, { before: new WeakRef(before), map })
  return map
}

/** The osdmap as it has become. */
export interface OSDMapUpdate extends EncodedOSDMaps {
  readonly map: OSDMap
  /** What has changed since the update before; undefined for the first, and with `reset`. Made when it is asked for. */
  readonly diff: OSDMapDiff | undefined
  /** The cluster was reset since the last update: restored from a backup, or built again. Epochs may be lower. */
  readonly reset?: true
}

/**
 * Follows the osdmap: decodes full maps and applies increments. Where an increment is damaged or does not fit, a full map is
 * asked for.
 */
export class OSDMapTracker implements WatchBuffer<EncodedOSDMaps, OSDMapUpdate> {
  readonly #bytes = new OSDMapBuffer(0)
  #map: OSDMap | undefined
  /** Which was handed out last. */
  #before: OSDMap | undefined
  #reset = false

  /** @throws CodecError, MapError for a full map that is wrong: nothing better can be asked for */
  put(update: Update<EncodedOSDMaps>): boolean {
    if (!this.#bytes.put(update)) return false
    const { maps, incrementals } = update.value
    let map = this.#map
    for (const [epoch, bytes] of newestOf(maps))
      if (epoch > (map?.epoch ?? 0)) map = once(bytes, bytes => decodeOsdMap(bytes))
    try {
      for (const [epoch, bytes] of ascending(incrementals)) {
        if (map !== undefined && epoch > map.epoch) map = nextMapOf(map, bytes)
      }
    } catch {
      this.#bytes.startAnew()
      return false
    }
    this.#map = map
    return true
  }

  get waiting(): boolean {
    return this.#bytes.waiting
  }

  take(): OSDMapUpdate | undefined {
    const encoded = this.#bytes.take()
    const map = this.#map
    if (encoded === undefined || map === undefined) return undefined
    const before = this.#before
    this.#before = map
    const reset = this.#reset
    this.#reset = false
    return new TrackedOSDMap(encoded, map, before, reset)
  }

  /** No increment is applied to a map of before. */
  reset(): void {
    this.#bytes.reset()
    this.#map = undefined
    this.#reset ||= this.#before !== undefined
    this.#before = undefined
  }
}

/** Computes the difference when somebody wants it: with many placement groups it costs. */
class TrackedOSDMap implements OSDMapUpdate {
  readonly epoch: number
  readonly map: OSDMap
  readonly maps: EncodedOSDMaps['maps']
  readonly incrementals: EncodedOSDMaps['incrementals']
  declare readonly reset?: true
  readonly #before: OSDMap | undefined
  #diff: OSDMapDiff | undefined

  constructor({ epoch, maps, incrementals }: EncodedOSDMaps, map: OSDMap, before: OSDMap | undefined, reset: boolean) {
    this.epoch = epoch
    this.map = map
    this.maps = maps
    this.incrementals = incrementals
    this.#before = before
    if (reset) this.reset = true
  }

  get diff(): OSDMapDiff | undefined {
    if (this.#before !== undefined) this.#diff ??= diffOsdMaps(this.#before, this.map)
    return this.#diff
  }

  /** The bytes say nothing else. */
  toJSON(key?: string): unknown {
    const { epoch, map, diff } = this
    return forStringify({ epoch, map, ...(diff === undefined ? {} : { diff: toJson(diff) }) }, key)
  }
}

const ascending = (maps: ReadonlyMap<number, Uint8Array>): readonly (readonly [number, Uint8Array])[] =>
  [...maps].sort(([a], [b]) => a - b)

const newestOf = (maps: ReadonlyMap<number, Uint8Array>): readonly (readonly [number, Uint8Array])[] =>
  ascending(maps).slice(-1)
