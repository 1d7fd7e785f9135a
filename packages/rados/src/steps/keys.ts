/*
  Steps on attributes and on the omap
*/
import { encode, encodeByteString, toBytes } from '@cephwire/codec'
import { u64 } from '@cephwire/codec/struct'
import {
  CmpXattrMode,
  CmpXattrOp,
  keySet,
  omapCmpInput,
  omapGetKeysInput,
  omapGetKeysOutput,
  omapGetValsInput,
  omapGetValsOutput,
  omapRmKeyRangeInput,
  OsdOpCode,
  valuesByKey,
  xattrUnion
} from '@cephwire/messages/osd-ops'
import { NOTHING, act, ask, decode, decoderOf } from './step.js'
import type { BytesLike } from '@cephwire/codec'
import type { Decoded, Encoding, Step, WithEncoding } from './step.js'

const NO_COMPARISON = { cmpOp: 0, cmpMode: 0 }

/** The union and the input of a step on an attribute. */
function xattr(name: string, value: BytesLike, how = NO_COMPARISON): readonly [union: Uint8Array, input: Uint8Array] {
  if (typeof name !== 'string') throw new TypeError(`The xattr name must be a string, not ${typeof name}`)
  const [key, bytes] = [encodeByteString(name), toBytes(value, 'The value')]
  const union = encode(xattrUnion, { nameLen: key.length, valueLen: bytes.length, ...how })
  return [union, Buffer.concat([key, bytes])]
}

/** Xattrs by name, or omap values by key. */
export type ValueMap<E extends Encoding = undefined> = ReadonlyMap<string, Decoded<E>>

/** Pairs of key and value, such as a Map or the result of `Object.entries()`. */
export type OmapEntries = Iterable<readonly [key: string, value: BytesLike]>

export function decodeValues<E extends Encoding = undefined>(
  values: ReadonlyMap<string, Uint8Array>,
  options?: WithEncoding<E>
): ValueMap<E> {
  const decoded = decoderOf(options)
  const result = new Map<string, Decoded<E>>()
  for (const [key, value] of values) result.set(key, decoded(value))
  return result
}

export const getXattr = <E extends Encoding>(name: string, options: WithEncoding<E>): Step<Decoded<E>> =>
  ask(OsdOpCode.GetXattr, ...xattr(name, NOTHING), decoderOf(options))

export const getXattrs = <E extends Encoding>(options: WithEncoding<E>): Step<ValueMap<E>> =>
  ask(OsdOpCode.GetXattrs, NOTHING, NOTHING, output => decodeValues(decode(valuesByKey, output), options))

export const setXattr = (name: string, value: BytesLike): Step<undefined> =>
  act(OsdOpCode.SetXattr, ...xattr(name, value))

export const removeXattr = (name: string): Step<undefined> => act(OsdOpCode.RmXattr, ...xattr(name, NOTHING))

/** Operator of a guard. The stored value is on the left: `>` holds if it is greater than the given value. */
export type Comparison = '=' | '!=' | '>' | '>=' | '<' | '<='

/** OSDs compare the given value with the attribute, so `>` is their `<`. */
const xattrOperators = {
  '=': CmpXattrOp.Eq,
  '!=': CmpXattrOp.Ne,
  '>': CmpXattrOp.Lt,
  '>=': CmpXattrOp.Lte,
  '<': CmpXattrOp.Gt,
  '<=': CmpXattrOp.Gte
} as const satisfies Record<Comparison, number>

/** With entries of an omap it is the other way round. */
const omapOperators = { '=': CmpXattrOp.Eq, '>': CmpXattrOp.Gt, '<': CmpXattrOp.Lt } as const

/** @throws TypeError */
function operatorOf<T extends Comparison>(operators: Readonly<Record<T, number>>, how: T): number {
  if (Object.hasOwn(operators, how)) return operators[how]
  throw new TypeError(`Unknown comparison ${how}: expected ${Object.keys(operators).join(', ')}`)
}

/**
 * Ends the operation with ECANCELED unless the attribute is so to the value.
 *
 * @param value a bigint for an attribute that is a number in decimal
 */
export function compareXattr(name: string, value: BytesLike | bigint, how: Comparison): Step<undefined> {
  const cmpOp = operatorOf(xattrOperators, how)
  const [bytes, cmpMode] =
    typeof value === 'bigint' ? [encode(u64, value), CmpXattrMode.U64] : [value, CmpXattrMode.String]
  return act(OsdOpCode.CmpXattr, ...xattr(name, bytes, { cmpOp, cmpMode }))
}

/** Ends the operation with ECANCELED unless an entry of the omap is so to the value; one that does not exist is empty. */
export function compareOmap(key: string, value: BytesLike, how: keyof typeof omapOperators): Step<undefined> {
  const comparison = { value: toBytes(value, 'The value'), cmpOp: operatorOf(omapOperators, how) }
  return act(OsdOpCode.OmapCmp, NOTHING, encode(omapCmpInput, new Map([[checkedKey(key), comparison]])))
}

/** Maximum number of entries in a reply: osd_max_omap_entries_per_request */
const OMAP_PAGE = 1024

/** A page of omap entries. */
export interface OmapPage<E extends Encoding = undefined> {
  readonly values: ValueMap<E>
  /** Whether more entries follow. */
  readonly more: boolean
}

/** A page of omap keys. */
export interface OmapKeyPage {
  readonly keys: readonly string[]
  /** Whether more keys follow. */
  readonly more: boolean
}

/** Options of the step `listOmapKeys()`. */
export interface OmapKeyPageOptions {
  /** Lists only the keys that sort after this key. Default: all. */
  readonly after?: string | undefined
  /** Maximum number of entries. Default: 1024, which is also the default limit of OSDs. */
  readonly limit?: number | undefined
}

/** Options of the step `listOmap()`. */
export interface OmapPageOptions<E extends Encoding = undefined> extends OmapKeyPageOptions {
  /** Lists only the keys with this prefix. Default: all. */
  readonly prefix?: string | undefined
  /** Returns the values as strings in this encoding. Default: Buffers. */
  readonly encoding?: E
}

export function listOmap<E extends Encoding>(options: OmapPageOptions<E>): Step<OmapPage<E>> {
  const { after: startAfter = '', prefix: filterPrefix = '', limit = OMAP_PAGE } = options
  const input = encode(omapGetValsInput, { startAfter, maxReturn: BigInt(limit), filterPrefix })
  return ask(OsdOpCode.OmapGetVals, NOTHING, input, output => {
    const { values, more } = decode(omapGetValsOutput, output)
    return { values: decodeValues(values, options), more }
  })
}

export function listOmapKeys({ after: startAfter = '', limit = OMAP_PAGE }: OmapKeyPageOptions): Step<OmapKeyPage> {
  const input = encode(omapGetKeysInput, { startAfter, maxReturn: BigInt(limit) })
  return ask(OsdOpCode.OmapGetKeys, NOTHING, input, output => decode(omapGetKeysOutput, output))
}

/** Missing keys are omitted. */
export const getOmap = <E extends Encoding>(keys: Iterable<string>, options: WithEncoding<E>): Step<ValueMap<E>> =>
  ask(OsdOpCode.OmapGetValsByKeys, NOTHING, encodeKeys(keys), output =>
    decodeValues(decode(valuesByKey, output), options)
  )

export const getOmapHeader = <E extends Encoding>(options: WithEncoding<E>): Step<Decoded<E>> =>
  ask(OsdOpCode.OmapGetHeader, NOTHING, NOTHING, decoderOf(options))

export const setOmapHeader = (header: BytesLike): Step<undefined> =>
  act(OsdOpCode.OmapSetHeader, NOTHING, toBytes(header, 'The header'))

const NOT_ENTRIES = 'The entries must be a Map or a list of [key, value] pairs, such as Object.entries() returns'

/** Returns whether a value is an iterable object. A string is iterable too, but over its characters. */
const isCollection = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Symbol.iterator in value

export function setOmap(entries: OmapEntries): Step<undefined> {
  const values = new Map<string, Uint8Array>()
  if (!isCollection(entries)) throw new TypeError(NOT_ENTRIES)
  for (const entry of entries) {
    if (!isCollection(entry)) throw new TypeError(NOT_ENTRIES)
    const [key, value] = entry
    values.set(checkedKey(key), toBytes(value, 'The value'))
  }
  return act(OsdOpCode.OmapSetVals, NOTHING, encode(valuesByKey, values))
}

export const removeOmap = (keys: Iterable<string>): Step<undefined> =>
  act(OsdOpCode.OmapRmKeys, NOTHING, encodeKeys(keys))

/** @param to is not removed itself */
export const removeOmapRange = (from: string, to: string): Step<undefined> =>
  act(OsdOpCode.OmapRmKeyRange, NOTHING, encode(omapRmKeyRangeInput, { from: checkedKey(from), to: checkedKey(to) }))

function encodeKeys(keys: Iterable<string>): Uint8Array {
  if (!isCollection(keys)) {
    const hint = typeof keys === 'string' ? ', not a string' : '. listOmap() and clearOmap() apply to all keys'
    throw new TypeError(`The keys must be a list of strings${hint}`)
  }
  return encode(keySet, new Set(Array.from(keys, checkedKey)))
}

/** @throws TypeError */
function checkedKey(key: unknown): string {
  if (typeof key === 'string') return key
  throw new TypeError(`An omap key must be a string, not ${typeof key}`)
}

export const clearOmap = (): Step<undefined> => act(OsdOpCode.OmapClear)
