import type { BalancerStatus, PoolAutoscaleStatus } from './modules.js'
import type { ClusterLogEntry } from './monitors.js'
import type { BlocklistEntry, CrushTree, OkToStop, SafeToDestroy } from './osds.js'
import type { PgList } from './pgs.js'
import type { PoolApplications, PoolQuota } from './pools.js'
import type { ConfigValue, RunningConfigEntry } from './settings.js'
import type { IfGiven, IfJson } from './conditions.js'

/**
 * JSON output types of the commands that have no default format, by prefix. Each has its type only if the command object `C` asks
 * for JSON. A new entry changes no reply, so a minor release may add one.
 */
export interface OptInResults<C = unknown> {
  'balancer status': IfJson<C, BalancerStatus>
  /** Options by name. With `key`, the output is the bare value in any format: call `text()`. */
  'config get': IfJson<C, IfGiven<C, 'key', unknown, Record<string, ConfigValue>>>
  /** With `key`, the output is the bare value in any format: call `text()`. */
  'config show': IfJson<C, IfGiven<C, 'key', unknown, RunningConfigEntry[]>>
  'log last': IfJson<C, ClusterLogEntry[]>
  'osd blocklist ls': IfJson<C, BlocklistEntry[]>
  'osd crush tree': IfJson<C, CrushTree>
  /** Fails with `EBUSY` unless the OSDs can be stopped. `json()` of that error has the same shape. */
  'osd ok-to-stop': IfJson<C, OkToStop>
  /**
   * The applications of each pool, those of `pool`, or the metadata of `app`. With `key`, the output is the bare value in any
   * format: call `text()`.
   */
  'osd pool application get': IfJson<
    C,
    IfGiven<
      C,
      'key',
      unknown,
      IfGiven<C, 'app', Record<string, string>, IfGiven<C, 'pool', PoolApplications, Record<string, PoolApplications>>>
    >
  >
  'osd pool autoscale-status': IfJson<C, PoolAutoscaleStatus[]>
  'osd pool get-quota': IfJson<C, PoolQuota>
  /**
   * Without a format, the command fails unless the OSDs are safe to destroy. With JSON it succeeds either way, and the caller has to
   * check `safe_to_destroy`.
   */
  'osd safe-to-destroy': IfJson<C, SafeToDestroy>
  'pg ls-by-osd': IfJson<C, PgList>
  'pg ls-by-pool': IfJson<C, PgList>
  'pg ls-by-primary': IfJson<C, PgList>
}
