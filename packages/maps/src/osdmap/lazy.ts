/*
  Lazily decoded vectors and Maps of an OSDMap.

  An osdmap of 10,000 OSDs is 5 MB. A client looks up only a few OSDs and PGs, and applies incrementals that change few entries.
*/
import { decode, forStringify, Reader, toJson } from '@cephwire/codec'
import { comparePgText, pgText } from './pg-id.js'
import type { WireType } from '@cephwire/codec/struct'
import type { OsdVector } from './osd.js'

/** Returns a view of a Reader's remaining bytes without advancing the Reader. */
export function peek(r: Reader): Uint8Array {
  const { buffer, byteOffset } = r.bytes(0)
  return new Uint8Array(buffer, byteOffset, r.remaining)
}

/** The undecoded bytes of a list or map, with the offset of each element. */
interface EncodedContainer<T> {
  readonly type: WireType<T>
  readonly bytes: Uint8Array
  /** Byte offset of each element, followed by the end offset. */
  readonly offsets: Uint32Array
}

/**
 * Skips over a list or map without decoding it, and records the offset of each element.
 *
 * @param min Minimum encoded size of one element in bytes.
 * @param skip Skips one element.
 */
export function skipContainer<T>(
  r: Reader,
  type: WireType<T>,
  min: number,
  skip: (r: Reader) => unknown
): EncodedContainer<T> {
  const [bytes, start] = [peek(r), r.offset]
  const offsets = new Uint32Array(r.count(min) + 1)
  for (let i = 0; i < offsets.length; i++) {
    if (i > 0) skip(r)
    offsets[i] = r.offset - start
  }
  return { type, bytes: bytes.subarray(0, r.offset - start), offsets }
}

/**
 * Maximum number of changed elements that a lazily decoded array or Map stores on top of its encoded bytes. With more
 * changes, decoding and copying the whole container is faster.
 */
const MAX_OVERLAY_CHANGES = 1000

/**
 * A read-only array, indexed by OSD id, that decodes each element on access. Changed elements are stored separately
 * from the encoded bytes.
 */
export class LazyVector<T> implements OsdVector<T> {
  readonly length: number
  readonly encoded: EncodedContainer<readonly T[]>
  readonly changes: ReadonlyMap<number, T>
  readonly #item: WireType<T>

  constructor(encoded: EncodedContainer<readonly T[]>, item: WireType<T>, changes: ReadonlyMap<number, T> = new Map()) {
    this.length = encoded.offsets.length - 1
    this.encoded = encoded
    this.#item = item
    this.changes = changes
  }

  at(osd: number): T | undefined {
    const { bytes, offsets } = this.encoded
    const [from, to] = [offsets[osd], offsets[osd + 1]]
    if (this.changes.has(osd) || from === undefined || to === undefined) return this.changes.get(osd)
    return decode(this.#item, bytes.subarray(from, to))
  }

  [Symbol.iterator](): Iterator<T> {
    const all = decode(this.encoded.type, this.encoded.bytes) as T[]
    for (const [osd, value] of this.changes) all[osd] = value
    return all.values()
  }

  /** Returns a copy of the vector with some elements replaced. Each index must be less than the length. */
  with(changes: ReadonlyMap<number, T>): OsdVector<T> {
    return new LazyVector(this.encoded, this.#item, new Map([...this.changes, ...changes]))
  }

  /** Converts the vector to an array for `JSON.stringify()`. */
  toJSON(key?: string): unknown {
    return forStringify(toJson([...this]), key)
  }
}

/**
 * Returns a copy of a per-OSD vector, resized to `length` and with `changes` applied.
 *
 * @param fill Value of the elements added by resizing.
 */
export function updateVector<T>(
  vector: OsdVector<T>,
  length: number,
  fill: T,
  changes: ReadonlyMap<number, T> = new Map()
): OsdVector<T> {
  const canOverlay = vector instanceof LazyVector && vector.changes.size < MAX_OVERLAY_CHANGES
  if (canOverlay && vector.length === length) return (vector as LazyVector<T>).with(changes)
  const copy: T[] = Array.isArray(vector) ? (vector as readonly T[]).slice(0, length) : [...vector].slice(0, length)
  while (copy.length < length) copy.push(fill)
  for (const [osd, value] of changes) copy[osd] = value
  return copy
}

/** Changes to apply to a Map. An undefined value removes the entry. */
export type Changes<K, V> = ReadonlyMap<K, V | undefined>

/** Returns a copy of a Map with changes applied, sorted like a std::map. */
export function updateMap<K, V>(
  map: ReadonlyMap<K, V>,
  compare: (a: K, b: K) => number,
  changes: Changes<K, V>
): ReadonlyMap<K, V> {
  const lazy: unknown = map
  if (lazy instanceof LazyPgMap && lazy.changes.size < MAX_OVERLAY_CHANGES) {
    return lazy.with(changes as Changes<never, V>) as ReadonlyMap<unknown, V> as ReadonlyMap<K, V>
  }
  const copy = new Map(map)
  for (const [key, value] of changes) {
    if (value === undefined) copy.delete(key)
    else copy.set(key, value)
  }
  const hasNew = [...changes].some(([key, value]) => value !== undefined && !map.has(key))
  return hasNew ? new Map([...copy].sort(([a], [b]) => compare(a, b))) : copy
}

/** A read-only Map that is decoded in full on first access. Used for the pools and the blocklist. */
export class LazyMap<K, V> implements ReadonlyMap<K, V> {
  readonly size: number
  readonly encoded: EncodedContainer<ReadonlyMap<K, V>>
  #all: ReadonlyMap<K, V> | undefined

  constructor(encoded: EncodedContainer<ReadonlyMap<K, V>>, size: number = encoded.offsets.length - 1) {
    this.size = size
    this.encoded = encoded
  }

  protected read(): ReadonlyMap<K, V> {
    return decode(this.encoded.type, this.encoded.bytes)
  }

  #map(): ReadonlyMap<K, V> {
    return (this.#all ??= this.read())
  }

  get(key: K): V | undefined {
    return this.#map().get(key)
  }

  has(key: K): boolean {
    return this.#map().has(key)
  }

  entries(): MapIterator<[K, V]> {
    return this.#map().entries()
  }

  keys(): MapIterator<K> {
    return this.#map().keys()
  }

  values(): MapIterator<V> {
    return this.#map().values()
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries()
  }

  forEach(callback: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    this.#map().forEach(callback)
  }

  /** Converts the Map's entries to JSON. Without this method, `JSON.stringify()` would print an empty object. */
  toJSON(key?: string): unknown {
    return forStringify(toJson(this), key)
  }
}

/**
 * A lazily decoded Map keyed by PG id. A lookup is a binary search in the encoded bytes, which avoids decoding the tens
 * of thousands of entries of a large cluster.
 */
export class LazyPgMap<V> extends LazyMap<string, V> {
  readonly changes: Changes<string, V>
  readonly #value: WireType<V>

  constructor(
    encoded: EncodedContainer<ReadonlyMap<string, V>>,
    value: WireType<V>,
    changes: Changes<string, V> = new Map(),
    size?: number
  ) {
    super(encoded, size)
    this.#value = value
    this.changes = changes
  }

  protected override read(): ReadonlyMap<string, V> {
    return updateMap(super.read(), comparePgText, this.changes)
  }

  override get(pg: string): V | undefined {
    return this.changes.has(pg) ? this.changes.get(pg) : this.#find(pg)
  }

  #find(pg: string): V | undefined {
    const { bytes, offsets } = this.encoded
    let [low, high] = [0, offsets.length - 1]
    while (low < high) {
      const middle = (low + high) >> 1
      const r = new Reader(bytes.subarray(offsets[middle]))
      const order = comparePgText(pgText.decode(r), pg)
      if (order === 0) return this.#value.decode(r)
      if (order < 0) low = middle + 1
      else high = middle
    }
    return undefined
  }

  override has(pg: string): boolean {
    return this.get(pg) !== undefined
  }

  with(changes: Changes<string, V>): ReadonlyMap<string, V> {
    const sizeDelta = [...changes].reduce((n, [pg, value]) => n + Number(value !== undefined) - Number(this.has(pg)), 0)
    return new LazyPgMap(this.encoded, this.#value, new Map([...this.changes, ...changes]), this.size + sizeDelta)
  }
}
