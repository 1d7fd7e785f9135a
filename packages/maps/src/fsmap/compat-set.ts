import { immutable, withOwnJson } from '@cephwire/codec/internal'
import { byteString, like, map, record, u64 } from '@cephwire/codec/struct'
import type { Json, Value } from '@cephwire/codec/struct'

/** Codec for one feature set of a CompatSet: the on-disk features in use, as bits 1 to 63. */
const featureSetCodec = like(
  record({
    /** Bitmask of the features in the set, exactly as it was encoded. Old Ceph releases wrote incorrect masks. */
    mask: u64,
    /** Feature names, keyed by bit number. */
    names: map(u64, byteString)
  }),
  {
    /** Converts a feature set to JSON, keyed by `feature_<bit>`. */
    json: ({ names }): Readonly<Record<string, string>> => {
      const byBit = Object.entries(map(u64, byteString).json(names))
      return Object.fromEntries(byBit.map(([bit, name]) => [`feature_${bit}`, name]))
    }
  }
)
type FeatureSet = Value<typeof featureSetCodec>
export type FeatureSetJson = Json<typeof featureSetCodec>

/**
 * Codec for `CompatSet` (src/include/CompatSet.h): the on-disk features that a daemon must support to access the data.
 */
export const compatSetCodec = withOwnJson(
  record({
    /** Features that neither readers nor writers need to support. */
    compat: featureSetCodec,
    /** Features that writers must support, but readers need not. */
    roCompat: featureSetCodec,
    /** Features that both readers and writers must support. */
    incompat: featureSetCodec
  })
)
/** On-disk features that a daemon must support to access the data. */
export interface CompatSet extends Value<typeof compatSetCodec> {}

/** Creates a feature set from feature names keyed by bit number. */
function featureSet(names: Readonly<Record<number, string>> = {}): FeatureSet {
  const pairs = Object.entries(names).map(([bit, name]) => [BigInt(bit), name] as const)
  return { mask: pairs.reduce((mask, [bit]) => mask | (1n << bit), 0n), names: new Map(pairs) }
}

const INLINE = 7n
const inline = { 7: 'mds uses inline data' }

/** Default CompatSet for MDSMaps that predate the field: `get_compat_set_base()` in src/mds/MDSMap.cc. */
export const BASE_COMPAT: CompatSet = immutable({ ...compatSetCodec.zero, incompat: featureSet({ 1: 'base v0.20' }) })

/** Default CompatSet for MDS daemons that do not report one: `get_compat_set_v16_2_4()`. */
export const PACIFIC_COMPAT: CompatSet = immutable({
  ...compatSetCodec.zero,
  incompat: featureSet({
    1: 'base v0.20',
    2: 'client writeable ranges',
    3: 'default file layouts on dirs',
    4: 'dir inode in separate object',
    5: 'mds uses versioned encoding',
    6: 'dirfrag is stored in omap',
    ...inline,
    8: 'no anchor table',
    9: 'file layout v2',
    10: 'snaprealm v2'
  })
})

/** Returns whether a CompatSet contains no features. */
export function isEmptyCompat({ compat, roCompat, incompat }: CompatSet): boolean {
  return [compat, roCompat, incompat].every(({ names }) => names.size === 0)
}

/**
 * Adds the inline data feature to a CompatSet. Monitors assume that every MDS has this feature, which is true since
 * Nautilus.
 */
export function withInline(set: CompatSet): CompatSet {
  if (set.incompat.names.has(INLINE)) return set
  const { mask, names } = set.incompat
  return { ...set, incompat: { mask: mask | (1n << INLINE), names: new Map([...names, [INLINE, inline[7]]]) } }
}
