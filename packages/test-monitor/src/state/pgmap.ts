/*
  The statistics that a manager reports      src/mon/PGMap.cc

  They are computed on demand from the osdmap and the object store. All OSDs share that store, so recovery is instantaneous.
*/
import { formatPgId } from '@cephwire/codec'
import { CRUSH_ITEM_NONE, osdMapObjectToPg, osdMapPgToOsds, OsdState, PgState, PoolType } from '@cephwire/maps'
import { noIo } from './io-counters.ts'
import type { PgId } from '@cephwire/codec'
import type { OsdMap, PgOsds, PgPool } from '@cephwire/maps'
import type { IoCounters, IoStats } from './io-counters.ts'
import type { ObjectContent, ObjectStore } from './object-store.ts'

/** Capacity that each OSD reports. It is not enforced. */
const OSD_CAPACITY_BYTES = 4 * 2 ** 30
/** Allocation unit (`bluestore_min_alloc_size`), which is also the stripe unit of erasure-coded pools. */
const BLOCK_BYTES = 4096

/** Space usage of one OSD, or the sum over several, in bytes. */
export interface OsdUsage {
  readonly total: number
  readonly data: number
  readonly omap: number
  /** Sum of `data` and `omap`. */
  readonly used: number
  readonly avail: number
}

/** Counters of the objects of a PG or a pool. Sizes are in bytes, for one replica. */
interface ObjectStats {
  /** Number of objects, including clones. */
  objects: number
  clones: number
  bytes: number
  /** Allocated bytes: the size of each object rounded up to whole blocks. */
  allocated: number
  omapBytes: number
}

export interface PoolStats extends Readonly<ObjectStats> {
  readonly id: bigint
  readonly name: string
  readonly pool: PgPool
  /** Ratio of raw bytes to stored bytes, due to replication or erasure coding. */
  readonly rawUsedRate: number
  /** Number of missing object replicas. */
  readonly degraded: number
  /** Raw bytes that can be written before the first OSD is full. */
  readonly availRaw: number
  readonly io: IoStats
}

export interface PgStats extends Readonly<ObjectStats>, PgOsds {
  readonly pgid: string
  readonly pool: PgPool
  /** Bit mask of `PgState`. 0 means `unknown`. */
  readonly state: bigint
  /** Number of missing object replicas. */
  readonly degraded: number
  /** Number of object replicas on OSDs outside the up set. */
  readonly misplaced: number
}

export interface PgMap {
  readonly pgs: readonly PgStats[]
  readonly pools: readonly PoolStats[]
  readonly pgCount: number
  /** Number of PGs by state bit mask (`PgState`). The mask 0 means `unknown`. */
  readonly pgsByState: ReadonlyMap<bigint, number>
  /** Usage of each OSD that is in, by ID. */
  readonly osds: ReadonlyMap<number, OsdUsage>
  readonly usage: OsdUsage
  readonly objects: number
  /** Client I/O per second. */
  readonly ioRate: IoStats
}

export const sumOf = <T>(items: Iterable<T>, valueOf: (item: T) => number): number =>
  [...items].reduce((sum, item) => sum + valueOf(item), 0)

export function sumUsage(osds: readonly OsdUsage[]): OsdUsage {
  const sum = (field: keyof OsdUsage): number => sumOf(osds, osd => osd[field])
  return { total: sum('total'), data: sum('data'), omap: sum('omap'), used: sum('used'), avail: sum('avail') }
}

/** The statistics of a cluster without an active manager. */
export const emptyPgMap: PgMap = {
  pgs: [],
  pools: [],
  pgCount: 0,
  pgsByState: new Map(),
  osds: new Map(),
  usage: sumUsage([]),
  objects: 0,
  ioRate: noIo
}

export function computePgMap(map: OsdMap, store: ObjectStore, io: IoCounters): PgMap {
  const loads = new Map(inOsds(map).map(osd => [osd, { data: 0, omap: 0 }]))
  const pgsByState = new Map<bigint, number>()
  const pgsByPool: PgStats[][] = []
  const pools = Array.from(map.pools, ([id, pool]) => {
    const pgs = statsByPg(map, id, pool, store).map((stats, seed) => pgStatsOf(map, { pool: id, seed }, pool, stats))
    pgsByPool.push(pgs)
    const dataChunks = pool.type === PoolType.Erasure ? Math.max(1, pool.stripeWidth / BLOCK_BYTES) : 1
    for (const { raw, state, allocated, omapBytes } of pgs) {
      // An OSD that is down keeps its data until it is marked out.
      for (const load of raw.flatMap(osd => loads.get(osd) ?? [])) {
        load.data += Math.ceil(allocated / dataChunks)
        load.omap += omapBytes
      }
      pgsByState.set(state, (pgsByState.get(state) ?? 0) + 1)
    }
    const degraded = sumOf(pgs, pg => pg.degraded)
    const name = map.poolNames.get(id) ?? ''
    return { id, name, pool, ...sumStats(pgs), rawUsedRate: pool.size / dataChunks, degraded, io: io.totalOf(id) }
  })

  const osds = new Map(
    Array.from(loads, ([osd, load]) => {
      const used = load.data + load.omap
      return [osd, { ...load, total: OSD_CAPACITY_BYTES, used, avail: Math.max(0, OSD_CAPACITY_BYTES - used) }]
    })
  )
  const availRaw = availableRawBytes([...osds.values()], map.fullRatio)
  return {
    pgs: pgsByPool.flat(),
    pools: pools.map(pool => ({ ...pool, availRaw })),
    pgCount: sumOf(pools, ({ pool }) => pool.pgNum),
    pgsByState,
    osds,
    usage: sumUsage([...osds.values()]),
    objects: sumOf(pools, ({ objects }) => objects),
    ioRate: io.rate
  }
}

const UNMAPPED: PgOsds = { raw: [], up: [], upPrimary: -1, acting: [], actingPrimary: -1 }

/** Returns the OSDs of an up or acting set without the gaps of an erasure-coded PG. */
export const presentOsds = (osds: readonly number[]): number[] => osds.filter(osd => osd !== CRUSH_ITEM_NONE)

function pgStatsOf(map: OsdMap, pg: PgId, pool: PgPool, stats: ObjectStats): PgStats {
  const osds = map.maxOsd === 0 ? UNMAPPED : osdMapPgToOsds(map, pg)
  const replicas = presentOsds(osds.acting)
  return {
    ...stats,
    ...osds,
    pgid: formatPgId(pg),
    pool,
    state: pgStateOf(pool, osds, stats.objects),
    degraded: stats.objects * Math.max(0, pool.size - replicas.length),
    misplaced: stats.objects * replicas.filter(osd => !osds.up.includes(osd)).length
  }
}

const inOsds = ({ osdState, osdWeight }: OsdMap): number[] =>
  [...osdState].flatMap((state, osd) => ((state & OsdState.EXISTS) !== 0 && osdWeight.at(osd) !== 0 ? [osd] : []))

/** Returns the raw space available. All OSDs have equal weights, so the fullest OSD is the limit. */
function availableRawBytes(osds: readonly OsdUsage[], fullRatio: number): number {
  if (osds.length === 0) return 0
  const usable = Math.min(...osds.map(({ total, used }) => total * fullRatio - used))
  return Math.floor(Math.max(0, usable) * osds.length)
}

function pgStateOf({ size, minSize }: PgPool, { up, acting }: PgOsds, objects: number): bigint {
  const replicas = presentOsds(acting).length
  if (replicas === 0) return 0n
  const needsBackfill = presentOsds(up).some(osd => !acting.includes(osd))
  const moving = (up.join() === acting.join() ? 0n : PgState.REMAPPED) | (needsBackfill ? PgState.BACKFILL_WAIT : 0n)
  if (replicas >= size) return PgState.ACTIVE | moving | (needsBackfill ? 0n : PgState.CLEAN)
  const degraded = objects > 0 ? PgState.DEGRADED : 0n
  return PgState.UNDERSIZED | degraded | moving | (replicas >= minSize ? PgState.ACTIVE : PgState.PEERED)
}

/** Returns the counters of each PG of a pool, by seed. */
function statsByPg(map: OsdMap, id: bigint, { pgNum }: PgPool, store: ObjectStore): ObjectStats[] {
  const pgs = Array.from({ length: pgNum }, () => sumStats([]))
  for (const { name, head, clones } of store.withClones(id)) {
    const location = { pool: id, name: name.oid, key: name.key, namespace: name.nspace }
    const pg = pgs[osdMapObjectToPg(map, location)?.pg.seed ?? 0]!
    if (head !== undefined) countObject(pg, head)
    for (const { content } of clones) countObject(pg, content)
    pg.clones += clones.length
  }
  return pgs
}

function countObject(pg: ObjectStats, { data, omap, omapHeader }: ObjectContent): void {
  pg.objects++
  pg.bytes += data.length
  pg.allocated += Math.ceil(data.length / BLOCK_BYTES) * BLOCK_BYTES
  pg.omapBytes += omapHeader.length + sumOf(omap, ([key, value]) => key.length + value.length)
}

function sumStats(pgs: readonly ObjectStats[]): ObjectStats {
  const sum = (field: keyof ObjectStats): number => sumOf(pgs, pg => pg[field])
  return {
    objects: sum('objects'),
    clones: sum('clones'),
    bytes: sum('bytes'),
    allocated: sum('allocated'),
    omapBytes: sum('omapBytes')
  }
}
