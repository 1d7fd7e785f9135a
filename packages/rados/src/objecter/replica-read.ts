import { osdMapDistance } from '@cephwire/maps'
import type { CrushLocation, OSDMap } from '@cephwire/maps'

/**
 * Replica read policy: the primary, the nearest replica by CRUSH location, or round-robin. A read that a replica cannot serve is
 * sent to the primary.
 */
export type ReadPolicy = 'primary' | 'nearest' | 'balanced'

/** Selects the OSD for a replica read from the acting set of a PG, whose first entry is the primary. */
export type ReplicaSelector = (osds: readonly number[], map: OSDMap) => number

/**
 * Creates a replica selector that cycles through the acting set.
 *
 * @param start initial position. It should differ between clients, since most clients read only once
 */
export function roundRobin(start: bigint): ReplicaSelector {
  let turn = start
  return osds => osds[Number(turn++ % BigInt(osds.length))]!
}

/** Creates a replica selector that picks the OSD nearest to the client's CRUSH location. Ties go to the first in the acting set. */
export function nearestTo(location: () => CrushLocation): ReplicaSelector {
  return (osds, map) => {
    const from = location()
    const distances = osds.map(osd => osdMapDistance(map, osd, from) ?? Infinity)
    return osds[distances.indexOf(Math.min(...distances))]!
  }
}
