import { createTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'
import type { TestCluster } from '@cephwire/test-monitor'

describe('The managers of a test cluster', () => {
  let cluster: TestCluster
  beforeEach(async () => {
    cluster = await createTestMonitor({ managers: 3 })
  })
  afterEach(() => cluster.destroy())

  const inTheMap = (): unknown => {
    const { available, activeName, activeAddrs, standbys } = cluster.state.mgrmap.map
    const ports = activeAddrs.map(({ port }) => port)
    return { available, activeName, ports, standbys: Array.from(standbys.values(), ({ name }) => name) }
  }

  it('when the active manager stops, the first running standby takes over', async () => {
    const [x, y, z] = cluster.managers
    const ports = (manager = x): readonly number[] => [manager!.addr.port]
    expect(inTheMap()).to.deep.equal({ available: true, activeName: 'x', ports: ports(x), standbys: ['y', 'z'] })
    await x!.stop()
    expect(inTheMap()).to.deep.equal({ available: true, activeName: 'y', ports: ports(y), standbys: ['z'] })
    await x!.start()
    expect(inTheMap()).to.deep.equal({ available: true, activeName: 'y', ports: ports(y), standbys: ['x', 'z'] })
    await Promise.all([x!.stop(), y!.stop(), z!.stop()])
    expect(inTheMap()).to.deep.equal({ available: false, activeName: '', ports: [], standbys: [] })
  })
})
