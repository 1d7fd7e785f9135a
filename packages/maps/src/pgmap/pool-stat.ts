import { CephFeature, haveFeature } from '@cephwire/codec'
import { dumpInt, pick, withOwnJson } from '@cephwire/codec/internal'
import { byteString, like, map, s32, s64, sameAs, since, struct, u64 } from '@cephwire/codec/struct'
import type { Json, Value, WireType } from '@cephwire/codec/struct'

const objectStatSum = struct(
  { v: 20, compat: structV => (structV < 16 ? 3 : 14), oldest: 3 },
  {
    /** Total size of the object data in bytes. */
    numBytes: s64,
    numObjects: s64,
    numObjectClones: s64,
    /** Number of objects multiplied by the number of replicas or shards. */
    numObjectCopies: s64,
    numObjectsMissingOnPrimary: s64,
    /** Number of object replicas or shards that are missing. */
    numObjectsDegraded: s64,
    /** Number of objects whose latest version is not on any up OSD. */
    numObjectsUnfound: s64,
    /** Cumulative number of read operations. */
    numRd: s64,
    numRdKb: s64,
    numWr: s64,
    numWrKb: s64,
    /** Sum of the shallow and deep scrub errors. */
    numScrubErrors: since(4, s64),
    numObjectsRecovered: since(5, s64),
    numBytesRecovered: since(5, s64),
    numKeysRecovered: since(5, s64),
    numShallowScrubErrors: since(6, s64),
    numDeepScrubErrors: since(6, s64),
    /** Number of dirty objects. Before struct_v 7, every object counts as dirty. */
    numObjectsDirty: since(7, s64, sameAs('numObjects')),
    numWhiteouts: since(8, s64),
    numObjectsOmap: since(9, s64),
    numObjectsHitSetArchive: since(9, s64),
    /** Number of object replicas or shards that are intact but on the wrong OSD. */
    numObjectsMisplaced: since(10, s64),
    numBytesHitSetArchive: since(11, s64),
    numFlush: since(12, s64),
    numFlushKb: since(12, s64),
    numEvict: since(12, s64),
    numEvictKb: since(12, s64),
    numPromote: since(12, s64),
    /** Number of cache tier PGs in high-speed flush mode. The other flush and evict mode counters also count PGs. */
    numFlushModeHigh: since(13, s32),
    numFlushModeLow: since(13, s32),
    numEvictModeSome: since(13, s32),
    numEvictModeFull: since(13, s32),
    numObjectsPinned: since(14, s64),
    numObjectsMissing: since(15, s64),
    /** Upper bound on the number of pre-Luminous snapsets. Before struct_v 16, it equals the number of clones. */
    numLegacySnapsets: since(16, s64, sameAs('numObjectClones')),
    numLargeOmapObjects: since(17, s64),
    numObjectsManifest: since(18, s64),
    numOmapBytes: since(19, s64),
    numOmapKeys: since(19, s64),
    numObjectsRepaired: since(20, s64)
  }
)

/** Counters of objects, operations and errors: `object_stat_sum_t` in src/osd/osd_types.cc. */
export interface ObjectStatSum extends Value<typeof objectStatSum> {}

function dumpSum(sum: ObjectStatSum) {
  const json = objectStatSum.json(sum)
  return {
    ...pick(json, 'num_bytes', 'num_objects', 'num_object_clones', 'num_object_copies'),
    ...pick(json, 'num_objects_missing_on_primary', 'num_objects_missing', 'num_objects_degraded'),
    ...pick(json, 'num_objects_misplaced', 'num_objects_unfound', 'num_objects_dirty', 'num_whiteouts'),
    num_read: json.num_rd,
    num_read_kb: json.num_rd_kb,
    num_write: json.num_wr,
    num_write_kb: json.num_wr_kb,
    ...pick(json, 'num_scrub_errors', 'num_shallow_scrub_errors', 'num_deep_scrub_errors'),
    ...pick(json, 'num_objects_recovered', 'num_bytes_recovered', 'num_keys_recovered', 'num_objects_omap'),
    ...pick(json, 'num_objects_hit_set_archive', 'num_bytes_hit_set_archive', 'num_flush', 'num_flush_kb'),
    ...pick(json, 'num_evict', 'num_evict_kb', 'num_promote', 'num_flush_mode_high', 'num_flush_mode_low'),
    ...pick(json, 'num_evict_mode_some', 'num_evict_mode_full', 'num_objects_pinned', 'num_legacy_snapsets'),
    ...pick(json, 'num_large_omap_objects', 'num_objects_manifest', 'num_omap_bytes', 'num_omap_keys'),
    ...pick(json, 'num_objects_repaired')
  }
}
/** JSON form of `object_stat_sum_t`. */
export interface ObjectStatSumJson extends ReturnType<typeof dumpSum> {}

const sum: WireType<ObjectStatSum, ObjectStatSumJson> = like(objectStatSum, { json: dumpSum })
export const objectStatSumCodec = withOwnJson(sum)

/** Wire type of `object_stat_collection_t`: object counters, in total and by category. */
const collection = struct(
  { v: 2, compat: 2, compatV: 2, lenV: 2, vFor: () => ({ structV: 2, oldest: 2 }) },
  {
    sum,
    /** Object counters by radosgw category. Empty since Hammer. */
    catSum: map(byteString, sum)
  }
)
export const objectStatCollectionCodec = withOwnJson(collection)
const dumpedAsSigned = like(u64, { json: dumpInt })

const storeStatfs = struct(
  { v: 1, compat: 1 },
  {
    total: dumpedAsSigned,
    available: dumpedAsSigned,
    /** Bytes that the object store reserves for internal use. */
    internallyReserved: dumpedAsSigned,
    /** Bytes allocated on the device for user data. */
    allocated: s64,
    /** Bytes of user data stored. */
    dataStored: s64,
    dataCompressed: s64,
    dataCompressedAllocated: s64,
    /** Original size in bytes of the data that was compressed. */
    dataCompressedOriginal: s64,
    omapAllocated: s64,
    internalMetadata: s64
  }
)
/** Object store usage in bytes (`store_statfs_t`). For a pool, `total` and `available` are 0. */
export interface StoreStatfs extends Value<typeof storeStatfs> {}
/** JSON form of `store_statfs_t`. */
export interface StoreStatfsJson extends Json<typeof storeStatfs> {}
export const storeStatfsCodec: WireType<StoreStatfs, StoreStatfsJson> = withOwnJson(storeStatfs)

const poolStat = struct(
  {
    v: 7,
    compat: 5,
    compatV: 5,
    lenV: 5,
    oldest: 4,
    oldestRelease: 'Argonaut',
    vFor: features =>
      haveFeature(features, CephFeature.OSDENC) ? { structV: 7, oldest: 5 } : { structV: 4, oldest: 4, newest: 4 }
  },
  {
    stats: collection,
    /** Number of entries in the pool's PG logs. */
    logSize: s64,
    ondiskLogSize: s64,
    /** Number of replicas or shards in the up sets; 0 before struct_v 6 (Hammer). */
    up: since(6, s32),
    /** Number of replicas or shards in the acting sets; 0 before struct_v 6. */
    acting: since(6, s32),
    /** The pool's usage of the OSDs' object stores. */
    storeStats: since(7, storeStatfs),
    /** Number of OSDs that contributed to the pool's object store usage; 0 before struct_v 7 (Nautilus). */
    numStoreStats: since(7, s32)
  }
)

/** Statistics of a pool (`pool_stat_t`), summed over its PGs and OSDs. */
export interface PoolStat extends Value<typeof poolStat> {}

function dumpPool(pool: PoolStat) {
  const { stats, store_stats, ...rest } = poolStat.json(pool)
  return { stat_sum: stats.sum, store_stats, ...rest }
}
/** JSON form of a pool's statistics, as in `ceph pg dump pools` and `ceph report`. */
export interface PoolStatJson extends ReturnType<typeof dumpPool> {}

/** Codec for `pool_stat_t`. An MGetPoolStatsReply carries one for each pool. */
export const poolStatCodec: WireType<PoolStat, PoolStatJson> = withOwnJson(like(poolStat, { json: dumpPool }))

/** Converts a pool's statistics to JSON as `ceph pg dump pools` and `ceph report` print them. */
export const poolStatToJson = poolStatCodec.json
