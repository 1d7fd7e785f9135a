/*
  Scrub results, as returned by ScrubLs          src/common/scrub_types.cc
*/
import {
  blob,
  bool,
  byteString,
  list,
  map,
  record,
  s32,
  s8,
  since,
  trailing,
  u32,
  u64,
  versioned
} from '@cephwire/codec/struct'

/** Input payload of CEPH_OSD_OP_SCRUBLS, which lists the inconsistencies that scrub found (`scrub_ls_arg_t`). */
export const scrubLsInput = versioned(
  { v: 1, compat: 1 },
  {
    /**
     * PG interval that an earlier reply reported. The listing fails if the interval has changed since then. 0 accepts
     * any interval.
     */
    interval: u32,
    /** 1 to list inconsistent snapsets, 0 to list inconsistent objects. */
    getSnapsets: u32,
    name: byteString,
    nspace: byteString,
    snap: u64,
    maxReturn: u64
  }
)

/** Output payload of CEPH_OSD_OP_SCRUBLS, which lists the inconsistencies that scrub found (`scrub_ls_result_t`). */
export const scrubLsOutput = versioned({ v: 1, compat: 1 }, { interval: u32, vals: list(blob) })

const objectIdCodec = versioned(
  { v: 1, compat: 1 },
  { name: byteString, nspace: byteString, locator: byteString, snap: u64 }
)

/** Codec for `shard_info_t`: the scrub result of one replica or shard. */
const shardInfoCodec = versioned(
  { v: 3, compat: 3 },
  {
    errors: u64,
    primary: bool,
    /** Attributes, size and digests of the shard. Not encoded for a missing shard. */
    found: trailing(
      record({
        attrs: map(byteString, blob),
        size: u64,
        omapDigestPresent: bool,
        omapDigest: u32,
        dataDigestPresent: bool,
        dataDigest: u32,
        selectedOi: bool
      })
    )
  }
)

/** The OSD and scrub result of one replica of an object, or of one shard in an erasure-coded pool. */
const shardCodec = record({
  id: versioned({ v: 1, compat: 1 }, { osd: s32, shard: s8 }),
  info: shardInfoCodec
})

/** Codec for `inconsistent_obj_t`: an object in which scrub found errors. */
export const inconsistentObjCodec = versioned(
  { v: 2, compat: 2 },
  { errors: u64, object: objectIdCodec, version: u64, shards: list(shardCodec), unionErrors: u64 }
)

/** Codec for `inconsistent_snapset_t`: a snapset in which scrub found errors. */
export const inconsistentSnapsetCodec = versioned(
  { v: 2, compat: 1 },
  {
    errors: u64,
    object: objectIdCodec,
    clones: list(u64),
    missing: list(u64),
    /** Encoded SnapSet; may be empty. */
    snapset: since(2, blob)
  }
)
