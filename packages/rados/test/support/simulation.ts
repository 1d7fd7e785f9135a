import { systemClock } from '@cephwire/internal'
import { createMemoryNetwork } from '@cephwire/messenger/testing'
import { connect } from '@cephwire/rados'
import { createTestMonitor } from '@cephwire/test-monitor'
import { useSimulatedTime } from '@cephwire/testing/time'
import type { MemoryNetwork } from '@cephwire/messenger/testing'
import type { Pool, Rados } from '@cephwire/rados'
import type { TestCluster, TestOsd } from '@cephwire/test-monitor'
import type { SimulatedTime } from '@cephwire/testing/time'

/** A client of two OSDs with the pool `data`, which has one PG. The properties are valid only during a test. */
export interface Simulation {
  time: SimulatedTime
  /** Network with a latency of 10 ms, on which a connection carries a few MB per second. */
  network: MemoryNetwork
  cluster: TestCluster
  rados: Rados
  pool: Pool
  /** Primary of the PG, to which the client is connected. It has the object `a`. */
  primary: TestOsd
}

/** Sets up a cluster on a simulated network, in simulated time, for each test of the calling suite. */
export function useSimulation({ window }: { readonly window?: number } = {}): Readonly<Simulation> {
  const time = useSimulatedTime()
  const simulation = { time } as Simulation
  async function start(): Promise<void> {
    const network = createMemoryNetwork({ clock: systemClock, random: () => 0.5, latency: [10, 10], window })
    const cluster = await createTestMonitor({ osds: 2, listen: network.listen })
    cluster.state.osdmap.addPool('data', { size: 2, pgNum: 1 })
    const rados = await connect({ monHost: cluster.monHost, key: cluster.adminKey, dial: network.dial })
    const pool = await rados.openPool('data')
    await pool.writeFull('a', '')
    const primary = cluster.osds.find(({ connections }) => connections.length > 0)
    Object.assign(simulation, { network, cluster, rados, pool, primary })
  }
  beforeEach(() => time.run(start()))
  afterEach(async () => {
    simulation.network.heal()
    await time.run(simulation.rados.destroy())
    await time.run(simulation.cluster.destroy())
  })
  return simulation
}
