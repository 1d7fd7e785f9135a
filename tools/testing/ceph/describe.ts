import type { Suite } from 'mocha'
import type { Need } from '../needs/index.ts'
import { describeWith } from '../needs/index.ts'
import { sized } from '../sweep.ts'
import type { Program, Release } from './releases.ts'
import { missingCeph } from './releases.ts'

/** Requirements of a suite with real Ceph. */
export interface CephNeeds {
  /** Default: `pacific`, the host's packages. */
  readonly release?: Release
  /** A daemon includes what every cluster needs. Default: `ceph-mon`. */
  readonly programs?: readonly Program[]
  /** Needs besides Ceph. */
  readonly needs?: readonly Need[]
}

const DAEMONS: readonly Program[] = ['ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds']

/** The programs that create a cluster, and the clients that a `Cluster` runs. */
const CLUSTER: readonly Program[] = ['ceph-mon', 'ceph-authtool', 'monmaptool', 'ceph', 'rados', 'rbd']

/**
 * Declares a suite that runs Ceph's programs, and is skipped without them. The timeout is generous, because only a
 * failing test reaches it.
 */
export function describeWithCeph(
  title: string,
  { release = 'pacific', programs = ['ceph-mon'], needs = [] }: CephNeeds,
  define: (this: Suite) => void
): void {
  const all = new Set([...(programs.some(program => DAEMONS.includes(program)) ? CLUSTER : []), ...programs])
  const ofCeph = [...all].map(name => ({ name, missing: () => missingCeph(release, name) }))
  describeWith(title, [...ofCeph, ...needs], function () {
    this.timeout(sized(600_000, 3_600_000))
    this.slow(20_000)
    define.call(this)
  })
}
