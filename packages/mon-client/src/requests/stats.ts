import { decode } from '@cephwire/codec'
import { poolStatCodec } from '@cephwire/maps/pool-stat'
import { decodeFront, encodeMessage, getPoolStats, getPoolStatsReply, statfs, statfsReply } from '@cephwire/messages'
import { invalidArgument, MonCommandError } from '../errors.js'
import { commandRequest } from './command.js'
import { inSteps, nameOrId } from './named-pools.js'
import type { PoolStat } from '@cephwire/maps'
import type { Message } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { PoolRef } from './named-pools.js'
import type { BareRequest, RequestOptions } from './request.js'

/** What to ask the usage of. */
export interface StatfsOptions extends RequestOptions {
  /** Pool to report on, by name or id. Default: the whole cluster. */
  readonly pool?: PoolRef | undefined
}

/** How full the cluster or a pool is. */
export interface ClusterStats {
  /** Size in KiB. */
  readonly kb: number
  /** Used, in KiB. */
  readonly kbUsed: number
  /** Free, in KiB. */
  readonly kbAvail: number
  readonly objects: number
}

/** ceph_mon_statfs_reply */
const REPLY_BYTES = 56

/** Whether a message is an answer to MStatfs as it must be: one of another length is for nobody, and the request waits on. */
export function isStatfsReply(message: Message): boolean {
  return message.type === statfsReply.type && message.front.length === REPLY_BYTES
}

/**
 * Asks how full the cluster is. Monitors do not answer it for another fsid, for a pool that does not exist, and to a
 * client without read caps.
 *
 * @param pool number of the pool that is meant; undefined: the whole cluster
 */
export function statfsRequest(fsid: string, pool?: number | bigint): BareRequest<ClusterStats> {
  return {
    what: pool === undefined ? 'statfs' : `statfs of pool ${pool}`,
    encode: tid => ({
      tid,
      ...encodeMessage(statfs, { version: 0n, fsid, dataPool: pool === undefined ? undefined : BigInt(pool) })
    }),
    replyType: statfsReply.type,
    readOnly: true,
    silence: { caps: 'mon r', ...(pool === undefined ? {} : { otherwise: `there is no pool ${pool}` }) },
    decode: decodeClusterStats
  }
}

/** @throws CodecError */
function decodeClusterStats(reply: Message): ClusterStats {
  const { kb, kbUsed, kbAvail, numObjects } = decodeFront(statfsReply, reply)
  return { kb: Number(kb), kbUsed: Number(kbUsed), kbAvail: Number(kbAvail), objects: Number(numObjects) }
}

/** Returns the usage of the cluster or of a pool. MStatfs takes an id, so a name is looked up first. */
export function clusterStats(core: Core, { pool, ...options }: StatfsOptions): Promise<ClusterStats> {
  const { fsid } = core.monmaps.monmap
  const ref = pool === undefined ? undefined : nameOrId(core, pool)
  if (typeof ref !== 'string') return core.requests.run({ ...options, ...statfsRequest(fsid, ref) })
  return inSteps(core, `statfs of pool ${ref}`, options, async steps =>
    steps.run(statfsRequest(fsid, (await steps.pool(ref)).pool_id))
  )
}

/** What a pool holds: rados_pool_stat_t, computed as librados does. */
export interface PoolStats {
  /** Bytes that data and omap take on all OSDs together; without `perPool`, what objects hold, once. */
  readonly numBytes: number
  /** The same in KiB, rounded up. */
  readonly numKb: number
  readonly numObjects: number
  readonly numObjectClones: number
  /** Objects times replicas or shards. */
  readonly numObjectCopies: number
  readonly numObjectsMissingOnPrimary: number
  readonly numObjectsUnfound: number
  /** Copies that are missing or misplaced. */
  readonly numObjectsDegraded: number
  /** Operations that read. */
  readonly numRd: number
  readonly numRdKb: number
  /** Operations that write. */
  readonly numWr: number
  readonly numWrKb: number
  /** Bytes that users have written, with all replicas; without `perPool`, once. */
  readonly numUserBytes: number
  /** Bytes that were compressed, before they were. */
  readonly compressedBytesOrig: number
  /** The same bytes, compressed. */
  readonly compressedBytes: number
  /** What those take on the OSDs. */
  readonly compressedBytesAlloc: number
  /** Whether the OSDs count each pool separately. If not, sizes are those of the objects. */
  readonly perPool: boolean
  /** Everything that the manager knows of the pool. */
  readonly stat: PoolStat
}

/**
 * Asks what pools hold, by name. Monitors leave out pools that do not exist or that the manager has not reported yet.
 * They do not answer a client without read caps, nor a question with another fsid.
 */
export function poolStatsRequest(fsid: string, pools: readonly string[]): BareRequest<ReadonlyMap<string, PoolStats>> {
  return {
    what: 'statistics of pools',
    encode: tid => ({ tid, ...encodeMessage(getPoolStats, { version: 0n, fsid, pools }) }),
    replyType: getPoolStatsReply.type,
    readOnly: true,
    silence: { caps: 'mon r' },
    decode: decodePoolStats
  }
}

/** Returns the statistics of pools by name. MGetPoolStats takes names, so ids are looked up first. */
export function poolStats(
  core: Core,
  pools: readonly PoolRef[],
  options: RequestOptions
): Promise<ReadonlyMap<string, PoolStats>> {
  if (!Array.isArray(pools)) throw invalidArgument('pools', 'The pools must be an array of names or ids')
  const refs = pools.map((pool: PoolRef) => nameOrId(core, pool))
  if (refs.every(ref => typeof ref === 'string')) return statsByName(core, refs, options)
  return inSteps(core, 'statistics of pools', options, async steps => {
    const listed = await steps.pools()
    const names = listed
      .filter(pool => refs.includes(pool.pool_id) || refs.includes(pool.pool_name))
      .map(pool => pool.pool_name)
    return withUnreported(await steps.run(poolStatsRequest(core.monmaps.monmap.fsid, names)), names)
  })
}

/** Adds zeros for pools that exist but that the manager has not reported yet, as librados does. */
function withUnreported(
  reported: ReadonlyMap<string, PoolStats>,
  existing: readonly string[]
): ReadonlyMap<string, PoolStats> {
  const blank = statsOf(poolStatCodec.zero, true)
  return new Map([...reported, ...existing.filter(name => !reported.has(name)).map(name => [name, blank] as const)])
}

async function statsByName(
  { requests, monmaps }: Core,
  pools: readonly string[],
  options: RequestOptions
): Promise<ReadonlyMap<string, PoolStats>> {
  const { fsid } = monmaps.monmap
  const reported = await requests.run(Object.assign({}, options, poolStatsRequest(fsid, pools)))
  if (pools.every(name => reported.has(name))) return reported
  const existing = await poolNames(requests, fsid, options)
  return withUnreported(
    reported,
    pools.filter(name => existing.includes(name))
  )
}

/** None for a client that may not know them. */
async function poolNames(requests: Core['requests'], fsid: string, options: RequestOptions): Promise<string[]> {
  const command = { prefix: 'osd pool ls', format: 'json' }
  try {
    const reply = await requests.run(commandRequest(fsid, command, options))
    return reply.json<string[]>()
  } catch (error) {
    if (error instanceof MonCommandError) return []
    throw error
  }
}

/** @throws CodecError */
function decodePoolStats(reply: Message): ReadonlyMap<string, PoolStats> {
  const { poolStats, perPool } = decodeFront(getPoolStatsReply, reply)
  return new Map([...poolStats].map(([name, bytes]) => [name, statsOf(decode(poolStatCodec, bytes), perPool)]))
}

function statsOf(stat: PoolStat, perPool: boolean): PoolStats {
  const { sum } = stat.stats
  const { storeStats } = stat
  // What objects hold is known without perPool as well; an omap's size only since its PG was scrubbed.
  const objectBytes = sum.numBytes + sum.numBytesHitSetArchive + sum.numOmapBytes
  const numBytes = perPool ? storeStats.allocated + storeStats.omapAllocated : objectBytes
  return {
    numBytes: Number(numBytes),
    numKb: Number((numBytes + 1023n) >> 10n),
    numObjects: Number(sum.numObjects),
    numObjectClones: Number(sum.numObjectClones),
    numObjectCopies: Number(sum.numObjectCopies),
    numObjectsMissingOnPrimary: Number(sum.numObjectsMissingOnPrimary),
    numObjectsUnfound: Number(sum.numObjectsUnfound),
    numObjectsDegraded: Number(sum.numObjectsDegraded + sum.numObjectsMisplaced),
    numRd: Number(sum.numRd),
    numRdKb: Number(sum.numRdKb),
    numWr: Number(sum.numWr),
    numWrKb: Number(sum.numWrKb),
    numUserBytes: Number(perPool ? storeStats.dataStored + storeStats.omapAllocated : objectBytes),
    compressedBytesOrig: Number(storeStats.dataCompressedOriginal),
    compressedBytes: Number(storeStats.dataCompressed),
    compressedBytesAlloc: Number(storeStats.dataCompressedAllocated),
    perPool,
    stat
  }
}
