/*
  Versioned structs: a header (versioned.ts), then the fields of a table (table.ts), of types from wire-types.ts. This is
  the entry point for all of them.
*/
import { ownBytes } from '../bytes.js'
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
 * How a decoded struct was written, kept so that it is written again byte for byte.
 *
 * Leave it out of values that are made here, and of copies with fields that `structV` does not have.
 */
export interface StructEncoding {
  readonly structV: number
  /** What a newer encoder appended and this package does not know. */
  readonly tail: Uint8Array
}

/** Which struct_v a peer gets. */
export interface VersionFor {
  /** For a value that was made here. */
  readonly structV: number
  /** A decoded value keeps its struct_v if it is between these two. */
  readonly oldest?: number
  readonly newest?: number
}

/** What stands in front of a versioned struct. */
export interface StructHead<T> extends Partial<LegacyHeader> {
  /** The newest struct_v that the table knows. */
  readonly v: number
  /** struct_compat: the oldest decoder that may read it. */
  readonly compat: number | ((structV: number) => number)
  /** The oldest struct_v that can be read. Default 1. */
  readonly oldest?: number
  /** The release that wrote `oldest` first, for the error: `Jewel`. */
  readonly oldestRelease?: string
  /** Where the peer's features or the value decide on the version. */
  readonly vFor?: (features: Features, value: T) => VersionFor
  readonly irregular?: Irregular
}

/** A struct with a header, whose values remember how they were written. */
export type StructType<F extends Fields> = WireType<
  FieldsValue<F> & { readonly encoding?: StructEncoding | undefined },
  FieldsJson<F>
>

const NO_TAIL = new Uint8Array(0)

/** By struct_v, of structs to which nothing was appended: a map may have tens of thousands of them. */
const encodings = Array.from({ length: 256 }, (_, structV): StructEncoding => Object.freeze({ structV, tail: NO_TAIL }))

/** What is left of a struct: a copy, since maps outlive the buffer that they came in. */
export const readTail = (r: Reader): Uint8Array => (r.remaining === 0 ? NO_TAIL : ownBytes(r.tail()))

/** What reads and writes the header and the fields of a versioned struct. */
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

  /** With what a newer encoder appended. */
  encoding(r: Reader, structV: number): StructEncoding {
    const isWhole = structV < this.#legacy.lenV || r.remaining === 0
    return isWhole ? encodings[structV]! : { structV, tail: readTail(r) }
  }

  /** Header and fields. */
  get min(): number {
    const { lenV } = this.#legacy
    return (lenV === 0 ? 6 : 1) + this.#table.min
  }

  /**
   * Makes the decoder, once for all values.
   *
   * @param end takes the value, with the Reader behind the fields that the table knows
   */
  decoder<T>(end: (value: FieldsValue<F>, structV: number, r: Reader) => T): Decode<T> {
    const { v, oldest = 1, oldestRelease } = this.#head
    const [table, legacy] = [this.#table, this.#legacy]
    const decode = (r: Reader, structV: number): T => {
      if (structV < oldest) {
        const when = oldestRelease === undefined ? '' : `: it is from before ${oldestRelease}`
        r.fail(`struct_v ${structV} is older than ${oldest}, the oldest that is known${when}`)
      }
      return end(table.decode(r, structV), structV, r)
    }
    return r => r.versionedLegacy(v, legacy, decode)
  }

  encode(w: Writer, value: FieldsValue<F>, features: Features, kept: StructEncoding | undefined): void {
    const { v, compat, vFor } = this.#head
    const { structV: made, oldest = 0, newest = 0xff } = vFor?.(features, value as never) ?? { structV: v }
    const asBefore = kept !== undefined && kept.structV >= oldest && kept.structV <= newest ? kept : undefined
    const structV = asBefore?.structV ?? made
    const structCompat = typeof compat === 'number' ? compat : compat(structV)
    writeVersionedLegacy(w, { structV, structCompat }, this.#legacy, w => {
      this.#table.encode(w, value, features, structV)
      if (asBefore !== undefined) w.bytes(asBefore.tail)
    })
  }
}

/**
 * A struct between ENCODE_START and ENCODE_FINISH whose values remember how they were written, so that they are written
 * again byte for byte, with what a newer encoder appended.
 */
export function struct<F extends Fields>(head: StructHead<FieldsValue<F>>, fields: F): StructType<F> {
  const versioned = new Versioned(head, fields)
  const { table, min } = versioned
  return {
    decode: versioned.decoder((value, structV, r) => {
      const whole = value as FieldsValue<F> & { encoding?: StructEncoding }
      whole.encoding = versioned.encoding(r, structV)
      return whole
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

/** The same for what is sent and forgotten: what a newer encoder appended is skipped, as Ceph does. */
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
