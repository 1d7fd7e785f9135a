import { startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import type { Release } from '@cephwire/testing/ceph'

export const programs = ['ceph-mon', 'ceph-osd', 'python3-rbd'] as const

/** Returns a cluster with the pools `rbd` and `other`. */
export const sharedCluster = fixture(async (release: Release, defer) => {
  // BlueStore, because memstore corrupts the data of snapshots.
  const settings = {
    osd_objectstore: 'bluestore',
    bluestore_block_size: String(2 ** 32),
    osd_client_watch_timeout: '12'
  }
  const cluster = await startCluster({ release, monitors: 1, osds: 1, settings })
  defer(() => cluster.stop())
  for (const pool of ['rbd', 'other']) await cluster.ask(`osd pool create ${pool} 8`)
  await cluster.ask('osd set-require-min-compat-client mimic')
  return cluster
})
