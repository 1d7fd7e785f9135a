/*
  The movement of PGs between OSDs          src/osd/PeeringState.cc, choose_acting()

  All OSDs share one object store, so no data moves. As in Ceph, a pg_temp entry keeps a PG on its old OSDs for as long as
  they are needed.
*/
import { formatPgId, parsePgId } from '@cephwire/codec'
import { CRUSH_ITEM_NONE, osdMapPgToOsds, OsdState, PoolType } from '@cephwire/maps'
import type { OsdMap } from '@cephwire/maps'

export const allPgIds = ({ pools }: OsdMap): string[] =>
  [...pools].flatMap(([pool, { pgNum }]) => Array.from({ length: pgNum }, (_, seed) => formatPgId({ pool, seed })))

/**
 * Returns the OSDs on which a PG has to stay after an osdmap change, or an empty array if it can follow CRUSH.
 * @param isPaused whether backfill is paused. Otherwise a PG stays only if CRUSH finds too few OSDs for it
 */
export function pgTempAfter(before: OsdMap, after: OsdMap, pgid: string, isPaused: boolean): readonly number[] {
  const pg = parsePgId(pgid)
  const pool = after.pools.get(pg.pool)
  if (pool === undefined || pg.seed >= pool.pgNum) return []
  const holders = before.pgTemp.get(pgid) ?? osdMapPgToOsds(before, pg).raw
  const { raw, up } = osdMapPgToOsds(after, pg)
  const isUp = (osd: number): boolean => ((after.osdState.at(osd) ?? 0) & OsdState.UP) !== 0
  const needsBackfill = up.some(osd => osd !== CRUSH_ITEM_NONE && !holders.includes(osd))
  if (isPaused && needsBackfill && holders.some(isUp)) return holders
  const isSpare = (osd: number | undefined): osd is number => osd !== undefined && isUp(osd) && !raw.includes(osd)
  // The position of an OSD in an erasure-coded PG is its shard.
  const filled =
    pool.type === PoolType.Erasure
      ? raw.map((osd, shard) => (osd === CRUSH_ITEM_NONE && isSpare(holders[shard]) ? holders[shard] : osd))
      : [...raw, ...holders.filter(isSpare)].slice(0, pool.size)
  return filled.join() === raw.join() ? [] : filled
}
