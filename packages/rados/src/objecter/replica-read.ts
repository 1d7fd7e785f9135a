import { osdMapDistance } from '@cephwire/maps/internal'
import type { OsdMap } from '@cephwire/maps'
import type { CrushLocation } from '@cephwire/maps/internal'

export type { ReadPolicy } from '@cephwire/mon-client'

/** Selects the OSD for a replica read from the acting set of a PG, whose first entry is the primary. */
export type ReplicaSelector = (osds: readonly number[], map: OsdMap) => number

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
