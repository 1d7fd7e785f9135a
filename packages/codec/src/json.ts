import { toBase64 } from './bytes.js'
import type { Codec } from './codec.js'

/** A value of JSON; a bigint is an integer of any size. */
export type Json = null | boolean | number | bigint | string | readonly Json[] | JsonObject

/** What is undefined is left out. */
export interface JsonObject {
  readonly [name: string]: Json | undefined
}

/** An integer of 64 bits in JSON: a number, or a bigint where a number would lose digits. */
export type JsonInteger = number | bigint

/** What Formatter::dump_int prints. */
export const dumpInt = (value: bigint): JsonInteger => exact(BigInt.asIntN(64, value))

/** What Formatter::dump_unsigned prints. */
export const dumpUnsigned = (value: bigint): JsonInteger => exact(BigInt.asUintN(64, value))

function exact(value: bigint): JsonInteger {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}

export const isIterable = (value: object): value is Iterable<unknown> => Symbol.iterator in value

/** A Map, or what can be read like one. */
export const isMap = (value: object): value is ReadonlyMap<unknown, unknown> =>
  isIterable(value) && 'get' in value && 'entries' in value

const textOfScalar = (key: unknown): string | undefined =>
  typeof key === 'object' && key !== null ? undefined : String(key)

/**
 * A map as an object. Where keys have no text, or two have the same, it is a list of entries, so that none is lost: what
 * Ceph's encode_json() makes of each map, in src/common/ceph_json.h.
 */
export function mapToJson(
  map: ReadonlyMap<unknown, unknown>,
  toJson: (value: unknown) => unknown,
  keyText: (key: unknown) => string | undefined = textOfScalar
): unknown {
  const keys = Array.from(map.keys(), keyText)
  if (keys.includes(undefined) || new Set(keys).size < keys.length) {
    return Array.from(map, ([key, val]) => ({ key: toJson(key), val: toJson(val) }))
  }
  return Object.fromEntries(Array.from(map.values(), (value, i) => [keys[i], toJson(value)]))
}

/**
 * Serializes a value like `JSON.stringify()`, except that a bigint keeps all digits, a Map becomes an object, a Set an array, and
 * a Buffer or Uint8Array a base64 string.
 *
 * @param indent spaces for each level; 0: all on one line
 */
export function stringifyJson(value: unknown, indent = 0): string {
  return write(value, indent > 0 ? '\n' : '', ' '.repeat(indent))
}

function write(value: unknown, newline: string, indent: string): string {
  const json = ownJson(value)
  if (typeof json === 'bigint') return json.toString()
  if (typeof json !== 'object' || json === null) return scalar(json)
  const inner = newline + indent
  const colon = indent === '' ? ':' : ': '
  const isList = Array.isArray(json)
  const items = isList
    ? json.map(item => inner + write(item, inner, indent))
    : Object.entries(json).flatMap(([name, item]) =>
        item === undefined || typeof item === 'function'
          ? []
          : [inner + scalar(name) + colon + write(item, inner, indent)]
      )
  const text = items.length === 0 ? '' : items.join(',') + newline
  return isList ? `[${text}]` : `{${text}}`
}

/** JSON has null for what it has no word for. */
function scalar(value: unknown): string {
  return ['string', 'number', 'boolean'].includes(typeof value) ? JSON.stringify(value) : 'null'
}

/** What is printed in place of a value. Without a key, `toJSON` of {@link printable} values gives all digits. */
function ownJson(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return toBase64(value)
  if ('toJSON' in value && typeof value.toJSON === 'function') return (value.toJSON as () => unknown)()
  if (isMap(value)) return mapToJson(value, item => item)
  return value instanceof Set ? [...(value as ReadonlySet<unknown>)] : value
}

/**
 * Makes a function that gives values a `toJSON`, which does not count as one of their fields.
 *
 * JSON.stringify has no word for a bigint. It gets a number where that says all digits, and text beyond 2⁵³.
 * {@link stringifyJson} gets the bigint. A copy by its fields, such as `{ ...value }`, has no `toJSON`.
 *
 * @param toJson what to print; it must not ask the value's own `toJSON`, as `toJson()` of this package does of what is no Map
 */
export function printable<T extends object>(toJson: (value: T) => unknown): <V extends T>(value: V) => V {
  const toJSON = {
    configurable: true,
    writable: true,
    value(this: T, key?: string) {
      return forStringify(toJson(this), key)
    }
  }
  return value => Object.defineProperty(value, 'toJSON', toJSON)
}

/** The same codec, whose values are {@link printable}. */
export function withJson<T extends object>(toJson: (value: NoInfer<T>) => unknown, codec: Codec<T>): Codec<T> {
  const made = printable(toJson)
  return { encode: codec.encode, decode: r => made(codec.decode(r)) }
}

/** Lets JSON.stringify print an object of JSON that may have a bigint in it: see {@link printable}. */
export const dumped: <T extends object>(json: T) => T = printable(json => json)

/** What `toJSON(key)` gives to JSON.stringify, which names a key, and to {@link stringifyJson}, which does not. */
export function forStringify(json: unknown, key: string | undefined): unknown {
  return key === undefined ? json : withoutBigints(json)
}

function withoutBigints(value: unknown): unknown {
  const json = ownJson(value)
  if (typeof json === 'bigint') {
    const integer = exact(json)
    return typeof integer === 'bigint' ? integer.toString() : integer
  }
  if (typeof json !== 'object' || json === null) return json
  if (Array.isArray(json)) return json.map(withoutBigints)
  return Object.fromEntries(Object.entries(json).map(([name, value]) => [name, withoutBigints(value)]))
}

/** Ceph's name of a field: `pgNumTarget` → `pg_num_target`. */
export const snakeCase = (name: string): string => name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`)
