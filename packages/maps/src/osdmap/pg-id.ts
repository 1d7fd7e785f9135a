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

/** Compares two digit strings without leading zeros numerically. */
const byNumber = (a: string, b: string): number => a.length - b.length || (a < b ? -1 : a > b ? 1 : 0)

/** Compares two formatted PG ids in pg_t order: by pool, then by seed. */
export function comparePgText(a: string, b: string): number {
  const [x, y] = [a.indexOf('.'), b.indexOf('.')]
  return byNumber(a.slice(0, x), b.slice(0, y)) || byNumber(a.slice(x), b.slice(y))
}
