/** Real Ceph clusters for tests. See docs/testing.md. */
export { describeWithCeph } from './describe.js'
export type { CephNeeds } from './describe.js'
export { startCluster } from './cluster.js'
export type { Cluster, ClusterInit } from './cluster.js'
export type { FileSystem, FileSystemInit } from './file-system.js'
export { startLargeCluster } from './large.js'
export { Monitor } from './monitor.js'
export type { MonitorAddr, MonStatus } from './monitor.js'
export { freePorts } from './ports.js'
export type { Finished, RunOptions } from './process.js'
export {
  cephInstalled,
  cephReleases,
  isAtLeast,
  newestRelease,
  prepareRoot,
  releaseRoot,
  releases,
  releasesUnderTest
} from './releases.js'
export type { Program, Release } from './releases.js'
