import { startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import type { Release } from '@cephwire/testing/ceph'

export const programs = ['ceph-mon', 'ceph-osd', 'python3-rbd'] as const

/** Returns a cluster with the pool `rbd`. */
export const sharedCluster = fixture(async (release: Release, defer) => {
  // BlueStore, because memstore corrupts the data of snapshots.
  const settings = { osd_objectstore: 'bluestore', bluestore_block_size: String(2 ** 32) }
  const cluster = await startCluster({ release, monitors: 1, osds: 1, settings })
  defer(() => cluster.stop())
  await cluster.ask('osd pool create rbd 4')
  return cluster
})
