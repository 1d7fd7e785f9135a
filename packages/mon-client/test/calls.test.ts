import { MonClient, MonClientClosedError, MonTimeoutError, custom } from '@cephwire/mon-client'
import { expect } from 'chai'
import { rejection } from './support/canary.js'
import { NOTHING, SmallWorld } from './support/small-world.js'

type Call = (client: MonClient) => Promise<unknown>

/** A call of each public method that sends a request, and whether that method modifies the cluster. */
const calls: Readonly<Record<string, readonly [call: Call, changes: boolean]>> = {
  command: [client => client.command('config-key set key value'), true],
  getVersion: [client => client.getVersion('osdmap'), false],
  statfs: [client => client.statfs(), false],
  getPoolStats: [client => client.getPoolStats(['data']), false],
  getOsdMaps: [client => client.getOsdMaps(2, 3), false],
  log: [client => client.log('text'), true],
  blocklistAdd: [client => client.blocklistAdd('10.0.0.1:0/1234'), true],
  waitForMap: [client => client.waitForMap('osdmap', 1), false],
  ping: [client => client.ping('a'), false],
  tell: [client => client.tell('mon.a', 'version'), false],
  listTellTargets: [client => client.listTellTargets('osd.*'), false],
  connectTo: [async client => (await client.connectTo('mon.a')).destroy(), false],
  mgrCommand: [client => client.mgrCommand({ prefix: 'config-key set', key: 'key', val: 'value' }), true],
  getConfig: [client => client.getConfig(), false],
  keepalive: [client => client.keepalive(), false],
  'pools.create': [client => client.pools.create('new'), true],
  'pools.remove': [client => client.pools.remove('doomed'), true],
  'pools.createSnapshot': [client => client.pools.createSnapshot('data', 'friday'), true],
  'pools.removeSnapshot': [client => client.pools.removeSnapshot('data', 'monday'), true],
  'pools.listSnapshots': [client => client.pools.listSnapshots('data'), false],
  'pools.createSelfManagedSnapshot': [client => client.pools.createSelfManagedSnapshot('images'), true],
  'pools.removeSelfManagedSnapshot': [client => client.pools.removeSelfManagedSnapshot('images', 2n), true]
}

/** Public methods that do not wait for a reply. */
const others = ['constructor', 'watchState', 'onMessage', 'registerService', 'close', 'destroy', 'open']
/** Methods that need a daemon which the test cluster lacks. Their own tests cover close() and destroy(). */
const testedElsewhere = ['connectToMds']
/** Internal methods for which `close()` does not wait. */
const inBackground = ['getVersionInBackground']

describe('Closing a client', () => {
  let world: SmallWorld
  let client: MonClient
  const run = <T>(promise: Promise<T>): Promise<T> => world.clock.run(promise)
  const hang = (options = {}): Promise<unknown> => client.command(custom({ prefix: 'hang' }), options)

  beforeEach(async () => {
    world = await SmallWorld.start(1, { managers: 1 })
    world.cluster.commands.register({ signature: 'hang', handler: () => new Promise(() => undefined) })
    const admin = await run(world.connect())
    await run(admin.command('config set mon mon_allow_pool_delete true'))
    for (const pool of ['data', 'doomed', 'images']) await run(admin.pools.create(pool))
    await run(admin.pools.createSnapshot('data', 'monday'))
    await run(admin.pools.createSelfManagedSnapshot('images'))
    await run(admin.close())
    client = await run(world.connect())
  })
  afterEach(async () => {
    await run(client.destroy())
    await world.end()
  })

  it('the close() and destroy() tests cover every public method that sends a request', () => {
    const methods = Object.entries(Object.getOwnPropertyDescriptors(MonClient.prototype))
      .filter(([name, { value }]) => typeof value === 'function' && !others.includes(name))
      .map(([name]) => name)
    const ofPools = Object.keys(client.pools).map(name => `pools.${name}`)
    expect([...Object.keys(calls), ...testedElsewhere, ...inBackground]).to.have.members([...methods, ...ofPools])
  })

  for (const [name, [call, changes]] of Object.entries(calls)) {
    it(`close() lets a pending ${name}() call succeed, and rejects a new call`, async () => {
      const inFlight = call(client)
      const closed = client.close()
      const refused = rejection(call(client), MonClientClosedError)
      await run(Promise.all([inFlight, closed]))
      expect(await refused).to.include({ mayHaveExecuted: false })
      expect(client.state).to.equal('closed')
      expect((await world.left()).connections).to.equal(0)
    })

    it(`destroy() rejects a pending ${name}() call with mayHaveExecuted: ${changes}`, async () => {
      const errors: MonClientClosedError[] = []
      for (let delay = 0; errors.length === delay; delay++) {
        const attempt = await run(world.connect())
        const outcome = call(attempt).catch((error: unknown) => error)
        await world.clock.advance(delay)
        await run(attempt.destroy())
        const error = await outcome
        if (error instanceof MonClientClosedError) errors.push(error)
        if (errors.at(-1)?.mayHaveExecuted === true) break
      }
      expect(errors.at(-1)).to.include({ mayHaveExecuted: changes })
      for (const { message } of errors.slice(1)) expect(message).not.to.include('connect again')
    })
  }

  for (const [name, [call]] of Object.entries(calls).filter(([, [, changes]]) => changes)) {
    it(`destroy() rejects ${name}() with mayHaveExecuted: false if there was no session to send it on`, async () => {
      world.network.fault('refuse')
      world.network.reset()
      await world.clock.advance(100)
      const error = rejection(call(client), MonClientClosedError)
      await world.clock.advance(5000)
      await run(client.destroy())
      expect(await error).to.include({ mayHaveExecuted: false })
    })
  }

  it('close() still resends a command in flight after a lost session', async () => {
    const inFlight = client.command({ prefix: 'config-key set', key: 'key', val: 'value' })
    const closed = client.close()
    world.network.reset()
    await run(Promise.all([inFlight, closed]))
  })

  it("close() waits for a call only until that call's own timeout", async () => {
    const error = rejection(hang({ timeout: 5000 }), MonTimeoutError)
    const began = world.clock.now()
    await run(client.close())
    expect(world.clock.now() - began).to.be.within(5000, 5200)
    await error
  })

  it('close({ timeout }) aborts the calls in flight when the timeout expires', async () => {
    const error = rejection(hang(), MonClientClosedError)
    const began = world.clock.now()
    await run(client.close({ timeout: 1000 }))
    expect(world.clock.now() - began).to.be.within(1000, 1200)
    expect(await error).to.include({ mayHaveExecuted: true })
    expect(await world.left()).to.deep.equal(NOTHING)
  })

  for (const when of ['before', 'during'] as const) {
    it(`close() destroys the client and rejects with the abort reason if its signal is aborted ${when} the wait for pending calls`, async () => {
      const error = rejection(hang(), MonClientClosedError)
      const controller = new AbortController()
      const reason = new Error('no time left')
      if (when === 'before') controller.abort(reason)
      const closed = rejection(client.close({ signal: controller.signal }))
      await world.clock.advance(100)
      controller.abort(reason)
      expect(await run(closed)).to.equal(reason)
      expect(client.state).to.equal('closed')
      await error
    })
  }

  it('destroy() interrupts a pending close()', async () => {
    const error = rejection(hang({ timeout: 0 }), MonClientClosedError)
    const closed = client.close()
    await world.clock.advance(10_000)
    expect(client.state).to.equal('have_session')
    await run(Promise.all([client.destroy(), closed, error]))
  })

  it('close() rejects an invalid timeout and leaves the client open', async () => {
    await rejection(client.close({ timeout: -1 }))
    await run(client.command('fsid'))
  })
})
