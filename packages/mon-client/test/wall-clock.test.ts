import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { expect } from 'chai'
import { SmallWorld } from './support/small-world.js'
import type { MonClientStatus } from '@cephwire/mon-client'

const HOUR = 3_600_000
const CENTURY = 100 * 365.25 * 24 * HOUR
/** By how many milliseconds the time of day is set. */
const steps = {
  'a millisecond back': -1,
  '25 hours back': -25 * HOUR,
  'a century back': -CENTURY,
  '25 hours ahead': 25 * HOUR,
  'a century ahead': CENTURY
} as const

const SECONDS = 60
/** Both tickets are renewed several times in a run. */
const TTL = { authTicketTtl: 12_000, serviceTicketTtl: 8000 }

/** What a client does in a minute, and when. */
interface Life {
  readonly states: readonly MonClientStatus['state'][]
  /** Virtual milliseconds of everything that goes over the network. */
  readonly events: readonly number[]
  readonly renewals: number
  readonly lines: readonly string[]
}

/** @param step by how many milliseconds the time of day is set in the middle; at the end it is right again */
async function live(step: number): Promise<Life> {
  const world = await SmallWorld.start(3, TTL)
  const { clock, cluster } = world
  const states: MonClientStatus['state'][] = []
  const events: number[] = []
  let renewals = 0
  world.events.listener = () => void events.push(clock.now())
  const renewed = (): void => {
    renewals++
  }
  subscribe('ceph:mon:tickets', renewed)
  const { now } = Date
  const live = async (): Promise<void> => {
    const client = await world.connect({ keepalive: { interval: 1000, timeout: 3000 } })
    const status = (async () => {
      for await (const { state } of client.watchState()) states.push(state)
    })()
    for (let second = 0; second < SECONDS; second++) {
      const offset = second >= SECONDS / 3 && second < (2 * SECONDS) / 3 ? step : 0
      Date.now = () => now() + offset
      expect((await client.command('fsid', { timeout: 100 })).text().trim()).to.equal(cluster.fsid)
      if (second % 10 === 5) await client.log(`line ${second}`, { timeout: 1000 })
      await clock.sleep(1000)
    }
    await client.close()
    await status
  }
  try {
    await clock.run(live())
    const lines = cluster.state.log.entries.map(({ entry }) => entry.msg).filter(line => line.startsWith('line '))
    return { states, events, renewals, lines }
  } finally {
    Date.now = now
    unsubscribe('ceph:mon:tickets', renewed)
    world.events.listener = () => undefined
    await world.end()
  }
}

describe('A client whose time of day is set', () => {
  let undisturbed: Life

  before(async () => {
    undisturbed = await live(0)
    expect(undisturbed.states).to.deep.equal(['have_session', 'closed'])
    expect(undisturbed.renewals).to.be.within(5, SECONDS)
    expect(undisturbed.lines).to.deep.equal([5, 15, 25, 35, 45, 55].map(second => `line ${second}`))
  })

  for (const [how, step] of Object.entries(steps)) {
    it(`does the same at the same times: ${how}`, async () => {
      expect(await live(step)).to.deep.equal(undisturbed)
    })
  }
})
