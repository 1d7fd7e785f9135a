import { connect } from '@cephwire/mon-client'
import { createTestMonitor } from '@cephwire/test-monitor'
import { sharedMutable, transfer } from '@cephwire/testing/api-rules'
import { expect } from 'chai'
import type { MonClient, WatchIterator } from '@cephwire/mon-client'
import type { TestCluster } from '@cephwire/test-monitor'

const next = async <T>(watcher: WatchIterator<T>): Promise<T> => (await watcher.next()).value!

describe('the results of a MonClient', () => {
  let cluster: TestCluster
  let mon: MonClient

  before(async () => {
    cluster = await createTestMonitor()
    cluster.state.osdmap.addPool('data')
    mon = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
    await mon.command('config set client debug_ms 0')
  })
  after(async () => {
    await mon.close()
    await cluster.destroy()
  })

  const watchers: Record<string, () => WatchIterator<unknown>> = {
    health: () => mon.watch.health(),
    config: () => mon.watch.config(),
    monmap: () => mon.watch.monmap(),
    raw: () => mon.watch.raw('mgrmap')
  }
  for (const [name, watch] of Object.entries(watchers)) {
    it(`two ${name} watchers share nothing that can be changed`, async () => {
      const [a, b] = await Promise.all([next(watch()), next(watch())])
      expect(sharedMutable(a, b)).to.deep.equal([])
    })
  }

  it('two mgrmap watchers share only the decoded map, which a copy of the update has too', async () => {
    const [a, b] = await Promise.all([next(mon.watch.mgrmap()), next(mon.watch.mgrmap())])
    expect({ ...a }.map).to.equal(b.map)
    expect(sharedMutable({ ...a, map: undefined }, b)).to.deep.equal([])
  })

  it('an osdmap watcher goes on after its encoded map was transferred', async () => {
    const watcher = mon.watch.osdmap()
    for (const bytes of (await next(watcher)).maps.values()) transfer(bytes)
    cluster.bump('osdmap')
    expect((await next(watcher)).map.pools.get(1n)!.size).to.be.above(0)
  })

  it('commands work after an empty output was transferred', async () => {
    for (let i = 0; i < 2; i++) transfer((await mon.command({ prefix: 'config-key rm', key: 'absent' })).output)
  })
})
