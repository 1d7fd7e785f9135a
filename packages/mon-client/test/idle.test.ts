import { expect } from 'chai'
import { SmallWorld } from './support/small-world.js'
import type { MonClient } from '@cephwire/mon-client'

const HOUR = 3_600_000

/** How often something happens on the network in an hour in which nobody wants anything. */
async function eventsOfAnHour(begin: (client: MonClient) => unknown): Promise<number> {
  const world = await SmallWorld.start(1)
  const client = await world.clock.run(world.connect())
  begin(client)
  await world.clock.advance(15_000)
  let events = 0
  world.events.listener = () => events++
  await world.clock.advance(HOUR)
  await world.clock.run(client.close())
  await world.end()
  return events
}

describe('An idle client', () => {
  it('does the same with a hundred watchers of maps as without any: it asks whether its monitor lives, and does anything', async () => {
    const without = await eventsOfAnHour(() => undefined)
    const subscribed = await eventsOfAnHour(({ watch }) => {
      const names = ['osdmap', 'mgrmap', 'fsmap', 'monmap', 'config'] as const
      return Array.from({ length: 100 }, (_, i) => watch[names[i % names.length]!]())
    })
    expect(subscribed).to.equal(without)
    // A question and an answer every ten seconds, and every twenty; and tickets, which last an hour.
    expect(without).to.be.closeTo((2 * HOUR) / 10_000 + (2 * HOUR) / 20_000, 6)
  })

  it('sends only keepalives on the session of a watcher of the log', async () => {
    const without = await eventsOfAnHour(() => undefined)
    const watching = await eventsOfAnHour(({ watch }) => watch.log())
    expect(watching - without).to.be.closeTo((2 * HOUR) / 10_000, 2)
  })
})
