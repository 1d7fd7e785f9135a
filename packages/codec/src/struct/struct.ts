/*
  Versioned structs: a header (versioned.ts), then the fields of a wire table (table.ts), whose types come from
  wire-types.ts. This file is the entry point `@cephwire/codec/struct`.
*/
import { copyBytes } from '../bytes.js'
import { checkObject } from '../check.js'
import { checkHead } from './check-declaration.js'
import { Table } from './table.js'
import { writeVersionedLegacy } from './versioned.js'
import type { Decode } from '../codec.js'
import type { Features } from '../features.js'
import type { Reader } from '../reader.js'
import type { Fields, FieldsJson, FieldsValue, Irregular } from './table.js'
import type { LegacyHeader } from './versioned.js'
import type { WireType } from './wire-types.js'
import type { Writer } from '../writer.js'

export * from './from-codec.js'
export * from './table.js'
export * from './union.js'
export * from './wire-types.js'

/**
 * Original version and unknown trailing bytes of a decoded struct, kept so that the struct re-encodes byte for byte.
 *
 * Omit it from newly constructed values, and from copies that set fields which `structV` lacks.
 */
export interface StructEncoding {
  readonly structV: number
  /** Unknown trailing bytes that a newer encoder appended. */
  readonly tail: Uint8Array
}

/** The struct_v to encode for a particular peer. */
export interface VersionFor {
  /** Version for a newly constructed value. */
  readonly structV: number
  /** Lowest struct_v with which a decoded value may be re-encoded for this peer. */
  readonly oldest?: number
  readonly newest?: number
}

/** Version parameters of a versioned struct, as in ENCODE_START(v, compat, bl). */
export interface StructHead<T> extends Partial<LegacyHeader> {
  /** Newest struct_v that the declaration supports. */
  readonly v: number
  /** struct_compat: the oldest decoder version that can read the struct. */
  readonly compat: number | ((structV: number) => number)
  /** Oldest struct_v that can be decoded. Default: 1. */
  readonly oldest?: number
  /** Name of the Ceph release that introduced version `oldest`, such as `Jewel`, for error messages. */
  readonly oldestRelease?: string
  /** Selects the struct_v to encode from the peer's features or from the value. */
  readonly vFor?: (features: Features, value: T) => VersionFor
  readonly irregular?: Irregular
}

/** Wire type of a versioned struct whose decoded values keep their original {@link StructEncoding}. */
export type StructType<F extends Fields> = WireType<
  FieldsValue<F> & { readonly encoding?: StructEncoding | undefined },
  FieldsJson<F>
>

const NO_TAIL = new Uint8Array(0)

/**
 * Shared StructEncoding objects for structs without trailing bytes, indexed by struct_v. A map may hold tens of
 * thousands of structs.
 */
const encodings = Array.from({ length: 256 }, (_, structV): StructEncoding => Object.freeze({ structV, tail: NO_TAIL }))

/** Reads the unknown trailing bytes of a struct. Returns a copy, since cluster maps outlive their receive buffer. */
export const readTail = (r: Reader): Uint8Array => (r.remaining === 0 ? NO_TAIL : copyBytes(r.tail()))

/** Encoder and decoder for the header and fields of a versioned struct. */
class Versioned<F extends Fields> {
  readonly #table: Table<F>
  readonly #head: StructHead<never>
  readonly #legacy: LegacyHeader

  constructor(head: StructHead<never>, fields: F) {
    checkHead(head)
    this.#table = new Table(fields, head.irregular)
    for (const key in fields) {
      const since = fields[key]!.rule?.since ?? 0
      if (since > head.v) throw new RangeError(`The field "${key}" exists since version ${since}, but v is ${head.v}`)
    }
    this.#head = head
    this.#legacy = { compatV: head.compatV ?? 0, lenV: head.lenV ?? 0, wide: head.wide ?? false }
  }

  get table(): Table<F> {
    return this.#table
  }

  /** Returns the StructEncoding of the struct just decoded, including any bytes that a newer encoder appended. */
  encoding(r: Reader, structV: number): StructEncoding {
    const hasNoTail = structV < this.#legacy.lenV || r.remaining === 0
    return hasNoTail ? encodings[structV]! : { structV, tail: readTail(r) }
  }

  /** Minimum encoded size of the header and fields in bytes. */
  get min(): number {
    const { lenV } = this.#legacy
    return (lenV === 0 ? 6 : 1) + this.#table.min
  }

  /**
   * Creates the struct's decoder, once per declaration.
   *
   * @param finish Receives the decoded value, with the Reader positioned after the last known field.
   */
  decoder<T>(finish: (value: FieldsValue<F>, structV: number, r: Reader) => T): Decode<T> {
    const { v, oldest = 1, oldestRelease } = this.#head
    const [table, legacy] = [this.#table, this.#legacy]
    const decode = (r: Reader, structV: number): T => {
      if (structV < oldest) {
        const release = oldestRelease === undefined ? '' : ` (${oldestRelease})`
        r.fail(`struct_v ${structV} is older than the oldest supported version, ${oldest}${release}`)
      }
      return finish(table.decode(r, structV), structV, r)
    }
    return r => r.versionedLegacy(v, legacy, decode)
  }

  encode(w: Writer, value: FieldsValue<F>, features: Features, original: StructEncoding | undefined): void {
    const { v, compat, vFor } = this.#head
    const { structV: defaultV, oldest = 0, newest = 0xff } = vFor?.(features, value as never) ?? { structV: v }
    const preserved =
      original !== undefined && original.structV >= oldest && original.structV <= newest ? original : undefined
    const structV = preserved?.structV ?? defaultV
    const structCompat = typeof compat === 'number' ? compat : compat(structV)
    writeVersionedLegacy(w, { structV, structCompat }, this.#legacy, w => {
      this.#table.encode(w, value, features, structV)
      if (preserved !== undefined) w.bytes(preserved.tail)
    })
  }
}

/**
 * Declares a versioned struct (ENCODE_START … ENCODE_FINISH) that re-encodes byte for byte: each decoded value keeps
 * its struct_v, and any bytes that a newer encoder appended, in `encoding`.
 */
export function struct<F extends Fields>(head: StructHead<FieldsValue<F>>, fields: F): StructType<F> {
  const versioned = new Versioned(head, fields)
  const { table, min } = versioned
  return {
    decode: versioned.decoder((value, structV, r) => {
      const result = value as FieldsValue<F> & { encoding?: StructEncoding }
      result.encoding = versioned.encoding(r, structV)
      return result
    }),
    encode(w, value, features) {
      checkObject('struct', value)
      versioned.encode(w, value, features, value.encoding)
    },
    json: value => table.json(value),
    min,
    get zero() {
      return table.zero()
    }
  }
}

/**
 * Declares a versioned struct (ENCODE_START … ENCODE_FINISH) that does not keep its original encoding. As in Ceph,
 * fields that a newer encoder appended are skipped.
 */
export function versioned<F extends Fields>(
  head: StructHead<FieldsValue<F>>,
  fields: F
): WireType<FieldsValue<F>, FieldsJson<F>> {
  const versioned = new Versioned(head, fields)
  const { table, min } = versioned
  return {
    decode: versioned.decoder(value => value),
    encode: (w, value, features) => versioned.encode(w, value, features, undefined),
    json: value => table.json(value),
    min,
    get zero() {
      return table.zero()
    }
  }
}
