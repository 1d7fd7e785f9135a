import { startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import type { Release } from '@cephwire/testing/ceph'

export const programs = ['ceph-mon', 'ceph-mgr', 'ceph-osd'] as const

/** Returns a cluster with the pool `data`. */
export const sharedCluster = fixture(async (release: Release, defer) => {
  const cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 1 })
  defer(() => cluster.stop())
  await cluster.ask('osd pool create data 8')
  return cluster
})
