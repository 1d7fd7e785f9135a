import { CrushBucketAlg } from '@cephwire/maps'
import type { CrushMap } from '@cephwire/maps'

/** CRUSH weight 1.0 in 16.16 fixed point. */
const ONE = 0x10000
/** ID of the bucket type `host` in the initial CRUSH map. */
const HOST = 1

/** Returns a copy of a CRUSH map with an OSD added under the root, in a host bucket of its own. */
export function withOsd(crush: CrushMap, osd: number): CrushMap {
  const buckets = [...crush.buckets]
  const free = buckets.indexOf(undefined, 1)
  const slot = free < 0 ? buckets.length : free
  const id = -1 - slot
  const common = { hash: 0, alg: CrushBucketAlg.Straw2 }
  buckets[slot] = { ...common, id, type: HOST, weight: ONE, items: [osd], itemWeights: [ONE] }
  const root = buckets[0]!
  const items = [...root.items, id]
  buckets[0] = {
    ...common,
    id: root.id,
    type: root.type,
    weight: ONE * items.length,
    items,
    itemWeights: items.map(() => ONE)
  }
  return {
    ...crush,
    buckets,
    maxDevices: Math.max(crush.maxDevices, osd + 1),
    nameMap: new Map([...crush.nameMap, [osd, `osd.${osd}`], [id, `host-${osd}`]]),
    encoding: undefined
  }
}
