/*
  The check of a yes from `osd ok-to-stop`                src/mgr/DaemonServer.cc, _check_offlines_pgs

  The manager of Ceph 20.2.4 looks at a PG only if the last OSD of its acting set stops, so it agrees where other PGs would go inactive.
*/
import { Errno } from '@cephwire/codec'
import { MonCommandError } from '../errors.ts'
import type { CommandFields } from '@cephwire/commands'
import type { CommandReply } from './command.ts'

/** Functions that send a command within the deadline of the caller's. */
interface Cluster {
  readonly askManager: (cmd: CommandFields) => Promise<CommandReply>
  readonly askMonitors: (cmd: CommandFields) => Promise<CommandReply>
}

interface Report {
  /** Absent only from the reply of another manager than the faulty one, such as a test's handler. */
  readonly osds?: readonly number[]
}

interface PgStat {
  readonly pgid: string
  readonly state: string
  readonly acting: readonly number[]
  /** The shards that lack no object, as `OSD` or `OSD(SHARD)`. */
  readonly avail_no_missing: readonly string[]
}

/** The PGs that forbid the stop, under the names of the manager's report. */
interface UnsafePgs {
  readonly bad_already_inactive: Set<string>
  readonly bad_become_inactive: Set<string>
}

/** CRUSH_ITEM_NONE: a shard of an erasure-coded PG that has no OSD. */
const NO_OSD = 0x7fff_ffff

/**
 * Returns the manager's yes if the PGs bear it out, if the key may not list them, or if the reply names no OSDs.
 * @param json the command that was sent
 * @throws MonCommandError with EBUSY, as the manager's own no; the errors of the commands
 */
export async function checkedOkToStop(
  json: string,
  replied: Promise<CommandReply>,
  cluster: Cluster
): Promise<CommandReply> {
  const reply = await replied
  const command = JSON.parse(json) as CommandFields
  // The report is JSON also for the format `plain`, but not for `xml` or `table`.
  const report = reportOf(reply) ?? reportOf(await cluster.askManager({ ...command, format: 'json' }))
  if (report?.osds === undefined) return reply
  const unsafe = await unsafePgs(report.osds, cluster).catch((error: unknown) => {
    if (error instanceof MonCommandError && error.code === 'EACCES') return undefined
    throw error
  })
  const count = unsafe?.bad_already_inactive.union(unsafe.bad_become_inactive).size ?? 0
  if (unsafe === undefined || count === 0) return reply
  // With `max`, the manager has added OSDs of its own choice. Those that were named may still be safe to stop.
  const { max, ...named } = command
  if (max !== undefined) return checkedOkToStop(JSON.stringify(named), cluster.askManager(named), cluster)
  const lists = Object.entries({ ...unsafe }).flatMap(([name, pgs]) =>
    pgs.size > 0 ? [[name, [...pgs]] as const] : []
  )
  const refusal = { ...report, ok_to_stop: false, num_not_ok_pgs: count, ...Object.fromEntries(lists) }
  const status = `unsafe to stop osd(s) at this time (${count} PGs are or would become offline)`
  const output = Buffer.from(`${JSON.stringify(refusal)}\n`)
  throw new MonCommandError({ code: -Errno.EBUSY, status, output }, command.prefix)
}

const reportOf = (reply: CommandReply): Report | undefined =>
  /^\s*\{/.test(reply.text()) ? reply.json<Report>() : undefined

/** Lists the PGs of an OSD. One that is down or does not exist serves none, and the manager refuses its listing with EAGAIN. */
async function pgsOf(osd: number, { askManager }: Cluster): Promise<readonly PgStat[]> {
  try {
    const listing = await askManager({ prefix: 'pg ls-by-osd', osd, format: 'json' })
    return listing.json<{ pg_stats?: PgStat[] }>().pg_stats ?? []
  } catch (error) {
    if (error instanceof MonCommandError && error.code === 'EAGAIN' && error.status.includes('is not up')) return []
    throw error
  }
}

async function unsafePgs(osds: readonly number[], cluster: Cluster): Promise<UnsafePgs> {
  const [pools, ...listings] = await Promise.all([
    cluster.askMonitors({ prefix: 'osd pool ls', detail: 'detail', format: 'json' }),
    ...osds.map(osd => pgsOf(osd, cluster))
  ])
  const minSizes = new Map(pools.json<{ pool_id: number; min_size: number }[]>().map(p => [p.pool_id, p.min_size]))
  const unsafe = { bad_already_inactive: new Set<string>(), bad_become_inactive: new Set<string>() }
  for (const { pgid, state, acting, avail_no_missing: complete } of listings.flat()) {
    const states = state.split('+')
    const serving = new Set(states.includes('degraded') ? complete.map(shard => Number.parseInt(shard)) : acting)
    serving.delete(NO_OSD)
    const left = serving.difference(new Set(osds)).size
    if (left === serving.size) continue
    if (!states.includes('active')) unsafe.bad_already_inactive.add(pgid)
    if (left < (minSizes.get(Number.parseInt(pgid)) ?? 0)) unsafe.bad_become_inactive.add(pgid)
  }
  return unsafe
}
