import { connect } from '@cephwire/rados'
import { createTestMonitor } from '@cephwire/test-monitor'
import type { Pool, Rados, RadosOptions } from '@cephwire/rados'
import type { TestCluster } from '@cephwire/test-monitor'

/** A test cluster with one OSD and the pool `data`, and the clients of one test. */
export interface Fixture {
  readonly cluster: TestCluster
  /** Connects a client, with its OSD connection already open, and destroys it after the test. */
  readonly open: (options?: RadosOptions) => Promise<{ readonly rados: Rados; readonly pool: Pool }>
  /** Reads an object as text through a new client. */
  readonly stored: (oid: string) => Promise<string>
}

/** Sets up a new test cluster for each test of the calling suite. Its OSD grants every lock request. */
export function useFixture(): Fixture {
  let cluster: TestCluster
  const clients: Rados[] = []
  beforeEach(async () => {
    cluster = await createTestMonitor({ osds: 1 })
    for (const method of ['lock.lock', 'lock.unlock']) cluster.objectClasses.set(method, () => ({}))
    cluster.state.osdmap.addPool('data', { size: 1, pgNum: 1 })
  })
  afterEach(async () => {
    await Promise.all(clients.splice(0).map(client => client.destroy()))
    await cluster.destroy()
  })
  const open: Fixture['open'] = async (options = {}) => {
    const access = options.mon === undefined ? { monHost: cluster.monHost, key: cluster.adminKey } : {}
    const rados = await connect({ ...access, ...options })
    clients.push(rados)
    const pool = await rados.openPool('data')
    await pool.stat('none').catch(() => undefined)
    return { rados, pool }
  }
  return {
    get cluster() {
      return cluster
    },
    open,
    stored: async oid => Buffer.from(await (await open()).pool.read(oid)).toString()
  }
}
