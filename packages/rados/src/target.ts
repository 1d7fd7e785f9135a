import { formatEntityAddrvec, formatPgId } from '@cephwire/codec'
import {
  CRUSH_ITEM_NONE,
  osdMapObjectToPg,
  osdMapPgToOsds,
  OSDMapFlag,
  OsdState,
  PoolFlag,
  PoolType,
  stableMod
} from '@cephwire/maps'
import { OsdFlag } from '@cephwire/messages/osd-ops'
import type { PgId } from '@cephwire/codec'
import type { OSDMap, PgOsds, PgPool } from '@cephwire/maps'
import type { ObjectLocator } from '@cephwire/messages'
import type { TimeoutCause } from './errors.js'
import type { ChooseCopy } from './near.js'

/** What an operation is for. */
export interface Subject {
  readonly locator: ObjectLocator
  readonly oid: string
  readonly writes: boolean
  /** Of a read that another OSD than the primary may answer: chooses one. */
  readonly copy?: ChooseCopy | undefined
  /** Frees space: done in a full pool, too. */
  readonly frees: boolean
  /** Keeps a watch or a lock alive: bypasses the throttle, the ops that wait, and the client's check for a full pool. */
  readonly upkeep?: boolean
  /** OsdFlag */
  readonly flags?: number
}

/** Where an operation goes at present. */
export interface Target {
  readonly osd: number
  /** Whether that is not the primary. */
  readonly isCopy: boolean
  /** That of the subject, or the same in the cache tier of its pool. */
  readonly locator: ObjectLocator
  readonly pg: PgId
  readonly hash: number
  readonly shard: number
  readonly epoch: number
  /** Differs after each change that makes OSDs forget what was sent to them. */
  readonly interval: string
}

/**
 * Finds the OSD for an operation.
 *
 * @returns why there is none now; undefined for a pool that the map does not have
 * @throws CrushPlacementError, CodecError
 */
export function targetIn(map: OSDMap, subject: Subject): Target | TimeoutCause | undefined {
  const { oid, upkeep = false } = subject
  const locator = tierOf(map, subject)
  const pool = map.pools.get(locator.pool)
  const found = placementOf(map, locator, oid)
  if (pool === undefined || found === undefined) return undefined
  const { hash, pg } = found
  const osds = osdMapPgToOsds(map, pg)
  const { acting, actingPrimary } = osds
  const timeoutCause = (reason: TimeoutCause['reason'], hint: string): TimeoutCause => {
    return { reason, pg: formatPgId(pg), osds: acting.filter(osd => osd !== CRUSH_ITEM_NONE), hint }
  }
  const pause = subject.writes && !upkeep ? OSDMapFlag.PAUSEWR : OSDMapFlag.PAUSERD
  if ((map.flags & pause) !== 0) {
    return timeoutCause('paused', `the cluster pauses ${subject.writes ? 'writes' : 'reads'}: ceph osd unpause`)
  }
  const full = isFull(map, locator.pool)
  const triesAnyway = ((subject.flags ?? 0) & (OsdFlag.FullTry | OsdFlag.FullForce)) !== 0
  if (full && subject.writes && !subject.frees && !upkeep && !triesAnyway) {
    return timeoutCause('pool-full', `pool ${map.poolNames.get(locator.pool) ?? locator.pool} is full`)
  }
  if (actingPrimary < 0) return timeoutCause('no-primary', noPrimary(map, pg, osds))
  const { shard, intervals } = groupOf(map, osds, pool, pg)
  // When a pool becomes full, its OSDs forget all writes that were sent before.
  const interval = intervals[full && subject.writes ? 1 : 0]
  const osd = pool.type === PoolType.Erasure ? actingPrimary : (subject.copy?.(acting, map) ?? actingPrimary)
  return { osd, isCopy: osd !== actingPrimary, locator, pg, hash, shard, epoch: map.epoch, interval }
}

/** What is the same for all objects of a placement group in one map. */
interface Group {
  readonly shard: number
  /** What `interval` of their targets is, and what it is for writes in a full pool. */
  readonly intervals: readonly [string, string]
}

/** By where the group is, which a map finds once. */
const groups = new WeakMap<PgOsds, Group>()

/** Flags of a map whose change starts a new interval, too. */
const INTERVAL_FLAGS = OSDMapFlag.SORTBITWISE | OSDMapFlag.RECOVERY_DELETES

function groupOf(map: OSDMap, osds: PgOsds, pool: PgPool, pg: PgId): Group {
  const known = groups.get(osds)
  if (known !== undefined) return known
  const { acting, up, actingPrimary, upPrimary } = osds
  const shard = pool.type === PoolType.Erasure ? leadingShard(pool, osds) : -1
  // src/osd/osd_types.cc, PastIntervals::is_new_interval(): then OSDs forget watches, too.
  const { pgNum, pgNumPending, size, minSize, lastForceOpResend, peeringCrush } = pool
  const places = [actingPrimary, formatPgId(pg), shard, acting.join(), upPrimary, up.join()]
  const sizes = [pgNum, pgNumPending, size, minSize, lastForceOpResend]
  const { bucketCount = 0, bucketTarget = 0, bucketBarrier = 0, mandatoryMember = CRUSH_ITEM_NONE } = peeringCrush ?? {}
  const peering = [bucketCount, bucketTarget, bucketBarrier, mandatoryMember]
  const flags = [pool.flags & PoolFlag.EC_OPTIMIZATIONS, map.flags & INTERVAL_FLAGS]
  const interval = [...places, ...sizes, ...peering, ...flags].join(' ')
  const group: Group = { shard, intervals: [interval, `${interval} full`] }
  groups.set(osds, group)
  return group
}

/** While data moves, an OSD may have several shards. With EC_OPTIMIZATIONS not all of them can lead: Objecter::_calc_target() */
function leadingShard({ nonprimaryShards }: PgPool, { acting, actingPrimary }: PgOsds): number {
  const shard = acting.findIndex((osd, shard) => osd === actingPrimary && !nonprimaryShards.has(shard))
  return shard < 0 ? acting.indexOf(actingPrimary) : shard
}

/** Returns the addresses of an OSD as text; empty while it is down. */
export function addrsOf(map: OSDMap, osd: number): string {
  const isUp = ((map.osdState.at(osd) ?? 0) & OsdState.UP) !== 0
  return isUp ? formatEntityAddrvec(map.clientAddrs.at(osd) ?? []) : ''
}

/** Whether nothing can be written to a pool. */
export function isFull(map: OSDMap, pool: bigint): boolean {
  const { flags = 0n } = map.pools.get(pool) ?? {}
  return (map.flags & OSDMapFlag.FULL) !== 0 || (flags & (PoolFlag.FULL | PoolFlag.FULL_QUOTA)) !== 0n
}

/** The pool in front of an object's pool, if that has one: Objecter::_calc_target() */
function tierOf(map: OSDMap, { locator, writes, flags = 0 }: Subject): ObjectLocator {
  const pool = map.pools.get(locator.pool)
  if (pool === undefined || locator.hash !== -1n || (flags & OsdFlag.IgnoreOverlay) !== 0) return locator
  const tier = writes ? pool.writeTier : pool.readTier
  return tier < 0n ? locator : { ...locator, pool: tier }
}

/** Operations on a placement group have a hash of it, also if the pool has another number of groups by now. */
function placementOf(
  map: OSDMap,
  { pool, key, nspace: namespace, hash }: ObjectLocator,
  oid: string
): Found | undefined {
  if (hash === -1n) return osdMapObjectToPg(map, { pool, name: oid, key, namespace })
  const groups = map.pools.get(pool)?.pgNum
  return groups === undefined ? undefined : { hash: Number(hash), pg: { pool, seed: stableMod(Number(hash), groups) } }
}

interface Found {
  readonly hash: number
  readonly pg: PgId
}

/** By where the group is: to find out who is missing takes long, and many objects may wait for one group. */
const missingPrimaries = new WeakMap<PgOsds, string>()

function noPrimary(map: OSDMap, pg: PgId, osds: PgOsds): string {
  const known = missingPrimaries.get(osds) ?? whoIsMissing(map, pg, osds.up)
  missingPrimaries.set(osds, known)
  return known
}

/** By the map as it is: what is known of a map, such as its CRUSH map, is known of one object. */
const withAllUp = new WeakMap<OSDMap, OSDMap>()

function allUpIn(map: OSDMap): OSDMap {
  const known = withAllUp.get(map)
  if (known !== undefined) return known
  const allUp = { ...map, osdState: Array.from(map.osdState, state => state | OsdState.UP) }
  withAllUp.set(map, allUp)
  return allUp
}

/** Names the OSDs that would have to come back. */
function whoIsMissing(map: OSDMap, pg: PgId, up: readonly number[]): string {
  const { up: wanted } = osdMapPgToOsds(allUpIn(map), pg)
  const missing = wanted.filter(osd => !up.includes(osd)).map(osd => `osd.${osd}`)
  const who =
    missing.length === 0 ? 'no OSD has room for it' : `${missing.join(', ')} ${missing.length > 1 ? 'are' : 'is'} down`
  return `no OSD serves placement group ${formatPgId(pg)}: ${who}`
}
