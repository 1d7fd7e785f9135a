import { startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import type { Release } from '@cephwire/testing/ceph'

interface MdsSession {
  readonly client_metadata: { readonly entity_id?: string }
}

export const programs = ['ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds', 'python3-cephfs'] as const

/** Returns a cluster with the file system `a`, and a function that lists the sessions of its clients. */
export const sharedCluster = fixture(async (release: Release, defer) => {
  const cluster = await startCluster({
    release,
    monitors: 1,
    mgr: true,
    mgrModules: ['volumes'],
    osds: 1,
    mds: 1,
    settings: { mds_tick_interval: '0.25' }
  })
  defer(() => cluster.stop())
  const fileSystem = await cluster.createFileSystem('a')
  // The manager keeps a session of its own after a command on a subvolume.
  const sessions = async (): Promise<unknown> =>
    ((await fileSystem.admin(0, 'session ls')) as MdsSession[]).filter(each => each.client_metadata.entity_id !== 'x')
  return { cluster, sessions }
})
