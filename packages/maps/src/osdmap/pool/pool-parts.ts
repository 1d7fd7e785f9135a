/*
  Structs inside pg_pool_t                   src/osd/osd_types.cc, src/osd/HitSet.cc
*/
import { CephFeature, haveFeature, pgIdCodec, utimeCodec } from '@cephwire/codec'
import { compareUtf8, dumpInt, immutable } from '@cephwire/codec/internal'
import {
  before,
  byteString,
  convert,
  f64,
  like,
  list,
  map,
  onlySince,
  record,
  s32,
  s64,
  struct,
  u32,
  u64
} from '@cephwire/codec/struct'
import type { JsonInteger, Reader, Writer } from '@cephwire/codec'
import type { Value, WireType } from '@cephwire/codec/struct'

/** Wire type of `eversion_t`, a version in a PG log. */
const eversion = like(record({ version: u64, epoch: u32 }), { json: ({ epoch, version }) => `${epoch}'${version}` })

/** Wire type of `pg_merge_meta_t`, which records a pool's most recent PG merge. */
export const pgMergeMeta = struct(
  { v: 1, compat: 1 },
  {
    sourcePgid: pgIdCodec,
    readyEpoch: u32,
    lastEpochStarted: u32,
    lastEpochClean: u32,
    sourceVersion: eversion,
    targetVersion: eversion
  }
)

/** Wire type of a bloom filter hit set's parameters: `BloomHitSet::Params`. */
const bloomParams = struct(
  { v: 1, compat: 1 },
  {
    /** False positive probability in millionths. */
    fppMicro: u32,
    /** Expected number of objects in the bloom filter. */
    targetSize: u64,
    seed: u64
  }
)

const hitSetTypes = ['none', 'explicit_hash', 'explicit_object', 'bloom'] as const
type HitSetType = (typeof hitSetTypes)[number]

const hitSetType: WireType<HitSetType, string> = {
  decode: r => hitSetTypes[r.u8()] ?? r.fail('A hit set of unknown type'),
  encode: (w, type) => void w.u8(hitSetTypes.indexOf(type)),
  json: type => type,
  min: 1,
  zero: 'none'
}

/** JSON form of the hit set parameters of a pool. */
export interface HitSetParamsJson {
  readonly type: string
  readonly false_positive_probability?: number
  readonly target_size?: JsonInteger
  readonly seed?: JsonInteger
}

/** Wire type of `HitSet::Params`, which configures how a cache tier tracks object accesses. */
export const hitSetParams = like(
  struct(
    {
      v: 1,
      compat: 1,
      irregular: () => ({ bloom: ({ type }) => type === 'bloom' })
    },
    {
      type: hitSetType,
      /** Bloom filter parameters. Present only if `type` is `bloom`. */
      bloom: onlySince(1, bloomParams)
    }
  ),
  {
    json({ type, bloom = bloomParams.zero }): HitSetParamsJson {
      if (type !== 'bloom') return { type }
      const targetSize = dumpInt(bloom.targetSize)
      const seed = dumpInt(bloom.seed)
      return { type, false_positive_probability: bloom.fppMicro / 1e6, target_size: targetSize, seed }
    }
  }
)

/** Names of the pool options, keyed by `pool_opts_t::key_t` (src/osd/osd_types.h). */
export const poolOptNames: ReadonlyMap<number, string> = new Map(
  [
    'scrub_min_interval',
    'scrub_max_interval',
    'deep_scrub_interval',
    'recovery_priority',
    'recovery_op_priority',
    'scrub_priority',
    'compression_mode',
    'compression_algorithm',
    'compression_required_ratio',
    'compression_max_blob_size',
    'compression_min_blob_size',
    'csum_type',
    'csum_max_block',
    'csum_min_block',
    'fingerprint_algorithm',
    'pg_num_min',
    'target_size_bytes',
    'target_size_ratio',
    'pg_autoscale_bias',
    'read_lease_interval',
    'dedup_tier',
    'dedup_chunk_algorithm',
    'dedup_cdc_chunk_size',
    'pg_num_max',
    'read_ratio',
    'pct_update_delay'
  ].map((name, key) => [key, name])
)

/** Value of a pool option. On the wire, an s32 type tag precedes the value. */
export type PoolOptValue =
  | { readonly type: 'string'; readonly value: string }
  | { readonly type: 'int'; readonly value: bigint }
  | { readonly type: 'double'; readonly value: number }

const optTypes = ['string', 'int', 'double'] as const

/**
 * Declares the wire type of a pool option's value.
 *
 * @param int Wire type of integer values.
 */
const optValue = (int: WireType<bigint>): WireType<PoolOptValue, string | JsonInteger> => {
  const types = { string: byteString, int, double: f64 }
  return {
    decode(r: Reader) {
      const type = optTypes[r.s32()] ?? r.fail('A pool option of unknown type')
      return { type, value: types[type].decode(r) } as PoolOptValue
    },
    encode(w: Writer, { type, value }, features) {
      ;(types[type] as WireType<unknown>).encode(w.s32(optTypes.indexOf(type)), value, features)
    },
    json: ({ value }) => (typeof value === 'bigint' ? dumpInt(value) : value),
    min: 8,
    zero: { type: 'int', value: 0n }
  }
}

const s32Bigint = convert(s32, BigInt, value => Number(BigInt.asIntN(32, value)))

/** Wire type of a pool's options (`pool_opts_t`). Encodes struct_v 1 for peers before Nautilus. */
export const poolOpts = like(
  struct(
    {
      v: 2,
      compat: 1,
      vFor: features =>
        haveFeature(features, CephFeature.SERVER_NAUTILUS) ? { structV: 2 } : { structV: 1, newest: 1 }
    },
    {
      /** Option values, keyed by option number. See {@link poolOptNames}. */
      values: before(2, map(s32, optValue(s32Bigint)), map(s32, optValue(s64)))
    }
  ),
  {
    json({ values }): Readonly<Record<string, string | JsonInteger>> {
      const { json } = optValue(s64)
      const named = [...values].flatMap(([key, value]) => {
        const name = poolOptNames.get(key)
        return name === undefined ? [] : [[name, json(value)] as const]
      })
      return Object.fromEntries(named.sort(([a], [b]) => compareUtf8(a, b)))
    }
  }
)

const WORD_BITS = 64
const MAX_VARINT_BYTES = 10

/** Reads a little-endian varint: seven bits per byte, with the high bit as the continuation flag. */
function readVarint(r: Reader): bigint {
  let value = 0n
  for (let i = 0; i < MAX_VARINT_BYTES; i++) {
    const byte = r.u8()
    value |= BigInt(byte & 0x7f) << BigInt(7 * i)
    if (byte < 0x80) return BigInt.asUintN(WORD_BITS, value)
  }
  return r.fail(`A varint of more than ${MAX_VARINT_BYTES} bytes`)
}

function writeVarint(w: Writer, value: bigint): void {
  let left = value
  for (; left >= 0x80n; left >>= 7n) w.u8(Number(left & 0x7fn) | 0x80)
  w.u8(Number(left))
}

const SHARDS = Array.from({ length: 2 * WORD_BITS }, (_, shard) => shard)

/**
 * Wire type of `shard_id_set` (src/common/bitset_set.h): a set of erasure code shard ids, encoded as 128 bits in two
 * varints.
 */
export const shardSet: WireType<ReadonlySet<number>, string> = {
  decode(r) {
    const bits = readVarint(r) | (readVarint(r) << BigInt(WORD_BITS))
    return new Set(bits === 0n ? [] : SHARDS.filter(shard => ((bits >> BigInt(shard)) & 1n) === 1n))
  },
  encode(w, shards) {
    const bits = SHARDS.reduce((bits, shard) => (shards.has(shard) ? bits | (1n << BigInt(shard)) : bits), 0n)
    writeVarint(w, BigInt.asUintN(WORD_BITS, bits))
    writeVarint(w, bits >> BigInt(WORD_BITS))
  },
  json: shards => `{${[...shards].sort((a, b) => a - b).join(',')}}`,
  min: 2,
  zero: immutable(new Set())
}

/**
 * Wire type of a pool snapshot (`pool_snap_info_t`). Encodes struct_v 1, which has no length, for peers without
 * PGPOOL3.
 */
export const poolSnapInfo = struct(
  {
    v: 2,
    compat: 2,
    compatV: 2,
    lenV: 2,
    vFor: features => (haveFeature(features, CephFeature.PGPOOL3) ? { structV: 2 } : { structV: 1, newest: 1 })
  },
  {
    snapid: u64,
    /** Creation time of the snapshot. */
    stamp: utimeCodec,
    name: byteString
  }
)

/** Wire type of a range of snapshot ids, from `start` to `start + length - 1`. */
export const snapRange = record({ start: u64, length: u64 })
type SnapRange = Value<typeof snapRange>

/** Wire type of `interval_set<snapid_t>`. Its JSON form is Ceph's `[1~3,7~1]`, with hexadecimal numbers. */
export const snapSet = like(list(snapRange), {
  json: set => `[${set.map(({ start, length }) => `${start.toString(16)}~${length.toString(16)}`).join(',')}]`
})
/** A set of snapshot ids, as sorted, non-adjacent intervals. */
export type SnapSet = Value<typeof snapSet>

const endOf = ({ start, length }: SnapRange): bigint => start + length

/** Returns the union of two snapshot id sets. */
export function unionSnaps(a: SnapSet, b: SnapSet): SnapSet {
  const sorted = [...a, ...b].sort((x, y) => (x.start < y.start ? -1 : x.start > y.start ? 1 : 0))
  const united: SnapRange[] = []
  for (const interval of sorted) {
    const last = united.at(-1)
    if (last === undefined || endOf(last) < interval.start) united.push(interval)
    else if (endOf(interval) > endOf(last)) {
      united[united.length - 1] = { start: last.start, length: endOf(interval) - last.start }
    }
  }
  return united
}

/** Returns the snapshot ids of `a` that are not in `b`. */
export function subtractSnaps(a: SnapSet, b: SnapSet): SnapSet {
  const left: SnapRange[] = []
  let next = 0
  for (const interval of a) {
    let start = interval.start
    const end = endOf(interval)
    while (next < b.length && endOf(b[next]!) <= start) next++
    for (let i = next; i < b.length && b[i]!.start < end; i++) {
      const hole = b[i]!
      if (hole.start > start) left.push({ start, length: hole.start - start })
      if (endOf(hole) > start) start = endOf(hole)
    }
    if (start < end) left.push({ start, length: end - start })
  }
  return left
}
