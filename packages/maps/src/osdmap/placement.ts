/*
  Mapping of PGs to OSDs                     src/osd/OSDMap.cc, src/osd/osd_types.cc
*/
import { decode, formatPgId } from '@cephwire/codec'
import { immutable } from '@cephwire/codec/struct'
import { CRUSH_ITEM_NONE } from '../crush/choose.js'
import { crushMapCodec } from '../crush/codec.js'
import { crushDoRule } from '../crush/do-rule.js'
import { crushHash2 } from '../crush/hash.js'
import { crushDistance } from '../crush/location.js'
import { OSD_IN, OsdState, PoolFlag } from './flags.js'
import { PoolType } from './pool/pool.js'
import type { PgId } from '@cephwire/codec'
import type { CrushLocation } from '../crush/location.js'
import type { CrushMap } from '../crush/map.js'
import type { CrushBudget } from '../crush/bucket-choose.js'
import type { OSDMap } from './osdmap.js'
import type { PgPool } from './pool/pool.js'

/** The parts of an osdmap that PG placement needs, decoded once per map. */
interface PlacementState {
  readonly crush: CrushMap
  /** Reweight of each OSD, indexed by OSD id. */
  readonly weights: readonly number[]
  readonly affinities: readonly number[]
  readonly states: readonly number[]
  /** Cache of computed PG mappings, keyed by formatted PG id. Computing a mapping takes about 50 µs. */
  readonly placed: Map<string, PgOsds>
}

/** Maximum number of PG mappings to cache per osdmap. */
const MAX_CACHED_PGS = 16_384

const stateCache = new WeakMap<OSDMap, PlacementState>()

/**
 * Returns the cached placement state of an osdmap, decoding the CRUSH map on first use.
 *
 * @throws CodecError if the CRUSH map is malformed.
 */
export function placementState(map: OSDMap): PlacementState {
  const cached = stateCache.get(map)
  if (cached !== undefined) return cached
  const state = {
    crush: decode(crushMapCodec, map.crush),
    weights: [...map.osdWeight],
    affinities: [...map.osdPrimaryAffinity],
    states: [...map.osdState],
    placed: new Map()
  }
  stateCache.set(map, state)
  return state
}

/**
 * Returns the CRUSH distance between an OSD and a location: the type id of their lowest common ancestor, or undefined
 * if they have none.
 */
export const osdMapDistance = (map: OSDMap, osd: number, location: CrushLocation): number | undefined =>
  crushDistance(placementState(map).crush, osd, location)

/** Returns whether an OSD exists in the osdmap. */
const exists = ({ states }: PlacementState, osd: number): boolean => ((states[osd] ?? 0) & OsdState.EXISTS) !== 0

const UP_STATE = OsdState.EXISTS | OsdState.UP

const isUp = ({ states }: PlacementState, osd: number): boolean => ((states[osd] ?? 0) & UP_STATE) === UP_STATE

/** Returns an OSD's primary affinity, from 0 to 0x10000. */
export const affinityOf = ({ affinities }: PlacementState, osd: number): number => affinities[osd] ?? OSD_IN

const RJENKINS1 = 0

/** Maps a hash to one of `count` bins, such that few hashes move when `count` grows. Implements `ceph_stable_mod()`. */
export function stableMod(hash: number, count: number): number {
  const bits = count <= 1 ? 0 : 32 - Math.clz32(count - 1)
  const mask = 2 ** bits - 1
  const part = (hash & mask) >>> 0
  return part < count ? part : (part & (mask >>> 1)) >>> 0
}

/** Maps an object hash to the seed of the object's PG. */
const pgSeedOf = ({ pgNum }: PgPool, seed: number): number => stableMod(seed, pgNum)

/** Returns a PG's placement seed, the input to CRUSH. Implements `pg_pool_t::raw_pg_to_pps()`. */
function placementSeed(pool: PgPool, id: bigint, seed: number): number {
  const part = stableMod(seed, pool.pgpNum)
  const number = Number(BigInt.asUintN(32, id))
  return (pool.flags & PoolFlag.HASHPSPOOL) === 0n ? (part + number) >>> 0 : crushHash2(RJENKINS1, part, number)
}

/** Returns whether an OSD id is in range and has weight 0 (out). */
const isMarkedOut = ({ weights }: PlacementState, osd: number): boolean => weights[osd] === 0

/**
 * Applies pg_upmap, pg_upmap_items and pg_upmap_primary overrides to a PG's raw CRUSH result. Implements
 * `OSDMap::_apply_upmap()`.
 *
 * @param pg Formatted PG id.
 */
function applyUpmap(map: OSDMap, osds: PlacementState, pg: string, raw: readonly number[]): readonly number[] {
  const upmap = map.pgUpmap.get(pg)
  if (upmap?.some(osd => isMarkedOut(osds, osd))) return raw
  const placed = [...(upmap ?? raw)]
  for (const { from, to } of map.pgUpmapItems.get(pg) ?? []) {
    const at = placed.indexOf(from)
    if (at >= 0 && !placed.includes(to) && !isMarkedOut(osds, to)) placed[at] = to
  }
  const primary = map.pgUpmapPrimaries.get(pg)
  const at = primary === undefined || !osds.weights[primary] ? -1 : placed.indexOf(primary, 1)
  if (at > 0) [placed[0], placed[at]] = [placed[at]!, placed[0]!]
  return placed
}

/** Returns whether an OSD is passed over as the primary of a PG because of its primary affinity. */
function isRejectedAsPrimary(osds: PlacementState, seed: number, osd: number): boolean {
  const affinity = affinityOf(osds, osd)
  return affinity < OSD_IN && crushHash2(RJENKINS1, seed, osd) >>> 16 >= affinity
}

/** The OSDs of a PG and its primary, which is -1 if there is none. */
interface OsdsWithPrimary {
  readonly osds: readonly number[]
  readonly primary: number
}

/**
 * Selects a PG's primary according to primary affinity: the first OSD that passes the affinity check. If no OSD passes,
 * the first OSD is selected. Implements `OSDMap::_apply_primary_affinity()`.
 */
function applyPrimaryAffinity(
  osds: PlacementState,
  seed: number,
  up: readonly number[],
  canShift: boolean
): OsdsWithPrimary {
  const isPresent = (osd: number): boolean => osd !== CRUSH_ITEM_NONE
  const primary = up.find(osd => isPresent(osd) && !isRejectedAsPrimary(osds, seed, osd)) ?? up.find(isPresent)
  if (primary === undefined) return { osds: up, primary: -1 }
  const at = up.indexOf(primary)
  return { osds: canShift ? [primary, ...up.slice(0, at), ...up.slice(at + 1)] : up, primary }
}

/** The raw, up and acting sets of a PG. In an erasure-coded pool, CRUSH_ITEM_NONE marks a missing shard. */
export interface PgOsds {
  /** Raw set: the CRUSH result, without OSDs that do not exist. */
  readonly raw: readonly number[]
  /** Up set: the raw set with upmaps applied, without OSDs that are down. */
  readonly up: readonly number[]
  /** Primary of the up set; -1 if there is none. */
  readonly upPrimary: number
  /**
   * Acting set: the OSDs that currently serve the PG. Differs from `up` while a pg_temp is in effect, as during
   * backfill.
   */
  readonly acting: readonly number[]
  readonly actingPrimary: number
}

export interface PgToOsdsOptions {
  /**
   * Work limit for the CRUSH calculation, which is decremented for each pseudorandom item selection. Default: 10
   * million selections.
   */
  readonly budget?: CrushBudget
}

const UNMAPPED: PgOsds = immutable({ raw: [], up: [], upPrimary: -1, acting: [], actingPrimary: -1 })

/**
 * Removes OSDs from a PG's OSD list. In a replicated pool, the remaining OSDs shift left. In an erasure-coded pool,
 * each removed OSD is replaced with CRUSH_ITEM_NONE.
 */
function filterOsds(osds: readonly number[], canShift: boolean, isKept: (osd: number) => boolean): readonly number[] {
  return canShift ? osds.filter(isKept) : osds.map(osd => (isKept(osd) ? osd : CRUSH_ITEM_NONE))
}

/**
 * Reorders a pg_temp entry by shard number. This is needed for pools with the EC_OPTIMIZATIONS flag, whose pg_temp
 * lists the shards that can be primary first.
 */
function toShardOrder({ flags, size, nonprimaryShards }: PgPool, temp: readonly number[]): readonly number[] {
  if ((flags & PoolFlag.EC_OPTIMIZATIONS) === 0n || temp.length !== size) return temp
  let [primary, nonprimary] = [0, size - nonprimaryShards.size]
  return temp.map((_, shard) => temp[nonprimaryShards.has(shard) ? nonprimary++ : primary++] ?? CRUSH_ITEM_NONE)
}

/**
 * Maps a PG to its raw, up and acting sets. Implements `OSDMap::pg_to_up_acting_osds()`.
 *
 * @returns The sets and their primaries. The sets are empty if the pool does not exist.
 * @throws CodecError if the CRUSH map or the pool is malformed.
 * @throws MapError `ERR_CEPH_MAP_CRUSH` if CRUSH cannot place the PG.
 */
export function osdMapPgToOsds(map: OSDMap, pg: PgId, options: PgToOsdsOptions = {}): PgOsds {
  const pool = map.pools.get(pg.pool)
  if (pool === undefined) return UNMAPPED
  const { placed } = placementState(map)
  const id = formatPgId({ pool: pg.pool, seed: pgSeedOf(pool, pg.seed) })
  const cached = placed.get(id)
  if (cached !== undefined) return cached
  const found = computeMapping(map, pool, pg, id, options)
  if (placed.size < MAX_CACHED_PGS) placed.set(id, found)
  return found
}

/**
 * Computes the mapping of a PG, bypassing the cache.
 *
 * @param id Formatted PG id.
 */
function computeMapping(map: OSDMap, pool: PgPool, pg: PgId, id: string, options: PgToOsdsOptions): PgOsds {
  const osds = placementState(map)
  const canShift = pool.type !== PoolType.Erasure
  const seed = placementSeed(pool, pg.pool, pg.seed)
  const placed = crushDoRule(osds.crush, pool.crushRule, seed, pool.size, osds.weights, { ...options, pool: pg.pool })
  const raw = filterOsds(placed, canShift, osd => exists(osds, osd))
  const upOsds = filterOsds(applyUpmap(map, osds, id, raw), canShift, osd => isUp(osds, osd))
  const { osds: up, primary: upPrimary } = applyPrimaryAffinity(osds, seed, upOsds, canShift)

  const temp = filterOsds(map.pgTemp.get(id) ?? [], canShift, osd => isUp(osds, osd))
  const primaryTemp = map.primaryTemp.get(id)
  if (temp.length === 0) return { raw, up, upPrimary, acting: up, actingPrimary: primaryTemp ?? upPrimary }
  const actingPrimary = primaryTemp ?? temp.find(osd => osd !== CRUSH_ITEM_NONE) ?? -1
  return { raw, up, upPrimary, acting: toShardOrder(pool, temp), actingPrimary }
}
