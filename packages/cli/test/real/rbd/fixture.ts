import { startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import type { Release } from '@cephwire/testing/ceph'

export const programs = ['ceph-mgr', 'ceph-osd'] as const

/** Returns a cluster on which our `rbd` changes the pool `ours`, and Ceph's the pool `them`. */
export const sharedCluster = fixture(async (release: Release, defer) => {
  // BlueStore, because memstore corrupts the data of snapshots.
  const settings = { osd_objectstore: 'bluestore', bluestore_block_size: String(2 ** 32) }
  const cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 1, settings })
  defer(() => cluster.stop())
  for (const pool of ['rbd', 'other', 'odd', 'ours', 'them']) await cluster.ask(`osd pool create ${pool} 8`)
  return cluster
})
