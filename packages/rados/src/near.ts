import { osdMapDistance } from '@cephwire/maps'
import type { CrushLocation, OSDMap } from '@cephwire/maps'

/**
 * Replica read policy: the primary, the nearest replica by CRUSH location, or round-robin. A read that a replica cannot serve is
 * sent to the primary.
 */
export type ReadPolicy = 'primary' | 'nearest' | 'balanced'

/** Chooses among the OSDs that have a copy. The first is the one that leads. */
export type ChooseCopy = (osds: readonly number[], map: OSDMap) => number

/** @param first another one for each client: most clients read only once */
export function inTurn(first: bigint): ChooseCopy {
  let turn = first
  return osds => osds[Number(turn++ % BigInt(osds.length))]!
}

/** Of several that are as near, the first. @param place where this client is now */
export function nearestTo(place: () => CrushLocation): ChooseCopy {
  return (osds, map) => {
    const from = place()
    const distances = osds.map(osd => osdMapDistance(map, osd, from) ?? Infinity)
    return osds[distances.indexOf(Math.min(...distances))]!
  }
}
