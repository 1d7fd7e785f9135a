import { PoolFlag } from '@cephwire/maps'
import type { PgPool } from '@cephwire/maps'
import type { ClusterState } from './cluster-state.ts'

const FULL_QUOTA = PoolFlag.FULL | PoolFlag.FULL_QUOTA

export const hasQuota = ({ quotaMaxBytes, quotaMaxObjects }: PgPool): boolean =>
  quotaMaxBytes > 0n || quotaMaxObjects > 0n

/**
 * Marks a pool full once it has reached a quota, and clears the mark when it is below, as `OSDMonitor::update_pools_status()` does
 * with the statistics of the manager.
 */
export function applyQuotas({ osdmap, mgrmap, objects }: ClusterState, id: bigint): void {
  const pool = osdmap.map.pools.get(id)
  if (pool === undefined || !mgrmap.map.available) return
  const stats = objects.usageOf(id)
  const hasReached = (used: number, quota: bigint): boolean => quota > 0n && used >= quota
  const isFull = hasReached(stats.bytes, pool.quotaMaxBytes) || hasReached(stats.objects, pool.quotaMaxObjects)
  if (isFull === ((pool.flags & PoolFlag.FULL_QUOTA) !== 0n)) return
  const flags = isFull ? pool.flags | FULL_QUOTA : pool.flags & ~FULL_QUOTA
  osdmap.change({ newPools: new Map([[id, { ...pool, flags }]]) })
}
