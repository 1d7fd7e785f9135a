/*
  Which placement group an object belongs to  src/osd/OSDMap.cc, object_locator_to_pg()

  The hash is of the locator key, or of the name without one; behind the namespace and 0x1f, if there is a namespace.

  ceph_str_hash_rjenkins                     src/common/ceph_hash.cc: Bob Jenkins' lookup2 with the seed 0
    a, b, c      three words: two times the golden ratio, and 0
    each 12 bytes are added to them as words, little-endian, and mixed in
    the last are added, too: c has the length in its lowest byte, so that its bytes begin one higher
*/
import { encodeByteString } from '@cephwire/codec'
import { stableMod } from './placement.js'
import type { PgId } from '@cephwire/codec'
import type { OSDMap } from './osdmap.js'

const GOLDEN_RATIO = 0x9e3779b9
const SEPARATOR = '\x1f'

/** How an object's hash is made, by `pg_pool_t::object_hash`. Ceph has made no pool with another since 2010. */
const RJENKINS = 2

/** The hash of a text, a u32. */
function hashObjectName(name: string): number {
  const bytes = encodeByteString(name)
  let [a, b, c] = [GOLDEN_RATIO | 0, GOLDEN_RATIO | 0, 0]
  const mix = (): void => {
    a = (a - b - c) ^ (c >>> 13)
    b = (b - c - a) ^ (a << 8)
    c = (c - a - b) ^ (b >>> 13)
    a = (a - b - c) ^ (c >>> 12)
    b = (b - c - a) ^ (a << 16)
    c = (c - a - b) ^ (b >>> 5)
    a = (a - b - c) ^ (c >>> 3)
    b = (b - c - a) ^ (a << 10)
    c = (c - a - b) ^ (b >>> 15)
  }
  /** Four bytes, or as many as are left. A DataView of a short name would cost more than its hash. */
  const wordAt = (from: number): number => {
    let word = 0
    for (let i = Math.min(4, bytes.length - from) - 1; i >= 0; i--) word = (word << 8) | bytes[from + i]!
    return word
  }
  let at = 0
  for (; at + 12 <= bytes.length; at += 12) {
    a = (a + wordAt(at)) | 0
    b = (b + wordAt(at + 4)) | 0
    c = (c + wordAt(at + 8)) | 0
    mix()
  }
  a = (a + wordAt(at)) | 0
  b = (b + wordAt(at + 4)) | 0
  c = (c + bytes.length + (wordAt(at + 8) << 8)) | 0
  mix()
  return c >>> 0
}

/** Where an object is looked for. */
export interface ObjectLocation {
  readonly pool: bigint
  readonly name: string
  /** The locator key, which is hashed in place of the name. */
  readonly key?: string
  readonly namespace?: string
}

/** The placement group of an object. */
export interface ObjectPg {
  /** The whole hash: an OSD needs it after the pool was split. */
  readonly hash: number
  readonly pg: PgId
}

/**
 * Finds the placement group of an object, as `ceph osd map` does. `osdMapPgToOsds()` says where that is.
 *
 * @returns undefined for a pool that does not exist, or that hashes names in another way
 */
export function osdMapObjectToPg(
  map: OSDMap,
  { pool: id, name, key = '', namespace = '' }: ObjectLocation
): ObjectPg | undefined {
  const pool = map.pools.get(id)
  if (pool?.objectHash !== RJENKINS) return undefined
  const text = key === '' ? name : key
  const hash = hashObjectName(namespace === '' ? text : namespace + SEPARATOR + text)
  return { hash, pg: { pool: id, seed: stableMod(hash, pool.pgNum) } }
}
