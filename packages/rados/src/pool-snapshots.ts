import { utimeToMillis } from '@cephwire/codec'
import { systemClock } from '@cephwire/internal'
import { checkOptions } from '@cephwire/mon-client'
import { PoolNotFoundError, withMayHaveExecuted } from './errors.js'
import { opOptionKinds } from './pool-options.js'
import type { PgPool } from '@cephwire/maps'
import type { OpOptions } from './pool-options.js'
import type { RadosClient } from './rados-client.js'

/** A snapshot of a whole pool. */
export interface PoolSnapshot {
  readonly id: bigint
  readonly name: string
  readonly time: Date
}

/** Returns the snapshots of a pool, oldest first. */
export const snapshotsIn = (pool: PgPool | undefined): readonly PoolSnapshot[] =>
  Array.from(pool?.snaps.values() ?? [], ({ snapid: id, name, stamp }) => ({
    id,
    name,
    time: new Date(utimeToMillis(stamp))
  }))

/** Creates or deletes a snapshot, and waits for the osdmap that has the change. */
export async function changeSnapshots(
  client: RadosClient,
  pool: { readonly id: bigint; readonly name: string; readonly isDeleted: boolean },
  change: 'createSnapshot' | 'removeSnapshot',
  name: string,
  options: OpOptions = {}
): Promise<void> {
  checkOptions(options, opOptionKinds)
  const since = systemClock.now()
  const { timeout = client.timeout } = options
  const place = { pool: pool.name, oid: '' }
  if (pool.isDeleted) throw new PoolNotFoundError(place)
  await client.askMonitors(place, { signal: options.signal, writes: true }, async signal => {
    const { epoch } = await client.mon.pools[change](pool.id, name, { signal, timeout })
    await client.mapOf(epoch, pool.name, { since, signal, timeout }).catch((error: unknown) => {
      throw withMayHaveExecuted(error)
    })
  })
}
