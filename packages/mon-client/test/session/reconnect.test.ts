import { MonHuntError } from '@cephwire/mon-client'
import { expect } from 'chai'
import { rejection } from '../support/canary.js'
import { SmallWorld } from '../support/small-world.js'
import type { Dial } from '@cephwire/messenger'

describe('A client whose mon_host has only msgr1 addresses', () => {
  let world: SmallWorld
  let monHost: string
  let msgr2IsBlocked: boolean
  let dial: Dial

  beforeEach(async () => {
    world = await SmallWorld.start(3)
    monHost = world.cluster.monHost.match(/v1:[\d.:]+/g)!.join()
    msgr2IsBlocked = false
    dial = (addr, options) =>
      msgr2IsBlocked && addr.type === 'msgr2'
        ? Promise.reject(new Error('ECONNREFUSED'))
        : world.network.dial(addr, options)
  })
  afterEach(() => world.end())

  it('is on msgr2 when connect() resolves, and has closed its msgr1 connection', async () => {
    const client = await world.clock.run(world.connect({ monHost }))
    expect(client.session).to.include({ protocol: 'msgr2.1' })
    expect((await world.left()).connections).to.equal(1)
    await world.clock.run(client.close())
  })

  it('does not connect if the msgr2 port is blocked, and says how to choose msgr1', async () => {
    msgr2IsBlocked = true
    const { message } = await world.clock.run(rejection(world.connect({ monHost, dial }), MonHuntError))
    expect(message).to.include('answer on msgr1 but not on msgr2').and.include('legacy')
  })

  it('does not fall back to msgr1 if the msgr2 port is blocked later', async () => {
    const client = await world.clock.run(world.connect({ monHost, dial }))
    msgr2IsBlocked = true
    world.network.reset()
    await world.clock.advance(60_000)
    expect(client.state).to.equal('hunting')
    await world.clock.run(client.close())
  })
})

describe('A client without cephx', () => {
  const config = { no_config_file: 'true', auth_client_required: 'none' }

  it('takes a new global_id if the monitor refuses the old one', async () => {
    const world = await SmallWorld.start(1, { auth: 'none' })
    const client = await world.clock.run(world.connect({ config }))
    const { globalId } = client
    world.cluster.monitor('a').faults.set({ refuseReclaim: true })
    world.network.reset()
    await world.clock.run(client.command('fsid'))
    expect(client.globalId).not.to.equal(globalId)
    await world.clock.run(client.close())
    await world.end()
  })

  for (const msMode of ['crc', 'legacy'] as const) {
    it(`keeps its global_id and address from session to session in mode ${msMode}`, async () => {
      const world = await SmallWorld.start(3, { auth: 'none' })
      const client = await world.clock.run(world.connect({ msMode, config }))
      const { globalId, addr } = client
      for (let i = 0; i < 3; i++) {
        world.network.reset()
        await world.clock.run(client.command('fsid'))
        expect([client.globalId, client.addr]).to.deep.equal([globalId, addr])
      }
      await world.clock.run(client.close())
      await world.end()
    })
  }
})
