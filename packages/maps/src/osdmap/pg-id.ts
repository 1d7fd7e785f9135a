/*
  PG ids as string keys of a Map             src/osd/osd_types.h
*/
import { formatPgId, parsePgId, pgIdCodec } from '@cephwire/codec'
import type { WireType } from '@cephwire/codec/struct'

/**
 * Value of the obsolete `preferred` field of pg_t for a PG without a preferred OSD. Only old Ceph releases used other
 * values.
 */
const PREFERRED = -1

/** Wire type of a pg_t that decodes to its string form, such as `2.1f`, for use as a Map key. */
export const pgText: WireType<string, string> = {
  encode(w, text, features) {
    pgIdCodec.encode(w, parsePgId(text), features)
  },
  decode: r => formatPgId(pgIdCodec.decode(r)),
  json: text => text,
  min: pgIdCodec.min,
  zero: '0.0',
  compare: comparePgText
}

/** Wire type of an old_pg_t (before PGID64) in string form: u16 preferred, u16 seed, u32 pool. */
export const oldPgText: WireType<string, string> = {
  ...pgText,
  encode(w, text) {
    const pg = parsePgId(text)
    w.s16(PREFERRED).u16(pg.seed).u32(Number(pg.pool))
  },
  decode(r) {
    const preferred = r.s16()
    if (preferred !== PREFERRED) r.fail(`pg_t with preferred OSD ${preferred}, expected none`)
    const seed = r.u16()
    return formatPgId({ pool: BigInt(r.u32()), seed })
  },
  min: 8
}

/** Compares two formatted PG ids in pg_t order: by pool, then by seed. Neither has leading zeros, so longer is greater. */
export function comparePgText(a: string, b: string): number {
  const dot = a.indexOf('.')
  return (
    dot - b.indexOf('.') || compareDigits(a, b, 0, dot) || a.length - b.length || compareDigits(a, b, dot, a.length)
  )
}

function compareDigits(a: string, b: string, start: number, end: number): number {
  for (let i = start; i < end; i++) {
    const order = a.charCodeAt(i) - b.charCodeAt(i)
    if (order !== 0) return order
  }
  return 0
}
