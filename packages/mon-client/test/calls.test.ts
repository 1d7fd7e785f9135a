import { MonClientClosedError, MonTimeoutError, custom } from '@cephwire/mon-client'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { prepareCluster, requests } from './support/requests.js'
import { NOTHING, SmallWorld } from './support/small-world.js'
import type { MonClient } from '@cephwire/mon-client'

describe('Closing a client', () => {
  let world: SmallWorld
  let client: MonClient
  const run = <T>(promise: Promise<T>): Promise<T> => world.clock.run(promise)
  const hang = (options = {}): Promise<unknown> => client.command(custom({ prefix: 'hang' }), options)

  beforeEach(async () => {
    world = await SmallWorld.start(1, { managers: 1 })
    world.cluster.commands.register({ signature: 'hang', handler: () => new Promise(() => undefined) })
    await run(world.connect().then(prepareCluster))
    client = await run(world.connect())
  })
  afterEach(async () => {
    await run(client.destroy())
    await world.end()
  })

  for (const { name, call, changes = false } of requests) {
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

  for (const { name, call } of requests.filter(({ changes }) => changes)) {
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

  it('close() lets a command line succeed that still waits for the command descriptions', async () => {
    const [{ code }] = await run(Promise.all([client.command('config-key set key value'), client.close()]))
    expect(code).to.equal(0)
  })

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
