/*
  hobject_t: the identity of an object and its sort order within a PG     src/common/hobject.h
*/
import { compareUtf8 } from '@cephwire/codec/internal'
import { bool, byteString, s64, u32, u64, versioned } from '@cephwire/codec/struct'
import type { Value } from '@cephwire/codec/struct'

/** CEPH_NOSNAP: the snapshot ID that denotes the head of an object. */
export const NO_SNAP = 2n ** 64n - 2n

/** Codec for `hobject_t`: the identity of an object (pool, namespace, name, snapshot) and its placement hash. */
export const hobjectCodec = versioned(
  { v: 4, compat: 3 },
  {
    /** Locator key, hashed instead of the object name; empty if there is none. */
    key: byteString,
    oid: byteString,
    snap: u64,
    hash: u32,
    /** Whether this is the maximum `hobject_t`, which sorts after all objects. */
    max: bool,
    nspace: byteString,
    pool: s64
  }
)
export type HObject = Value<typeof hobjectCodec>

/** The minimum `hobject_t`, which sorts before all objects. */
export const FIRST_HOBJECT: HObject = Object.freeze({
  key: '',
  oid: '',
  snap: 0n,
  hash: 0,
  max: false,
  nspace: '',
  pool: -(2n ** 63n)
})

/** Reverses the bit order of a 32-bit hash. */
export function reverseBits(hash: number): number {
  let reversed = 0
  for (let bit = 0; bit < 32; bit++) reversed = (reversed << 1) | ((hash >>> bit) & 1)
  return reversed >>> 0
}

/**
 * Compares two objects in Ceph's bitwise sort order: by pool, bit-reversed hash, namespace, locator key, name and
 * snapshot.
 */
export function compareHObjects(a: HObject, b: HObject): number {
  if (a.max !== b.max) return a.max ? 1 : -1
  if (a.max) return 0
  if (a.pool !== b.pool) return a.pool < b.pool ? -1 : 1
  if (a.hash !== b.hash) return reverseBits(a.hash) < reverseBits(b.hash) ? -1 : 1
  const names = ({ nspace, key, oid }: HObject): readonly string[] => [nspace, key === '' ? oid : key, oid]
  const left = names(a)
  const right = names(b)
  for (const [i, text] of left.entries()) {
    const order = compareUtf8(text, right[i]!)
    if (order !== 0) return order
  }
  return a.snap === b.snap ? 0 : a.snap < b.snap ? -1 : 1
}
