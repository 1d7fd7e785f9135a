import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import { untilHung, Watchdog } from '../../src/session/watchdog.js'
import type { FakeClock } from '@cephwire/messenger/testing'

describe('Watchdog', () => {
  let clock: FakeClock
  let hasPendingRequests: boolean
  /** Timestamped log of keepalive probes and of started and cancelled failovers. */
  let events: string[]
  let watchdog: Watchdog
  /** Simulated time for which the process was suspended, in milliseconds. */
  let stopped: number
  let connection: { lastActivity: number; keepalive2: () => Promise<number> }
  let ack: () => void

  beforeEach(() => {
    clock = createFakeClock()
    hasPendingRequests = true
    stopped = 0
    events = []
    const log = (event: string): void => void events.push(`${event} at ${clock.now()}`)
    watchdog = new Watchdog({
      clock: { sleep: (millis, options) => clock.sleep(millis, options), now: () => clock.now() + stopped },
      hasPendingRequests: () => hasPendingRequests,
      failOver: signal =>
        new Promise(resolve => {
          log('failover')
          signal.addEventListener('abort', () => {
            log('cancel')
            resolve()
          })
        })
    })
    connection = {
      lastActivity: clock.now(),
      keepalive2: () => {
        log('probe')
        return new Promise(resolve => {
          ack = () => {
            connection.lastActivity = clock.now()
            resolve(1)
          }
        })
      }
    }
  })

  afterEach(() => {
    watchdog.sessionEnded()
    expect(clock.sleepers).to.equal(0)
  })

  it('Watchdog sends a keepalive after 750 ms of inactivity with a request pending, and starts a failover after 1.5 s', async () => {
    await clock.advance(60_000)
    const began = clock.now()
    watchdog.sent(connection)
    await clock.advance(3000)
    expect(events).to.deep.equal([`probe at ${began + 750}`, `failover at ${began + 1500}`])
  })

  it('Watchdog cancels the failover when the monitor acks the keepalive late', async () => {
    watchdog.sent(connection)
    await clock.advance(2000)
    ack()
    await clock.advance(0)
    expect(events.at(-1)).to.equal(`cancel at ${clock.now()}`)
  })

  it('Watchdog postpones its keepalive on any incoming traffic, and starts no failover when the keepalive is acked', async () => {
    watchdog.sent(connection)
    await clock.advance(700)
    connection.lastActivity = clock.now()
    await clock.advance(700)
    expect(events).to.deep.equal([])
    await clock.advance(100)
    ack()
    await clock.advance(700)
    expect(events).to.have.lengthOf(1)
  })

  it('Watchdog doubles the interval between keepalives, up to 6 s, while the monitor keeps acking them', async () => {
    watchdog.sent(connection)
    for (let i = 0, acked = 0; i < 400; i++) {
      await clock.advance(100)
      if (events.length === acked) continue
      acked = events.length
      ack()
    }
    const probedAt = events.map(event => Number(event.replace('probe at ', '')))
    const pauses = probedAt.map((time, i) => time - (probedAt[i - 1] ?? 0))
    expect(pauses.slice(0, 6)).to.deep.equal([750, 2250, 3750, 6750, 6750, 6750])
  })

  it('Watchdog does not probe the monitor while no request is pending', async () => {
    watchdog.sent(connection)
    hasPendingRequests = false
    await clock.advance(60_000)
    expect(events).to.deep.equal([])
    expect(clock.sleepers).to.equal(0)
  })

  it('Watchdog starts no failover when the timer fired late because the process was suspended', async () => {
    watchdog.sent(connection)
    await clock.advance(800)
    stopped = 10_000
    await clock.advance(1000)
    expect(events).to.deep.equal(['probe at 750'])
    ack()
    await clock.advance(1000)
    expect(events).to.deep.equal(['probe at 750'])
  })

  it('Watchdog starts a failover although every timer fires late because the process is busy', async () => {
    watchdog.sent(connection)
    for (let turn = 0; turn < 5; turn++) {
      stopped += 1000
      await clock.advance(750)
    }
    expect(events.join()).to.match(/^probe at \d+,fail/)
  })

  it('Watchdog extends its deadline by the transmission time of a large message, but not of a small message', async () => {
    watchdog.sent(connection, 160_000)
    for (let i = 0; i < 50; i++) {
      await clock.advance(200)
      watchdog.sent(connection, 100)
    }
    expect(events.splice(0)).to.deep.equal(['probe at 0'])
    await clock.advance(2300)
    expect(events).to.deep.equal(['probe at 10750', 'failover at 11500'])
  })

  it('Watchdog cancels the deadline extension for a large message once a keepalive sent after that message is acked', async () => {
    watchdog.sent(connection, 160_000)
    await clock.advance(100)
    ack()
    await clock.advance(2300)
    expect(events).to.deep.equal(['probe at 0', 'probe at 850', 'failover at 1600'])
  })
})

describe('untilHung()', () => {
  let clock: FakeClock
  let lastMessage: number
  let probedAt: number[]
  let hungAt: number | undefined
  let over: AbortController

  beforeEach(async () => {
    clock = createFakeClock()
    ;[lastMessage, probedAt, hungAt, over] = [0, [], undefined, new AbortController()]
    const probe = (): void => void probedAt.push(clock.now())
    untilHung(clock, () => lastMessage, probe, over.signal).then(
      () => (hungAt = clock.now()),
      () => undefined
    )
    await clock.advance(0)
  })

  afterEach(async () => {
    over.abort()
    await clock.advance(0)
    expect(clock.sleepers).to.equal(0)
  })

  it('untilHung() sends a test request after 20 s without messages, and resolves if no reply arrives within 15 s', async () => {
    await clock.advance(34_999)
    expect({ probedAt, hungAt }).to.deep.equal({ probedAt: [20_000], hungAt: undefined })
    await clock.advance(1)
    expect(hungAt).to.equal(35_000)
  })

  it('untilHung() sends no test request while messages arrive, and stays pending when a test request gets a reply', async () => {
    for (lastMessage = 0; lastMessage < 60_000; lastMessage += 15_000) await clock.advance(15_000)
    expect(probedAt).to.deep.equal([])
    await clock.advance(20_000)
    lastMessage = clock.now()
    await clock.advance(20_000)
    expect({ probedAt, hungAt }).to.deep.equal({ probedAt: [80_000, 100_000], hungAt: undefined })
  })
})
