import { ClusterState } from '@cephwire/test-monitor'
import { parseAuthEntity } from '@cephwire/auth'
import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import type { Topic } from '@cephwire/test-monitor'

const addr = { type: 'msgr2', nonce: 0, host: '127.0.0.1', port: 3300 } as const
const mons = ['a', 'b', 'c'].map(name => ({ name, addrs: [addr] }))

describe('ClusterState', () => {
  const seen = (state: ClusterState): Topic[] => {
    const topics: Topic[] = []
    state.onChange(topic => topics.push(topic))
    return topics
  }

  it('onChange() reports every change, or only the changes to a given topic', () => {
    const state = new ClusterState({ mons })
    const all = seen(state)
    let epochs = 0
    const stop = state.onChange('osdmap', () => epochs++)
    state.osdmap.addPool('rbd')
    state.configKey.set('a', 'b')
    state.config.set('global', 'x', '1')
    state.auth.set('client.x')
    state.log.append('hello')
    stop()
    state.osdmap.bump()
    expect(all).to.deep.equal(['osdmap', 'config-key', 'config-key', 'config', 'auth', 'log', 'osdmap'])
    expect(epochs).to.equal(1)
  })

  it('onChange() listeners are not called for operations that change nothing', () => {
    const state = new ClusterState({ mons })
    const all = seen(state)
    expect(state.configKey.delete('none')).to.equal(false)
    expect(state.config.remove('global', 'none')).to.equal(false)
    expect(state.auth.remove('client.none')).to.equal(false)
    expect(state.osdmap.removePool(9)).to.equal(false)
    expect(state.osdmap.blocklistRemove('x')).to.equal(false)
    expect(state.health.clear('NONE')).to.equal(false)
    state.log.append()
    expect(all).to.deep.equal([])
  })

  it('cluster time and blocklist expiry follow the injected clock', async () => {
    const clock = createFakeClock()
    const state = new ClusterState({ clock, startTime: 1_700_000_000_000 })
    await clock.advance(1500)
    expect(state.now()).to.deep.equal({ sec: 1_700_000_001, nsec: 500_000_000 })
    state.osdmap.blocklistAdd('10.0.0.1:0/1', { sec: 1_700_000_010, nsec: 0 })
    expect(state.osdmap.blocklist.size).to.equal(1)
    await clock.advance(20_000)
    expect(state.osdmap.blocklist.size).to.equal(0)
  })

  describe('#quorum', () => {
    it('a quorum requires a majority of the monmap, and its leader is the lowest rank', () => {
      const { quorum } = new ClusterState({ mons })
      quorum.markRunning('c')
      expect(quorum).to.deep.include({ members: [], leader: undefined })
      quorum.markRunning('b')
      expect(quorum).to.deep.include({ members: ['b', 'c'], leader: 'b', ranks: [1, 2] })
      quorum.markRunning('a')
      const { epoch } = quorum
      quorum.leave('a')
      expect(quorum).to.deep.include({ members: ['b', 'c'], leader: 'b' })
      quorum.join('a')
      expect(quorum.epoch).to.equal(epoch + 4)
      expect(quorum.epoch % 2).to.equal(0)
      quorum.markStopped('b')
      quorum.markStopped('c')
      expect(quorum.members).to.deep.equal([])
      expect(quorum.epoch % 2).to.equal(1)
    })

    it('removing stopped monitors from the monmap restores the quorum', () => {
      const { quorum, monmap } = new ClusterState({ mons })
      quorum.markRunning('a')
      monmap.removeMon('b')
      expect(quorum.members).to.deep.equal([])
      monmap.removeMon('c')
      expect(quorum.members).to.deep.equal(['a'])
      expect(monmap.map).to.deep.include({ epoch: 3, removedRanks: new Set([1]) })
    })
  })

  describe('#auth', () => {
    it('auth.set() keeps the key when caps change, and JSON of the entries does not reveal it', () => {
      const { auth } = new ClusterState()
      const { key } = auth.set('client.x', { caps: { mon: 'allow r' } })
      expect(auth.set('client.x', { caps: { mon: 'allow rw' } }).key).to.equal(key)
      expect(auth.get(parseAuthEntity('client.x'))?.caps.get('mon')).to.equal('allow rw')
      expect(JSON.stringify(auth.entries)).to.not.include(key.toBase64())
      expect(() => auth.set('untyped')).to.throw('untyped')
      expect(auth.nextGlobalId()).to.not.equal(auth.nextGlobalId())
    })
  })

  describe('#config', () => {
    it('a mask matches the CRUSH ancestors of an OSD or of the host of a client, but not that host itself', () => {
      const { config, osdmap } = new ClusterState()
      osdmap.osdUp(0, [])
      for (const who of ['global', 'global/host:host-0', 'global/root:default']) config.set(who, 'x', who)
      const winner = (entity: string, host: string): unknown =>
        config.effective(parseAuthEntity(entity), host).get('x')?.who
      expect(winner('osd.0', '')).to.equal('global/host:host-0')
      expect(winner('client.a', 'host-0')).to.equal('global/root:default')
      expect(winner('client.a', 'elsewhere')).to.equal('global')
    })

    it('config.effective() prefers the most specific section', () => {
      const { config } = new ClusterState()
      for (const who of ['client.rgw.a', 'client.rgw', 'client', 'global', 'client/host:h']) config.set(who, who, who)
      for (const who of ['global', 'client', 'client.rgw']) config.set(who, 'x', who)
      const effective = config.effective(parseAuthEntity('client.rgw.a'))
      expect(effective.get('x')?.value).to.equal('client.rgw')
      expect([...effective.keys()]).to.have.members(['client.rgw.a', 'client.rgw', 'client', 'global', 'x'])
      expect(config.effective(parseAuthEntity('osd.1')).get('x')?.value).to.equal('global')
    })
  })

  describe('#osdmap', () => {
    it('only the last 500 past osdmap epochs are retained', () => {
      const { osdmap } = new ClusterState()
      for (let epoch = 1; epoch < 10_000; epoch++) osdmap.bump()
      expect(osdmap).to.include({ epoch: 10_000, firstCommitted: 9500 })
      expect(osdmap.at(9500)?.epoch).to.equal(9500)
      expect(osdmap.at(9499)).to.equal(undefined)
      expect(() => osdmap.full(9499)).to.throw('No osdmap for epoch 9499')
    })
  })

  describe('#log', () => {
    it('the cluster log trims its oldest entries and advances firstCommitted', () => {
      const { log } = new ClusterState()
      for (let i = 0; i < 20_001; i++) log.append(`line ${i}`)
      expect(log.entries).to.have.length(10_000)
      expect(log.firstCommitted).to.equal(log.version - 9999)
      expect(log.since(log.version).map(({ entry }) => entry.msg)).to.deep.equal(['line 20000'])
    })
  })
})
