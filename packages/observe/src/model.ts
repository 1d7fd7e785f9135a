import type { HealthStatus } from '@cephwire/commands/results'
import type { HealthCheck } from './json.ts'

/**
 * Current state of a cluster. All times are milliseconds since the Unix epoch, and all sizes are bytes. Strings come from the
 * cluster unchanged: escape them before printing.
 */
export interface ClusterModel {
  /** Time at which this model was read. */
  readonly now: number
  /** Offset of local time from UTC, in minutes; positive east of Greenwich. */
  readonly utcOffset: number
  readonly fsid: string
  /** Ceph version of the monitor, such as `16.2.15 pacific`. */
  readonly release: string
  readonly session: SessionView
  /** Latest health report; undefined until the first one arrives, and while the model is stale. */
  readonly health: HealthView | undefined
  readonly monitors: readonly MonitorView[]
  /** Summary of the mgrmap, or undefined until the first mgrmap arrives, and while the model is stale. */
  readonly mgr: MgrView | undefined
  /** Summary of the osdmap, or undefined until the first osdmap arrives, and while the model is stale. */
  readonly osds: OsdsView | undefined
  /** PG, pool and capacity statistics, or undefined unless they are current. */
  readonly usage: UsageView | undefined
  /** Reason why `usage` is missing although the monitors reply, such as `no active manager` or `EACCES: access denied`. */
  readonly usageError: string | undefined
  /** Last values of the fields that are undefined because they are stale. `{ ...model, ...model.lastKnown }` puts them back. */
  readonly lastKnown?: Partial<Pick<ClusterModel, 'health' | 'mgr' | 'osds' | 'usage'>> | undefined
  /** Tail of the cluster log, oldest entry first. */
  readonly log: readonly LogView[]
}

/** State of the monitor session, with the time at which it entered that state. */
export type SessionView =
  | {
      readonly state: 'have_session'
      readonly monitor: string
      readonly addr: string
      readonly since: number
      /** Monitor of the previous session, if it was a different monitor. */
      readonly previousMonitor: string | undefined
    }
  | {
      readonly state: 'hunting'
      readonly since: number
      /** Message of the error that ended the session or failed the last connection attempt. */
      readonly cause: string | undefined
      /** Diagnosis of a failed first connection, for a model that has no `monitors` yet. */
      readonly reason?: 'no quorum' | 'no monitor reachable' | undefined
      /** Outcome of that connection at each address, such as `connection refused`, in the order of the addresses. */
      readonly attempts?: readonly { readonly addr: string; readonly finding: string }[] | undefined
      readonly previousMonitor: string | undefined
    }

/** A health report, as in `ceph health detail`. */
export interface HealthView {
  /** Time at which the report arrived. */
  readonly at: number
  readonly status: HealthStatus
  readonly checks: readonly HealthCheck[]
  /** Checks of earlier reports that are no longer raised. Absent if there are none. */
  readonly cleared?: readonly Pick<HealthCheck, 'code' | 'severity'>[] | undefined
}

/** A monitor of the monmap, with the result of its last ping. */
export interface MonitorView {
  readonly name: string
  readonly addr: string
  /** Whether the monitor is known to be in a quorum. If no majority is, this is false for all monitors. */
  readonly inQuorum: boolean
  /** Monitor state, such as `leader`, `peon` or `electing`; undefined until the monitor has replied. */
  readonly state: string | undefined
  /**
   * Milliseconds that the last ping took; undefined if it got no reply. It includes connecting and authenticating, unless the
   * ping used the client's session.
   */
  readonly replyTime: number | undefined
  /** Time of the first failed ping and message of the latest one; undefined while the monitor is reachable. */
  readonly unreachable: { readonly since: number; readonly reason: string } | undefined
  /** Message with which the monitor has refused the key of the last ping. An open session can outlast that. */
  readonly refusal?: string | undefined
}

/** Summary of the mgrmap. */
export interface MgrView {
  /** Name of the active manager; empty if there is none. */
  readonly active: string
  readonly available: boolean
  readonly standbys: readonly string[]
  /** Time of the last change of the active manager; 0 if unknown. */
  readonly since: number
}

/** Summary of the osdmap, as in `ceph osd stat`. */
export interface OsdsView {
  readonly epoch: number
  readonly total: number
  readonly up: number
  readonly in: number
  /** Number of OSDs in each state other than up/in, such as `['down/in', 3]`. */
  readonly states: readonly (readonly [state: string, count: number])[]
  /** Osdmap flags that an operator has set, such as `noout`. */
  readonly flags: readonly string[]
  /** Down OSDs grouped by host, starting with the host that has the most. */
  readonly down: readonly DownView[]
  /** Pools of the osdmap, which are known without a manager. */
  readonly pools: readonly PoolInfo[]
}

/** State of an OSD that has reached one of the cluster's full ratios. A `full` OSD blocks writes to its pools. */
export type Fullness = 'nearfull' | 'backfillfull' | 'full'

/** A pool of the osdmap. */
export interface PoolInfo {
  readonly name: string
  readonly id: number
  /** `pg_num` of the pool. */
  readonly pgs: number
  /** Quota in bytes; 0 if unlimited. */
  readonly quotaBytes: number
  /** Quota in objects; 0 if unlimited. */
  readonly quotaObjects: number
  /** `full_quota` if the quota blocks writes, otherwise the state of the pool's fullest OSD; undefined if the pool has space. */
  readonly fullness: Fullness | 'full_quota' | undefined
}

/** The down OSDs of one host. */
export interface DownView {
  /** Name of the host bucket, or `''` for OSDs that are not in the CRUSH map. */
  readonly host: string
  /** Ids of the down OSDs, in ascending order. */
  readonly osds: readonly number[]
  /** Number of OSDs on the host, up or down. */
  readonly total: number
  /** Time at which an OSD of this host last went down; 0 if the down OSDs were never up. */
  readonly since: number
}

/** The CRUSH hierarchy, as in `ceph osd tree`. Stray OSDs follow the roots. */
export interface OsdTree {
  /** Epoch of the osdmap that the tree was built from. Later epochs that change no OSD keep the tree. */
  readonly epoch: number
  readonly roots: readonly TreeNode[]
}

/** A CRUSH bucket or an OSD. */
export type TreeNode =
  | {
      readonly name: string
      /** Bucket type, such as `host`, `rack` or `root`. */
      readonly type: string
      readonly children: readonly TreeNode[]
    }
  | {
      readonly name: string
      readonly type: 'osd'
      readonly id: number
      readonly up: boolean
      /** Reweight value, from 0 (out) to 1 (fully in). */
      readonly weight: number
      /** Absent if the OSD has space. */
      readonly fullness?: Fullness | undefined
    }

/** PG and pool statistics from the manager, as in `ceph status` and `ceph df detail`. */
export interface UsageView {
  /** Time at which this report of the manager was first seen. */
  readonly at: number
  /** True if the report may be much older than `at`, because it was made before the observation began, or during an outage. */
  readonly mayBeOlder?: boolean | undefined
  readonly pgs: number
  /** Number of PGs in each state, the most frequent state first. */
  readonly states: readonly (readonly [state: string, count: number])[]
  readonly objects: number
  /** Stored bytes, before replication. */
  readonly data: number
  /** Raw bytes in use. */
  readonly used: number
  /** Like `used`, but without the space that OSDs reserve for themselves: USED of `ceph df`, as opposed to RAW USED. */
  readonly allocated: number
  readonly avail: number
  readonly total: number
  /** Client I/O per second. */
  readonly client: IoView
  readonly recovery: RecoveryView
  readonly pools: readonly PoolView[]
  readonly progress: readonly ProgressView[]
}

/** Read and write counters in bytes and ops, either as rates per second or as totals. */
export interface IoView {
  readonly readBytes: number
  readonly writeBytes: number
  readonly reads: number
  readonly writes: number
}

/** Recovery state of the cluster. */
export interface RecoveryView {
  /** Number of missing replicas, out of `degradedTotal`. */
  readonly degraded: number
  readonly degradedTotal: number
  /** Number of misplaced replicas, out of `misplacedTotal`. */
  readonly misplaced: number
  readonly misplacedTotal: number
  readonly unfound: number
  /** Bytes recovered per second. */
  readonly bytes: number
  /** Objects recovered per second. */
  readonly objects: number
}

/** Statistics of one pool, as in `ceph df detail`. */
export interface PoolView {
  readonly name: string
  readonly id: number
  /** `pg_num` of the pool; undefined until the pool appears in the osdmap. */
  readonly pgs: number | undefined
  /** Stored bytes, before replication. */
  readonly stored: number
  readonly objects: number
  /** Raw bytes in use. */
  readonly used: number
  /** Used fraction of the pool's capacity, from 0 to 1. */
  readonly usedRatio: number
  /** MAX AVAIL of `ceph df`, which ignores the quota. */
  readonly avail: number
  /** Undefined if the pool has no quota. */
  readonly quota: QuotaView | undefined
  /** Client I/O per second; undefined until two samples have been taken, and again after an outage of the manager. */
  readonly io: IoView | undefined
  /** Cumulative client I/O since the pool was created. */
  readonly ioTotals: IoView
}

/** Quota of a pool, and its use. */
export interface QuotaView {
  /** Limit for `stored`; 0 if unlimited. */
  readonly bytes: number
  /** Limit for `objects`; 0 if unlimited. */
  readonly objects: number
  /** Used fraction of the limit that is nearer to being reached. It can exceed 1, because Ceph enforces quotas with a delay. */
  readonly usedRatio: number
  /** Bytes that can still be stored, given both the capacity and the quota. */
  readonly avail: number
}

/** A progress event of the manager, such as a rebalance. */
export interface ProgressView {
  readonly message: string
  /** Completed fraction, from 0 to 1. */
  readonly ratio: number
}

/** An entry of the cluster log. */
export interface LogView {
  /** Tells the entry from all others. Each observation of a cluster gives an entry the same id. */
  readonly id?: string | undefined
  readonly at: number
  /** Entity that logged the entry, such as `mon.a`. */
  readonly who: string
  /** Log level tag, such as `[INF]` or `[WRN]`. */
  readonly priority: string
  readonly message: string
}

/** Age in milliseconds at which a report is stale. Monitors send a health report every five seconds. */
export const STALE_AFTER_MS = 12_000

/** Returns whether `at` is within `millis` of `now`. A time far in the future is not recent: the clock was set back. */
export const isRecent = (at: number, now: number, millis = STALE_AFTER_MS): boolean => Math.abs(now - at) < millis

/** Returns whether `count` monitors are a majority of `total`, as a quorum needs. */
export const isMajority = (count: number, total: number): boolean => count > total / 2

/**
 * Returns the reason why the model is stale, such as `no quorum: mon.a is probing`, or undefined if it is current. The model is
 * stale once the last health report is {@link STALE_AFTER_MS} ms old, or while its quorum is in doubt because pings reach no majority.
 * An open session is not enough: a monitor whose main thread hangs still acks keepalives.
 */
export function staleReason(model: ClusterModel): string | undefined {
  const { session, now, lastKnown } = model
  const health = model.health ?? lastKnown?.health
  if (health !== undefined && lastKnown?.health === undefined && isRecent(health.at, now)) return undefined
  const seen = monitorTrouble(model)
  if (seen !== undefined) return seen
  if (session.state !== 'have_session') return session.reason ?? 'no monitor session'
  if (health === undefined) return 'no health report received yet'
  return `mon.${session.monitor} has sent no health report for ${STALE_AFTER_MS / 1000} s or more`
}

/** Describes the ping results that explain a stale model. Unreachable monitors prove no lost quorum: this host may be cut off. */
function monitorTrouble({ monitors }: ClusterModel): string | undefined {
  const reachable = monitors.filter(({ unreachable }) => unreachable === undefined)
  if (reachable.length === 0) return monitors.length === 0 ? undefined : 'no monitor reachable'
  if (reachable.every(({ refusal }) => refusal !== undefined)) return 'the monitors refuse the key'
  if (monitors.some(({ inQuorum }) => inQuorum)) return undefined
  const lost = `${monitors.length - reachable.length} of ${monitors.length} monitors unreachable from this host`
  const outside = reachable.find(({ state }) => state !== undefined && !isQuorumState(state))
  if (outside === undefined) return isMajority(reachable.length, monitors.length) ? undefined : lost
  return `no quorum: mon.${outside.name} is ${outside.state!}${reachable.length < monitors.length ? `, ${lost}` : ''}`
}

export const isQuorumState = (state: string): boolean => state === 'leader' || state === 'peon'

/** Returns whether the model has current usage: it is less than {@link STALE_AFTER_MS} ms old, and from the active manager. */
export function isUsageCurrent({ usage, mgr, now, lastKnown }: ClusterModel): boolean {
  if (usage === undefined || lastKnown?.usage !== undefined) return false
  return isRecent(usage.at, now) && mgr?.available !== false && mgr?.active !== ''
}

/** The model as `/state` and `/events` serve it. */
interface ServedState extends ClusterModel {
  /** Reason why the model is stale, or null if it is current. */
  readonly stale: string | null
  readonly isUsageCurrent: boolean
}

/** Adds the staleness fields to the model, so that JSON consumers need neither a clock nor the staleness threshold. */
export function servedState(model: ClusterModel): ServedState {
  return { stale: staleReason(model) ?? null, isUsageCurrent: isUsageCurrent(model), ...model }
}
