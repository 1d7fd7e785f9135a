/*
  The vocabulary of wire tables: what one field can be. struct.ts puts fields together.

  Each type knows all that is ever asked of a field: how it is read, written and printed, how small it can be, and what
  it means where an old struct_v does not have it.
*/
import { toBase64 } from '../bytes.js'
import { checkObject } from '../check.js'
import { dumped, dumpInt, dumpUnsigned, printable } from '../json.js'
import { compareUtf8 } from '../std-order.js'
import { checkWireType } from './check-declaration.js'
import type { Codec, Decode } from '../codec.js'
import type { JsonInteger } from '../json.js'
import type { MostElements } from '../limits.js'
import type { Reader } from '../reader.js'
import type { Writer } from '../writer.js'

/** A type on the wire: a {@link Codec} that can also stand in a table. */
export interface WireType<T, J = unknown> extends Codec<T> {
  /** The value as Ceph dumps it in JSON. No digit of a 64-bit integer is lost: see {@link JsonInteger}. */
  readonly json: (value: T) => J
  /** The fewest bytes that a value takes. A declared count is checked against it before memory is set aside. */
  readonly min: number
  /** What a field of this type means in a struct_v that does not have it. */
  readonly zero: T
  /** The order of std::map and std::set. Only types that can be their keys have one. */
  readonly compare?: ((a: T, b: T) => number) | undefined
}

/** The TypeScript type of a wire type's values. */
export type Value<W extends { readonly zero: unknown }> = W['zero']

/** The type of a wire type's JSON. */
export type Json<W extends { readonly json: (value: never) => unknown }> = ReturnType<W['json']>

const same = <T>(value: T): T => value
const ascending = <T extends number | bigint>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0)

const int = (
  decode: Decode<number>,
  encode: (w: Writer, value: number) => unknown,
  min: number
): WireType<number, number> => ({
  decode,
  encode: (w, value) => void encode(w, value),
  json: same,
  min,
  zero: 0,
  compare: ascending
})

const bigint = (
  decode: Decode<bigint>,
  encode: (w: Writer, value: bigint) => unknown,
  json: (value: bigint) => JsonInteger
): WireType<bigint, JsonInteger> => ({
  decode,
  encode: (w, value) => void encode(w, value),
  json,
  min: 8,
  zero: 0n,
  compare: ascending
})

export const u8: WireType<number, number> = int(
  r => r.u8(),
  (w, value) => w.u8(value),
  1
)
export const u16: WireType<number, number> = int(
  r => r.u16(),
  (w, value) => w.u16(value),
  2
)
export const u32: WireType<number, number> = int(
  r => r.u32(),
  (w, value) => w.u32(value),
  4
)
export const s8: WireType<number, number> = int(
  r => r.s8(),
  (w, value) => w.s8(value),
  1
)
export const s16: WireType<number, number> = int(
  r => r.s16(),
  (w, value) => w.s16(value),
  2
)
export const s32: WireType<number, number> = int(
  r => r.s32(),
  (w, value) => w.s32(value),
  4
)
export const f32: WireType<number, number> = int(
  r => r.f32(),
  (w, value) => w.f32(value),
  4
)
export const f64: WireType<number, number> = int(
  r => r.f64(),
  (w, value) => w.f64(value),
  8
)
export const u64: WireType<bigint, JsonInteger> = bigint(
  r => r.u64(),
  (w, value) => w.u64(value),
  dumpUnsigned
)
export const s64: WireType<bigint, JsonInteger> = bigint(
  r => r.s64(),
  (w, value) => w.s64(value),
  dumpInt
)

/** A u8 that is 0 or not 0. */
export const bool: WireType<boolean, boolean> = {
  decode: r => r.bool(),
  encode: (w, value) => void w.bool(value),
  json: same,
  min: 1,
  zero: false
}

/** A std::string that names something: bytes that are not UTF-8 are refused. */
export const string: WireType<string, string> = {
  decode: r => r.string(),
  encode: (w, value) => void w.string(value),
  json: same,
  min: 4,
  zero: '',
  compare: compareUtf8
}

/**
 * A std::string that names something and may have any bytes. What is not UTF-8 becomes U+DC80 to U+DCFF, and the same
 * bytes again when it is encoded.
 */
export const byteString: WireType<string, string> = {
  ...string,
  decode: r => r.byteString(),
  encode: (w, value) => void w.byteString(value)
}

/** A std::string for people: bytes that are not UTF-8 are replaced. */
export const text: WireType<string, string> = { ...string, decode: r => r.text() }

/**
 * A Uint8Array. Types that are inferred from tables name it: TypeScript would spell it with a type argument, which
 * versions before 5.7 do not know.
 */
export interface Bytes extends Uint8Array {}

const NO_BYTES = new Uint8Array(0)

/** A bufferlist. Decoded: a view of the input. */
export const blob: WireType<Bytes, string> = {
  decode: r => r.blob(),
  encode: (w, value) => void w.blob(value),
  json: toBase64,
  min: 4,
  zero: NO_BYTES
}

/** Everything up to the end of the enclosing struct or message. Decoded: a view of the input. */
export const rest: WireType<Bytes, string> = {
  decode: r => r.rest(),
  encode: (w, value) => void w.bytes(value),
  json: toBase64,
  min: 0,
  zero: NO_BYTES
}

export type { MostElements }

/** std::vector, std::list, std::deque. */
export function list<T, J>(item: WireType<T, J>, limit?: MostElements): WireType<readonly T[], readonly J[]> {
  checkWireType('The element of a list', item)
  const none: readonly T[] = Object.freeze([])
  return {
    decode: r => (r.none() ? none : r.list(item.decode, item.min, limit)),
    encode: (w, items, features) => void w.list(items, (w, value) => item.encode(w, value, features)),
    json: items => items.map(item.json),
    min: 4,
    zero: none
  }
}

/** std::set, written in its order. */
export function set<T extends string | number | bigint, J>(
  item: WireType<T, J>,
  limit?: MostElements
): WireType<ReadonlySet<T>, readonly J[]> {
  checkWireType('The element of a set', item)
  const inOrder = (items: ReadonlySet<T>): readonly T[] => {
    checkObject('set', items, 'has')
    return [...items].sort(item.compare)
  }
  const none: ReadonlySet<T> = new Set()
  return {
    decode: r => (r.none() ? none : r.set(item.decode, item.min, limit)),
    encode: (w, items, features) => void w.list(inOrder(items), (w, value) => item.encode(w, value, features)),
    json: items => inOrder(items).map(item.json),
    min: 4,
    zero: none
  }
}

/** std::map, written in its order. In JSON it is an object, which is how Ceph dumps most of them. */
export function map<K extends string | number | bigint, V, J>(
  key: WireType<K>,
  value: WireType<V, J>,
  limit?: MostElements
): WireType<ReadonlyMap<K, V>, Readonly<Record<string, J>>> {
  checkWireType('The key of a map', key)
  checkWireType('The value of a map', value)
  const min = key.min + value.min
  const order = key.compare!
  const inOrder = (entries: ReadonlyMap<K, V>): ReadonlyMap<K, V> => {
    checkObject('map', entries, 'get')
    return new Map([...entries].sort(([a], [b]) => order(a, b)))
  }
  const none: ReadonlyMap<K, V> = new Map()
  return {
    decode: r => (r.none() ? none : r.map(key.decode, value.decode, min, limit)),
    encode(w, entries, features) {
      w.map(
        inOrder(entries),
        (w, k) => key.encode(w, k, features),
        (w, v) => value.encode(w, v, features)
      )
    },
    json: entries => Object.fromEntries(Array.from(inOrder(entries), ([k, v]) => [String(k), value.json(v)])),
    min: 4,
    zero: none
  }
}

/** std::unordered_set, written in the order that it has. */
export function hashSet<T extends string | number | bigint, J>(item: WireType<T, J>): ReturnType<typeof set<T, J>> {
  return {
    ...set(item),
    encode: (w, items, features) => void w.set(items, (w, value) => item.encode(w, value, features)),
    json: items => Array.from(items, value => item.json(value))
  }
}

/** std::unordered_map, written in the order that it has. */
export function hashMap<K extends string | number | bigint, V, J>(
  key: WireType<K>,
  value: WireType<V, J>
): ReturnType<typeof map<K, V, J>> {
  return {
    ...map(key, value),
    encode(w, entries, features) {
      w.map(
        entries,
        (w, k) => key.encode(w, k, features),
        (w, v) => value.encode(w, v, features)
      )
    },
    json: entries => Object.fromEntries(Array.from(entries, ([k, v]) => [String(k), value.json(v)]))
  }
}

/** std::optional: u8, then the value when there is one. */
export function optional<T, J>(type: WireType<T, J>): WireType<T | undefined, J | undefined> {
  checkWireType('The argument of optional()', type)
  return {
    decode: r => r.optional(type.decode),
    encode: (w, value, features) => void w.optional(value, (w, value) => type.encode(w, value, features)),
    json: value => (value === undefined ? undefined : type.json(value)),
    min: 1,
    zero: undefined
  }
}

/** A struct inside a bufferlist. */
export function nested<T, J>(type: WireType<T, J>): WireType<T, J> {
  return {
    ...type,
    decode: r => r.nested(type.decode),
    encode: (w, value, features) => void w.nested(w => type.encode(w, value, features)),
    min: 4 + type.min
  }
}

/** The last field of a message that old senders leave out: no bytes left means the type's `zero`. */
export function trailing<T, J>(type: WireType<T, J>): WireType<T, J> {
  return { ...type, decode: r => (r.remaining === 0 ? type.zero : type.decode(r)), min: 0 }
}

/**
 * A field between others that nobody uses any more: those are written as they are given here, and skipped when read.
 */
export function padded<T, J>(
  front: readonly number[],
  type: WireType<T, J>,
  back: readonly number[] = []
): WireType<T, J> {
  const [head, tail] = [Uint8Array.from(front), Uint8Array.from(back)]
  return {
    ...type,
    decode(r) {
      r.skip(head.length)
      const value = type.decode(r)
      r.skip(tail.length)
      return value
    },
    encode(w, value, features) {
      type.encode(w.bytes(head), value, features)
      w.bytes(tail)
    },
    min: head.length + type.min + tail.length
  }
}

/** What may be different about a type in one place. */
export interface Face<T, J> {
  readonly json?: (value: T) => J
  readonly zero?: T
  /** Refuses a value that was read, by throwing with `r.fail()`. */
  readonly check?: (value: T, r: Reader) => void
}

/** The same type with another face: printed otherwise, checked, or meaning something else where it is missing. */
export function like<T, J, K = J>(type: WireType<T, J>, { json, zero, check }: Face<T, K>): WireType<T, K> {
  const decode = (r: Reader): T => {
    const value = type.decode(r)
    check?.(value, r)
    return value
  }
  return {
    ...type,
    decode: check === undefined ? type.decode : decode,
    json: json ?? (type.json as unknown as (value: T) => K),
    zero: zero ?? type.zero
  }
}

/** The same bytes as another type, with values of another kind: `convert(u32, BigInt, Number)`. */
export function convert<A, B, J>(type: WireType<A, J>, read: (value: A) => B, write: (value: B) => A): WireType<B, J> {
  return {
    decode: r => read(type.decode(r)),
    encode: (w, value, features) => type.encode(w, write(value), features),
    json: value => type.json(write(value)),
    min: type.min,
    zero: read(type.zero)
  }
}

/**
 * The same type, whose values and their JSON have a `toJSON`, so that JSON.stringify prints them: see {@link printable}.
 */
export function printed<T extends object, J extends object>(type: WireType<T, J>): WireType<T, J> {
  const json = (value: T): J => dumped(type.json(value))
  const made = printable(json)
  return { ...type, decode: r => made(type.decode(r)), json }
}

/** Fields of an object in JSON in the order in which Ceph prints them; those that the object does not have are left out. */
export function pick<J extends object, K extends keyof J>(json: J, ...names: readonly K[]): Pick<J, K> {
  const pairs = names.flatMap(name => (name in json ? [[name, json[name]] as const] : []))
  return Object.fromEntries(pairs) as Pick<J, K>
}

/** The same object without the fields that are undefined. */
export type Defined<T> = {
  readonly [K in keyof T as undefined extends T[K] ? never : K]: T[K]
} & { readonly [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined> }

/** Leaves out of an object in JSON what is undefined. */
export function defined<T extends object>(json: T): Defined<T> {
  return Object.fromEntries(Object.entries(json).filter(([, value]) => value !== undefined)) as Defined<T>
}
