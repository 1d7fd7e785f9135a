import type { Check } from './json.js'

/** What is known about a cluster. Texts come from the cluster as they are: whoever prints them has to escape them. */
export interface ClusterModel {
  /** Milliseconds since 1970. */
  readonly now: number
  /** Minutes that the local time is ahead of UTC. */
  readonly utcOffset: number
  readonly fsid: string
  /** `16.2.15 pacific` */
  readonly release: string
  readonly session: SessionView
  /** Undefined until a monitor has reported it. */
  readonly health: HealthView | undefined
  readonly monitors: readonly MonitorView[]
  readonly mgr: MgrView | undefined
  readonly osds: OsdsView | undefined
  readonly usage: UsageView | undefined
  /** Why the cluster refuses to report the usage. */
  readonly usageRefused: string | undefined
  /** The newest line is the last one. */
  readonly log: readonly LogView[]
}

/** `since` is in milliseconds since 1970. */
export type SessionView =
  /** `before` is the monitor of the previous session, if it was another one. */
  | {
      readonly state: 'have_session'
      readonly monitor: string
      readonly addr: string
      readonly since: number
      readonly before: string | undefined
    }
  | {
      readonly state: 'hunting'
      readonly since: number
      readonly cause: string | undefined
      readonly before: string | undefined
    }

export interface HealthView {
  /** The time of the report, in milliseconds since 1970. */
  readonly at: number
  /** `HEALTH_WARN` */
  readonly status: string
  readonly checks: readonly Check[]
}

export interface MonitorView {
  readonly name: string
  readonly addr: string
  readonly inQuorum: boolean
  /** `leader`, `peon`, `electing`; undefined until the monitor has answered. */
  readonly state: string | undefined
  /** Milliseconds; undefined until the monitor has answered. */
  readonly roundTrip: number | undefined
  /** Set while the monitor does not answer. `since` is in milliseconds since 1970. */
  readonly silent: { readonly since: number; readonly why: string } | undefined
}

export interface MgrView {
  /** Empty if there is none. */
  readonly active: string
  readonly available: boolean
  readonly standbys: readonly string[]
  /** When the active manager became active or was lost, in seconds since 1970; 0 if unknown. */
  readonly since: number
}

export interface OsdsView {
  readonly epoch: number
  readonly total: number
  readonly up: number
  readonly in: number
  /** How many OSDs have a state other than up and in: `down in` → 3. */
  readonly states: readonly (readonly [state: string, count: number])[]
  /** Flags that an operator has set: `noout`. */
  readonly flags: readonly string[]
  /** OSDs that are down, by host. */
  readonly down: readonly DownView[]
}

export interface DownView {
  /** Empty if the CRUSH map does not say. */
  readonly host: string
  /** In ascending order. */
  readonly osds: readonly number[]
  /** How many OSDs the host has. */
  readonly of: number
  /** When the last of them went down, in seconds since 1970; 0 if they were never up. */
  readonly since: number
}

/** The CRUSH hierarchy. OSDs that it does not have come last. */
export interface OsdTree {
  readonly epoch: number
  readonly roots: readonly TreeNode[]
}

/** A bucket, or an OSD. */
export type TreeNode =
  | {
      readonly name: string
      /** `host`, `rack`, `root` */
      readonly type: string
      readonly children: readonly TreeNode[]
    }
  | {
      readonly name: string
      readonly type: 'osd'
      readonly id: number
      readonly up: boolean
      /** 0 for an OSD that is out, 1 for one that is in; between them if an operator has reduced it. */
      readonly weight: number
    }

/** What the manager reports about PGs and pools. */
export interface UsageView {
  /** The time of the question, in milliseconds since 1970. */
  readonly at: number
  readonly pgs: number
  /** The most frequent state comes first. */
  readonly states: readonly (readonly [state: string, count: number])[]
  readonly objects: number
  /** Bytes. */
  readonly data: number
  readonly used: number
  readonly avail: number
  readonly total: number
  readonly client: IoView
  readonly recovery: RecoveryView
  readonly pools: readonly PoolView[]
  readonly progress: readonly ProgressView[]
}

/** Per second. */
export interface IoView {
  readonly readBytes: number
  readonly writeBytes: number
  readonly reads: number
  readonly writes: number
}

export interface RecoveryView {
  /** Objects with too few copies, and the number of all copies. */
  readonly degraded: number
  readonly degradedTotal: number
  readonly misplaced: number
  readonly misplacedTotal: number
  readonly unfound: number
  /** Per second. */
  readonly bytes: number
  readonly objects: number
}

export interface PoolView {
  readonly name: string
  readonly id: number
  readonly pgs: number | undefined
  /** Bytes. */
  readonly stored: number
  readonly objects: number
  readonly used: number
  /** A share between 0 and 1. */
  readonly usedShare: number
  readonly avail: number
  /** Undefined until there are two reports. */
  readonly io: IoView | undefined
  /** Not per second, but since the pool was made. */
  readonly ever: IoView
}

/** A task of the manager, such as a rebalance. */
export interface ProgressView {
  readonly message: string
  /** A share between 0 and 1. */
  readonly done: number
}

export interface LogView {
  /** Seconds since 1970. */
  readonly at: number
  /** `mon.a` */
  readonly who: string
  /** `[WRN]` */
  readonly tag: string
  readonly message: string
}

/** Milliseconds after which a report is old. Monitors send one every five seconds. */
export const STALE = 12_000

/**
 * Whether something was less than so many milliseconds ago, by the time of day. What seems to lie ahead was before somebody
 * set the clock back: nobody knows when.
 */
export const isRecent = (at: number, now: number, millis = STALE): boolean => Math.abs(now - at) < millis

/**
 * Returns why the model is out of date, or undefined if the last health report is less than {@link STALE} ms old. A session
 * alone proves nothing: a monitor whose main thread hangs still answers keepalives.
 */
export function staleReason({ health, session, now }: ClusterModel): string | undefined {
  if (health !== undefined && isRecent(health.at, now)) return undefined
  if (session.state !== 'have_session') return 'no monitor answers'
  if (health === undefined) return 'the monitors have not sent the health yet'
  return `mon.${session.monitor} has sent no health report for ${STALE / 1000} s or more`
}

/** Returns whether `model.usage` is current: it is less than {@link STALE} ms old, and a manager is available to update it. */
export function isUsageCurrent({ usage, mgr, now }: ClusterModel): boolean {
  return usage !== undefined && isRecent(usage.at, now) && mgr?.available !== false && mgr?.active !== ''
}
