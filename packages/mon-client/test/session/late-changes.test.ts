import { CommandFlag } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { MonTimeoutError } from '../../src/errors.js'
import { loadWords } from '../../src/operations/command-router.js'
import { loadDaemons } from '../../src/operations/tell.js'
import { loadDecoders } from '../../src/operations/watch.js'
import { rejection } from '../support/canary.js'
import { SmallWorld } from '../support/small-world.js'
import type { NetworkFault } from '@cephwire/messenger/testing'
import type { CommandOptions, MonClient } from '@cephwire/mon-client'

// A `stall` delivers the bytes of an abandoned connection later, as a proxy does. A `partition` is packet loss.
describe('Changes on a path that stalls', () => {
  let world: SmallWorld
  let client: MonClient
  let first: string

  before(() => Promise.all([loadDecoders(), loadDaemons(), loadWords()]))
  beforeEach(async () => {
    world = await SmallWorld.start(3, { managers: 1 })
    client = await run(world.connect())
    first = client.session!.monitor
  })
  afterEach(async () => {
    await run(client.destroy())
    await world.end()
  })

  const run = <T>(promise: Promise<T>): Promise<T> => world.clock.run(promise, 600_000)
  const set = (val: string, options?: CommandOptions): Promise<unknown> =>
    client.command({ prefix: 'config-key set', key: 'k', val }, options)
  const valueAfter = async (millis: number): Promise<string> => {
    await world.clock.advance(millis)
    return (await run(client.command({ prefix: 'config-key get', key: 'k' }))).text()
  }
  /** Blocks the path to the first monitor for a time. */
  const block = (fault: NetworkFault, millis: number): void => {
    const heals = world.cluster.monitor(first).bindAddrs.map(to => world.network.fault(fault, { to }))
    void world.clock.sleep(millis).then(() => heals.forEach(heal => heal()))
  }

  it('the client keeps its session for a stall of 25 s while a change is in flight', async () => {
    block('stall', 25_000)
    const read = client.command({ prefix: 'fsid' })
    await run(Promise.all([read, set('first').then(() => set('second'))]))
    expect([await valueAfter(30_000), client.session!.monitor]).to.deep.equal(['second', first])
  })

  it('the client keeps its session for a stall of 29 s that begins just before a keepalive is due', async () => {
    await world.clock.advance(9500)
    block('stall', 29_000)
    await run(set('first').then(() => set('second')))
    expect([await valueAfter(30_000), client.session!.monitor]).to.deep.equal(['second', first])
  })

  it('a change that is sent during the hunt for another monitor cancels the failover', async () => {
    block('stall', 10_000)
    const read = client.command({ prefix: 'fsid' })
    await world.clock.advance(1505)
    await run(Promise.all([read, set('first').then(() => set('second'))]))
    expect([await valueAfter(20_000), client.session!.monitor]).to.deep.equal(['second', first])
  })

  it('a change that has timed out is not overtaken by a later one', async () => {
    block('stall', 15_000)
    await run(rejection(set('first', { timeout: 2500 }), MonTimeoutError))
    await run(client.command({ prefix: 'fsid' }))
    await run(set('second'))
    expect(await valueAfter(20_000)).to.equal('second')
  })

  it('the probe of an idle session does not shorten the wait for a change', async () => {
    await world.clock.advance(19_000)
    block('stall', 19_000)
    await world.clock.advance(2000)
    await run(set('first').then(() => set('second')))
    expect([await valueAfter(20_000), client.session!.monitor]).to.deep.equal(['second', first])
  })

  it('a change moves to another monitor at the keepalive timeout, and its old copy is not retransmitted', async () => {
    block('partition', 58_000)
    await run(set('first').then(() => set('second')))
    expect(client.session!.monitor).not.to.equal(first)
    expect(await valueAfter(60_000)).to.equal('second')
  })

  it('a change moves to another monitor before its deadline if the monitor hangs but acks keepalives', async () => {
    world.cluster.monitor(first).faults.set({ delay: 300_000 })
    await run(set('first'))
    expect(client.session!.monitor).not.to.equal(first)
  })

  it('the client leaves a hung monitor when a read times out and the ping has no reply either', async () => {
    world.cluster.monitor(first).faults.set({ delay: 300_000 })
    const error = await run(rejection(client.command({ prefix: 'fsid' }, { timeout: 3000 }), MonTimeoutError))
    expect(error.reason).to.equal('stalled')
    await run(client.command({ prefix: 'fsid' }, { timeout: 3000 }))
    expect(client.session!.monitor).not.to.equal(first)
  })

  it('the client leaves a stopped monitor within 3 s for a read, also after a change was aborted', async () => {
    const abort = new AbortController()
    const aborted = set('first', { signal: abort.signal }).catch(() => undefined)
    abort.abort()
    await run(aborted)
    await world.clock.advance(100)
    block('stall', 60_000)
    const started = world.clock.now()
    await run(client.command('auth get client.admin'))
    expect(world.clock.now() - started).to.be.lessThan(3000)
  })

  describe('to a manager', () => {
    let values: string[]
    const setInMgr = (val: string, options?: CommandOptions): Promise<unknown> =>
      client.mgrCommand({ prefix: 'remember', val }, options)
    /** Stalls the existing connections to the manager, but no later ones. */
    const stall = (millis: number): void => {
      const { host, port } = world.network.connections.at(-1)!.server
      const heal = world.network.fault('stall', { from: '10.1.0.1', to: { host, port } })
      from = '10.1.0.2'
      void world.clock.sleep(millis).then(heal)
    }
    let from: string

    beforeEach(async () => {
      ;[values, from] = [[], '10.1.0.1']
      world.cluster.commands.register({
        signature: 'remember name=val,type=CephString',
        perm: 'rw',
        flags: CommandFlag.Mgr,
        handler: ({ args }) => ({ output: String(values.push(args.string('val'))) })
      })
      await run(client.destroy())
      client = await run(world.connect({ dial: (addr, options) => world.network.dialFrom(from)(addr, options) }))
      await run(setInMgr('zero'))
    })

    it('a manager command waits out a stall that is longer than the keepalive timeout', async () => {
      stall(50_000)
      await run(setInMgr('first').then(() => setInMgr('second')))
      await world.clock.advance(60_000)
      expect(values).to.deep.equal(['zero', 'first', 'second'])
    })

    it('manager commands move to a new connection when theirs has been silent for two minutes', async () => {
      stall(200_000)
      await run(rejection(setInMgr('first'), MonTimeoutError))
      await run(setInMgr('second', { timeout: 100_000 }))
      expect(values).to.deep.equal(['zero', 'second'])
      await world.clock.advance(200_000)
    })

    it('a manager command that has timed out keeps the idle connection until the manager has read it', async () => {
      stall(25_000)
      await run(rejection(setInMgr('first', { timeout: 1000 }), MonTimeoutError))
      await world.clock.advance(15_000)
      await run(setInMgr('second'))
      await world.clock.advance(30_000)
      expect([values, world.network.connections.length]).to.deep.equal([['zero', 'first', 'second'], 1])
    })
  })
})
