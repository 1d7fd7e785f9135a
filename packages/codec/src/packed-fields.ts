/*
  The declaration of a fixed-size struct. packed.ts passes it to buffer-layout, and decode-only.ts to binary-parser.
*/

/**
 * Wire type of a packed struct's field. Integers are little-endian unless they end in `be`; `bytes:N` is an array of N
 * bytes.
 */
export type PackedKind = 'u8' | 's8' | `${'u' | 's'}${16 | 32 | 64}${'' | 'be'}` | `bytes:${number}`

/** Field names and their wire types, in wire order. */
export type PackedFields = Readonly<Record<string, PackedKind>>

/** Value of a packed struct: 64-bit integers are `bigint`, byte arrays are `Uint8Array`, other fields are `number`. */
export type Packed<F extends PackedFields> = {
  readonly [N in keyof F]: F[N] extends 'u64' | 's64' | 'u64be' | 's64be'
    ? bigint
    : F[N] extends `bytes:${number}`
      ? Uint8Array
      : number
}

/** Kind of an integer field in a packed struct. */
export type IntegerKind = Exclude<PackedKind, `bytes:${number}`>

export const isIntegerKind = (kind: PackedKind): kind is IntegerKind =>
  typeof kind !== 'string' || !kind.startsWith('bytes:')

/**
 * Returns the size of a field in bytes.
 *
 * @throws TypeError if `kind` is not a {@link PackedKind}
 */
export function spanOf(kind: PackedKind): number {
  if (/^bytes:\d+$/.test(kind)) return Number(kind.slice('bytes:'.length))
  if (/^[us](8|(16|32|64)(be)?)$/.test(kind)) return Number.parseInt(kind.slice(1)) / 8
  if (typeof kind !== 'string') throw new TypeError("The field types of a packed struct are strings, such as 'u32'")
  throw new TypeError(`Unknown field type ${JSON.stringify(kind)}`)
}
