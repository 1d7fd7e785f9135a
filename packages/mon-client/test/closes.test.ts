import { measured } from '@cephwire/tools/measured'
import { expect } from 'chai'
import { NOTHING, SmallWorld } from './support/small-world.js'
import type { MonClient } from '@cephwire/mon-client'

/** 1 closes clients after every turn that promises take; otherwise a sample has to do. */
const EVERY_TURN = process.env['CEPHWIRE_EVERY_TURN'] === '1'
/** After an event of the network, fewer promises than this go on one after the other. */
const TURNS = 40
/** Milliseconds that close() may take. */
const PATIENCE = 500

async function isClosed(client: MonClient): Promise<void> {
  for await (const { state } of client.watchState()) if (state === 'closed') return
}

/** What a client goes through, from its first step on. */
type Life = (client: MonClient, world: SmallWorld) => Promise<unknown>

const hundred = (client: MonClient): Promise<unknown> =>
  Promise.all(Array.from({ length: 100 }, () => client.command('fsid')))

const lives: Readonly<Record<string, Life>> = {
  idle: (_, { clock }) => clock.sleep(12_000),
  'with a hundred commands': hundred,
  'with watchers': async ({ watch }, { clock }) => {
    for (const updates of [watch.osdmap(), watch.kv('x'), watch.log()]) void updates.next().catch(() => undefined)
    await clock.sleep(50)
  },
  'on the hunt': async (client, { network, clock }) => {
    const heal = network.fault('refuse')
    network.reset()
    void hundred(client).catch(() => undefined)
    await clock.sleep(4000)
    heal()
    await clock.sleep(4000)
  },
  'in a black hole': async (client, { network, clock }) => {
    network.fault('to-client')
    void hundred(client).catch(() => undefined)
    await clock.sleep(5000)
  }
}

describe('A client that is ended', function () {
  this.timeout(1_800_000).slow(60_000)
  let world: SmallWorld

  before(async () => {
    world = await SmallWorld.start(2)
  })
  after(() => world.end())

  /** Lives, and is ended some turns after an event. @returns whether there were as many events */
  async function endAt(life: Life, event: number, turns: number): Promise<boolean> {
    const { clock, network } = world
    const controller = new AbortController()
    const reason = new Error('not wanted any more')
    let events = 0
    let ended = NaN
    const end = async (): Promise<void> => {
      for (let i = 0; i < turns; i++) await Promise.resolve()
      ended = clock.now()
      controller.abort(reason)
    }
    world.events.listener = () => {
      if (++events === event) void end()
    }
    const living = (async () => {
      const client = await world.connect({ signal: controller.signal })
      await Promise.race([life(client, world).catch(() => undefined), isClosed(client)])
      await client.close()
    })()
    const outcome = await clock.run(
      living.then(
        () => undefined,
        (error: unknown) => error
      )
    )
    const took = clock.now() - ended
    world.events.listener = () => undefined
    network.heal()
    if (Number.isNaN(ended)) return false
    const where = `event ${event}, turn ${turns}`
    expect(outcome, where).to.be.oneOf([undefined, reason])
    expect(took, where).to.be.at.most(PATIENCE)
    // What the life itself still waits for.
    await clock.advance(12_000)
    expect(await world.left(), where).to.deep.equal(NOTHING)
    return true
  }

  for (const [name, life] of Object.entries(lives)) {
    it(`leaves nothing and is closed within half a second, wherever it stands: ${name}`, async () => {
      let ends = 0
      // A session that begins and ends has most of the places.
      const step = EVERY_TURN ? 1 : name === 'idle' ? 4 : TURNS
      for (let event = 1, more = true; more; event++) {
        for (let turns = (7 * event) % step; more && turns < TURNS; turns += step) {
          more = await endAt(life, event, turns)
          if (more) ends++
        }
      }
      expect(ends).to.be.greaterThan(10)
      measured(`${name}: ended at ${ends} places`)
    })
  }
})
