import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { createTestMonitor } from '@cephwire/test-monitor'
import type { Pool, Rados, RadosOptions } from '@cephwire/rados'
import type { TestCluster, TestClusterOptions } from '@cephwire/test-monitor'

export const KiB = 1024

/** A client of the test cluster. */
export interface Client {
  readonly rados: Rados
  readonly rbd: Rbd
  /** The pool `rbd`. */
  readonly pool: Pool
}

/** An in-memory cluster with one OSD and the pools `rbd`, `vms` and `data`, and a client of it. */
export interface Fixture extends Client {
  readonly cluster: TestCluster
  /** Connects another client, and destroys it after the test. */
  readonly connect: (options?: RadosOptions) => Promise<Client>
  /** Returns the sorted names of the objects in the default namespace of a pool. */
  readonly listObjects: (pool?: string) => Promise<string[]>
}

/** Sets up a new test cluster for each test of the calling suite. The properties are valid only during a test. */
export function useFixture(options: TestClusterOptions = {}): Fixture {
  let cluster: TestCluster
  let first: Client
  const clients: Rados[] = []
  const connectClient: Fixture['connect'] = async (radosOptions = {}) => {
    // Encrypting the monitor session would only cost time here.
    const rados = await connect({ monHost: cluster.monHost, key: cluster.adminKey, msMode: 'crc', ...radosOptions })
    clients.push(rados)
    return { rados, rbd: new Rbd(rados), pool: await rados.openPool('rbd') }
  }
  beforeEach(async () => {
    cluster = await createTestMonitor({ osds: 1, ...options })
    for (const name of ['rbd', 'vms', 'data']) cluster.state.osdmap.addPool(name, { size: 1, pgNum: 1 })
    first = await connectClient()
  })
  afterEach(async () => {
    await Promise.all(clients.splice(0).map(client => client.destroy()))
    await cluster.destroy()
  })
  return {
    get cluster() {
      return cluster
    },
    get rados() {
      return first.rados
    },
    get rbd() {
      return first.rbd
    },
    get pool() {
      return first.pool
    },
    connect: connectClient,
    async listObjects(pool = 'rbd') {
      const names: string[] = []
      for await (const { oid } of (await first.rados.openPool(pool)).list()) names.push(oid)
      return names.sort()
    }
  }
}
