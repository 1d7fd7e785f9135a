/*
  Headers of versioned structs               src/include/encoding.h

  ENCODE_START / DECODE_START
    u8  struct_v
    u8  struct_compat
    u32 struct_len         bytes that follow
    … struct_len bytes

  DECODE_START_LEGACY_COMPAT_LEN(v, compatv, lenv)
    u8  struct_v
    u8  struct_compat      if struct_v >= compatv
    u32 struct_len         if struct_v >= lenv
    … to the end of the enclosing struct where there is no length

  DECODE_START_LEGACY_COMPAT_LEN_16
    as above, but struct_v was a u16 before compatv, so its high byte is skipped
*/
import { IncompatibleVersionError } from '../errors.js'
import type { CodecErrorContext } from '../errors.js'
import type { Writer } from '../writer.js'

/** Versions in which a legacy struct's header gained its fields, as in DECODE_START_LEGACY_COMPAT_LEN. */
export interface LegacyHeader {
  /** First struct_v whose header includes struct_compat. */
  readonly compatV: number
  /** First struct_v whose header includes the length. */
  readonly lenV: number
  /** Whether struct_v was two bytes before `compatV`. */
  readonly wide?: boolean
}

/** The Reader methods needed to decode a struct header. */
interface HeaderSource {
  u8(): number
  skip(length: number): void
  errorContext(): CodecErrorContext
}

/** Header layout of a plain ENCODE_START, in which every version includes struct_compat and the length. */
export const CURRENT_HEADER: LegacyHeader = { compatV: 0, lenV: 0 }

/**
 * Reads a struct header up to, but not including, its length.
 *
 * @param supported Newest struct_v that the caller supports.
 * @returns The struct_v. If it is at least `lenV`, the length follows.
 */
export function readStructV(r: HeaderSource, supported: number, { compatV, wide = false }: LegacyHeader): number {
  const structV = r.u8()
  if (structV >= compatV) {
    const structCompat = r.u8()
    if (structCompat > supported) throw new IncompatibleVersionError(structV, structCompat, supported, r.errorContext())
  } else if (wide) r.skip(1)
  return structV
}

/** Writes a struct header in the layout of the given struct_v, followed by the output of `encode`. */
export function writeVersionedLegacy(
  w: Writer,
  { structV, structCompat }: { readonly structV: number; readonly structCompat: number },
  { compatV, lenV, wide = false }: LegacyHeader,
  encode: (w: Writer) => void
): void {
  w.u8(structV)
  if (structV >= compatV) w.u8(structCompat)
  else if (wide) w.u8(0)
  if (structV >= lenV) w.nested(encode)
  else encode(w)
}
