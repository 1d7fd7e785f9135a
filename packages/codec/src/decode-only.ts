/*
  Decode-only fixed-size structs, backed by binary-parser. That library compiles each parser with `new Function`, which some
  runtimes and security policies forbid, so this file is a separate entry point that the messenger never imports.
*/
import { Parser } from 'binary-parser/dist/binary_parser.js'
import { copyBytes } from './bytes.js'
import { TrailingBytesError, TruncatedError } from './errors.js'
import { isIntegerKind, spanOf } from './packed-fields.js'
import type { IntegerKind, Packed, PackedFields } from './packed-fields.js'

export type { Packed, PackedFields, PackedKind } from './packed-fields.js'

/** Decoder of a fixed-size struct. */
export interface StructParser<F extends PackedFields> {
  /** Size of the struct in bytes. */
  readonly span: number
  /**
   * Decodes the struct at `offset`, by default 0. Byte arrays are copied.
   *
   * @throws TruncatedError if `bytes` ends before the struct does
   */
  decodeAt(bytes: Uint8Array, offset?: number): Packed<F>
}

const methods = {
  u8: 'uint8',
  u16: 'uint16le',
  u32: 'uint32le',
  u64: 'uint64le',
  s8: 'int8',
  s16: 'int16le',
  s32: 'int32le',
  s64: 'int64le',
  u16be: 'uint16be',
  u32be: 'uint32be',
  u64be: 'uint64be',
  s16be: 'int16be',
  s32be: 'int32be',
  s64be: 'int64be'
} as const satisfies Record<IntegerKind, keyof Parser>

/**
 * Declares a decoder for a fixed-size struct. The decoder is compiled on first use, with `new Function`.
 *
 * @param fields names and wire types, in wire order, as for `packed()`
 * @throws TypeError for an unknown wire type, or a name that is not an ASCII letter followed by letters, digits and `_`
 */
export function createParser<const F extends PackedFields>(fields: F): StructParser<F> {
  const parser = new Parser()
  let span = 0
  for (const [name, kind] of Object.entries(fields)) {
    // The name becomes part of the generated code.
    if (!/^[A-Za-z]\w*$/.test(name)) throw new TypeError(`Invalid field name ${JSON.stringify(name)}`)
    span += spanOf(kind)
    if (isIntegerKind(kind)) parser[methods[kind]](name)
    else parser.buffer(name, { length: spanOf(kind), formatter: copyBytes })
  }
  return {
    span,
    decodeAt(bytes, offset = 0) {
      // binary-parser returns a short byte array where the input ends early.
      if (bytes.length - offset < span) {
        throw new TruncatedError(`Need ${span} bytes, have ${Math.max(0, bytes.length - offset)}`, { offset })
      }
      return parser.parse(offset === 0 ? bytes : bytes.subarray(offset)) as Packed<F>
    }
  }
}

/** A decoded field and its position. */
export interface FieldView {
  readonly name: string
  /** Byte offset from the start of the struct. */
  readonly offset: number
  /** Size of the field in bytes. */
  readonly length: number
  readonly value: number | bigint | Uint8Array
}

/** Function that decodes a buffer containing exactly one fixed-size struct, and returns the fields in wire order. */
export type View = (bytes: Uint8Array) => readonly FieldView[]

/**
 * Creates a decoder for a fixed-size struct that returns the offset, length and value of each field. Field names may be
 * any strings.
 *
 * @param fields Field names and types, in wire order.
 * @returns The decoder. It throws {@link TruncatedError} if its input is shorter than the struct, and {@link
 *   TrailingBytesError} if its input is longer.
 */
export function createView(fields: PackedFields): View {
  const entries = Object.entries(fields)
  const parser = createParser(Object.fromEntries(entries.map(([, kind], i) => [`field${i}`, kind])))
  const { span } = parser
  return bytes => {
    if (bytes.length > span) throw new TrailingBytesError(`${bytes.length - span} bytes left over`, { offset: span })
    const values = parser.decodeAt(bytes)
    let end = 0
    return entries.map(([name, kind], i) => {
      const offset = end
      end += spanOf(kind)
      return { name, offset, length: end - offset, value: values[`field${i}`]! }
    })
  }
}
