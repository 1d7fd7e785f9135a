import { immutable } from './defaults.js'
import { checkReader, checkWriter } from '../check-cursor.js'
import { toJson } from '../to-json.js'
import type { Codec } from '../codec.js'
import type { Json } from '../json.js'
import type { WireType } from './wire-types.js'

/** Options of {@link fromCodec}. */
export interface FromCodecOptions<T, J> {
  /** Value that the field gets when an older version of the struct, which lacks the field, is decoded. */
  readonly zero: NoInfer<T>
  /**
   * Minimum size of one encoded value in bytes. A list of these values is rejected if its count cannot fit in the
   * input. Default: 1.
   */
  readonly min?: number
  /** Converts a value to JSON. Default: `toJson()`. */
  readonly json?: (value: T) => J
}

/**
 * Adapts a hand-written encoder and decoder, or a `packed()` struct, for use as a field in `struct()` or `record()`.
 */
export function fromCodec<T, J = Json>(codec: Codec<T>, options: FromCodecOptions<T, J>): WireType<T, J> {
  if ((options as unknown) === undefined) {
    throw new TypeError('fromCodec() needs a default value for older struct versions: fromCodec(codec, { zero })')
  }
  const { zero, min = 1, json = toJson as (value: T) => J } = options
  return {
    decode: r => codec.decode(checkReader(r)),
    encode: (w, value, features) => codec.encode(checkWriter(w), value, features),
    json: value => json(value),
    min,
    zero: immutable(zero)
  }
}
