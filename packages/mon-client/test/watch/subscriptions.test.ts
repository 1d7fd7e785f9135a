import { CodecError } from '@cephwire/codec'
import { encodeMessage, monSubscribeAck } from '@cephwire/messages'
import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import { LatestBuffer } from '../../src/watch/buffers.js'
import { FSID, received } from '../support/monmaps.js'
import { SubscribedSession } from '../support/subscribed.js'
import { rejection } from '../support/canary.js'
import type { Message } from '@cephwire/messenger'
import type { FakeClock } from '@cephwire/messenger/testing'
import type { Subscriptions } from '../../src/watch/subscriptions.js'
import type { Feed, Update, WatchBuffer, Watcher, WatchOptions } from '../../src/watch/watcher.js'

const END = { value: undefined, done: true }
const TYPE = 50

/** A message of a map: its version. */
const map = (version: number, type = TYPE): Message => received({ type, front: Uint8Array.of(version) })
const feedOf = (init: Partial<Feed<number>> = {}): Feed<number> => ({
  type: TYPE,
  whole: true,
  read: ({ front }) => ({ version: BigInt(front[0]!), value: front[0]! }),
  ...init
})

/** Keeps everything; broken by a gap unless a multiple of ten, a full map, comes. */
class GapBuffer implements WatchBuffer<number, number> {
  readonly #waiting: number[] = []
  #have: number | undefined

  put({ value }: Update<number>): boolean {
    const whole = value % 10 === 0
    if (!whole && value !== (this.#have ?? NaN) + 1) {
      this.#have = undefined
      return false
    }
    this.#have = value
    this.#waiting.push(value)
    return true
  }

  get waiting(): boolean {
    return this.#waiting.length > 0
  }

  take(): number | undefined {
    return this.#waiting.shift()
  }
}

describe('Subscriptions', () => {
  let clock: FakeClock
  let session: SubscribedSession
  let subscriptions: Subscriptions

  beforeEach(() => {
    clock = createFakeClock()
    session = new SubscribedSession(clock)
    subscriptions = session.subscriptions
  })
  afterEach(() => {
    subscriptions.sessionEnded()
    expect(clock.sleepers).to.equal(0)
  })
  const newest = (name: string, options?: WatchOptions, feed = feedOf()): Watcher<number, number> =>
    session.passBarriers(subscriptions.open(name, feed, new LatestBuffer<number, number>(value => value), options))
  const every = (name: string, options?: WatchOptions): Watcher<number, number> =>
    session.passBarriers(subscriptions.open(name, feedOf({ whole: false }), new GapBuffer(), options))
  const handle = (...versions: readonly number[]): void => {
    for (const version of versions) expect(subscriptions.handle(map(version))).to.equal(true)
  }
  const value = async (watcher: Watcher<unknown, number>): Promise<number | undefined> => {
    const next = await watcher.next()
    return next.done === true ? undefined : next.value
  }

  it('subscribes when somebody watches, from the newest on unless told otherwise', () => {
    newest('fsmap')
    newest('osdmap', { start: 7 })
    newest('servicemap', { start: 8n, onetime: true })
    expect(session.sent).to.deep.equal(['fsmap 0', 'osdmap 7', 'servicemap 8 once'])
    expect(subscriptions.names).to.deep.equal(['fsmap', 'osdmap', 'servicemap'])
  })

  it('subscribes once for two who want the same', () => {
    newest('fsmap')
    newest('fsmap')
    expect(session.sent).to.deep.equal(['fsmap 0'])
  })

  it('feeds all who watch, and nobody with what nobody watches', async () => {
    const [one, two] = [newest('fsmap'), newest('fsmap')]
    handle(5)
    expect([await value(one), await value(two)]).to.deep.equal([5, 5])
    expect(subscriptions.handle(map(5, 51))).to.equal(false)
    expect(subscriptions.have('fsmap')).to.equal(5n)
    expect(subscriptions.have('osdmap')).to.equal(undefined)
  })

  it('goes on behind the newest with the next session', () => {
    newest('fsmap')
    newest('osdmap', { start: 9, onetime: true })
    handle(5)
    session.sent = []
    subscriptions.sessionEnded()
    subscriptions.sessionOpened()
    expect(session.sent).to.deep.equal(['fsmap 6', 'osdmap 9 once'])
  })

  it('asks for what has no version from the beginning or behind it, as monitors count for themselves', () => {
    newest('config', {}, feedOf({ read: () => ({ version: undefined, value: 1 }) }))
    handle(0, 0)
    session.sent = []
    subscriptions.sessionEnded()
    subscriptions.sessionOpened()
    expect(session.sent).to.deep.equal(['config 1'])
    expect(subscriptions.have('config')).to.equal(undefined)
  })

  describe('with two watchers of different starts', () => {
    it('asks from the lower, and gives each what it wants', async () => {
      const late = every('fsmap', { start: 12 })
      const early = every('fsmap', { start: 10 })
      expect(session.sent).to.deep.equal(['fsmap 12', 'fsmap 10'])
      handle(10, 11)
      expect([await value(early), await value(early)]).to.deep.equal([10, 11])
      handle(20)
      expect([await value(early), await value(late)]).to.deep.equal([20, 20])
    })

    it('asks from the start of the one that is left', async () => {
      every('fsmap', { start: 12 })
      await every('fsmap', { start: 10 }).return()
      expect(session.sent).to.deep.equal(['fsmap 12', 'fsmap 10', 'fsmap 12'])
    })

    it('does not go back for one that wants less than has come', async () => {
      const late = newest('fsmap')
      handle(30)
      const early = newest('fsmap', { start: 20 })
      expect(await value(early)).to.equal(30)
      expect(await value(late)).to.equal(30)
      expect(session.sent).to.deep.equal(['fsmap 0'])
    })

    it('keeps waiting the one that wants more than has come', async () => {
      newest('fsmap')
      handle(30)
      const next = newest('fsmap', { start: 32 }).next()
      handle(31, 32)
      expect(await next).to.deep.equal({ value: 32, done: false })
      expect(session.sent).to.deep.equal(['fsmap 0'])
    })
  })

  it('gives the last to one who comes later, where it says everything, without a question', async () => {
    newest('fsmap')
    handle(5)
    const later = newest('fsmap')
    expect(await value(later)).to.equal(5)
    expect(session.sent).to.deep.equal(['fsmap 0'])
  })

  it('asks again for one who comes later, where the last does not say everything', async () => {
    const first = every('fsmap')
    handle(10, 11)
    const later = every('fsmap')
    expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 0'])
    handle(20)
    expect([await value(first), await value(first), await value(first)]).to.deep.equal([10, 11, 20])
    expect(await value(later)).to.equal(20)
  })

  it('asks as the feed says for what is to come again', () => {
    const feed = feedOf({ whole: false, restart: (start, have) => (start > 0n && start === have ? start - 1n : start) })
    newest('fsmap', {}, feed)
    handle(7)
    newest('fsmap', { start: 7 }, feed)
    expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 6'])
  })

  describe('when something is missing', () => {
    it('asks once for everything, and goes on', async () => {
      const watcher = every('fsmap')
      handle(10, 11, 15)
      expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 0'])
      handle(20, 21)
      expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 0'])
      const seen = await Promise.all([10, 11, 20, 21].map(() => value(watcher)))
      expect(seen).to.deep.equal([10, 11, 20, 21])
      subscriptions.sessionEnded()
      subscriptions.sessionOpened()
      expect(session.sent.at(-1)).to.equal('fsmap 22')
    })

    it('does not repeat itself for ever with a monitor that sends nothing whole', () => {
      every('fsmap')
      handle(11, 12, 13)
      expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 0', 'fsmap 0', 'fsmap 0'])
      expect(subscriptions.names).to.deep.equal(['fsmap'])
    })

    it('lets the others go on', async () => {
      const careless = subscriptions.open(
        'fsmap',
        feedOf({ whole: false }),
        new LatestBuffer<number, number>(value => value)
      )
      every('fsmap')
      handle(10, 15)
      expect(await value(careless)).to.equal(15)
      handle(20)
      expect(await value(careless)).to.equal(20)
    })
  })

  describe('once', () => {
    it('forgets the subscription when it has been answered', async () => {
      const watcher = newest('fsmap', { onetime: true })
      handle(5)
      expect(subscriptions.names).to.deep.equal([])
      expect(await value(watcher)).to.equal(5)
      expect(await watcher.next()).to.deep.equal(END)
      subscriptions.sessionEnded()
      subscriptions.sessionOpened()
      expect(session.sent).to.deep.equal(['fsmap 0 once'])
      expect(subscriptions.handle(map(6))).to.equal(false)
    })

    it('is served by a subscription that others have, and does not end it', async () => {
      const always = newest('fsmap')
      const once = newest('fsmap', { onetime: true })
      handle(5)
      expect([await value(always), await value(once)]).to.deep.equal([5, 5])
      handle(6)
      expect(await value(always)).to.equal(6)
      expect(await once.next()).to.deep.equal(END)
      expect(session.sent).to.deep.equal(['fsmap 0'])
    })

    it('is served by what has come already', async () => {
      newest('fsmap')
      handle(5)
      const once = newest('fsmap', { onetime: true })
      expect([await once.next(), await once.next()]).to.deep.equal([{ value: 5, done: false }, END])
    })

    it('becomes a lasting subscription when somebody else wants that', () => {
      newest('fsmap', { onetime: true })
      newest('fsmap')
      expect(session.sent).to.deep.equal(['fsmap 0 once', 'fsmap 0'])
    })

    it('asks again for one of several that wants more than has come', async () => {
      const [now, later] = [newest('fsmap', { onetime: true }), newest('fsmap', { onetime: true, start: 9 })]
      handle(5)
      expect(await value(now)).to.equal(5)
      expect(session.sent).to.deep.equal(['fsmap 0 once', 'fsmap 9 once'])
      handle(9)
      expect(await value(later)).to.equal(9)
      expect(subscriptions.names).to.deep.equal([])
    })

    it('is asked for until it comes, whatever happens to the session', () => {
      newest('fsmap', { onetime: true })
      subscriptions.sessionEnded()
      subscriptions.sessionOpened()
      expect(session.sent).to.deep.equal(['fsmap 0 once', 'fsmap 0 once'])
    })
  })

  describe('when nobody watches any more', () => {
    it('ends the subscription with one that is answered once', async () => {
      const [one, two] = [newest('fsmap'), newest('fsmap')]
      handle(5)
      await one.return()
      expect(session.sent).to.deep.equal(['fsmap 0'])
      await two.return()
      expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 6 once'])
      expect(subscriptions.handle(map(6))).to.equal(false)
      subscriptions.sessionEnded()
      subscriptions.sessionOpened()
      expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 6 once'])
    })

    it('takes that back when somebody comes again', async () => {
      await newest('fsmap').return()
      const again = newest('fsmap')
      expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 0 once', 'fsmap 0'])
      handle(5)
      expect(await value(again)).to.equal(5)
    })

    it('says nothing of one that was to be answered once anyway', async () => {
      await newest('fsmap', { onetime: true }).return()
      expect(session.sent).to.deep.equal(['fsmap 0 once'])
      expect(subscriptions.names).to.deep.equal([])
    })
  })

  it('leaves a message alone that the feed says is of another subscription', () => {
    newest('osdmap', {}, feedOf({ read: () => undefined }))
    expect(subscriptions.handle(map(5))).to.equal(false)
  })

  it('takes what the client has read itself', async () => {
    const watcher = newest('fsmap')
    subscriptions.offer('fsmap', { version: 5n, value: 5 })
    subscriptions.offer('osdmap', { version: 5n, value: 5 })
    expect(await value(watcher)).to.equal(5)
    expect(subscriptions.have('fsmap')).to.equal(5n)
  })

  it('does not subscribe for who has given up before', async () => {
    const watcher = newest('fsmap', { signal: AbortSignal.abort(new Error('enough')) })
    expect((await rejection(watcher.next())).message).to.equal('enough')
    expect(session.sent).to.deep.equal([])
    expect(subscriptions.names).to.deep.equal([])
  })

  it('ends the subscription of who gives up', async () => {
    const controller = new AbortController()
    const next = newest('fsmap', { signal: controller.signal }).next()
    controller.abort(new Error('enough'))
    expect(await rejection(next)).to.equal(controller.signal.reason)
    expect(session.sent).to.deep.equal(['fsmap 0', 'fsmap 0 once'])
  })

  describe('with another session', () => {
    /** Its monitor has been asked for what comes next, and has said nothing. */
    const nextSession = (): void => {
      subscriptions.sessionEnded()
      session.sent = []
      subscriptions.sessionOpened()
    }

    it('asks again for the last version where nothing has come, and tells nobody of it again', async () => {
      const watcher = newest('fsmap')
      newest('osdmap', {}, feedOf({ type: 52 }))
      handle(7)
      expect(await value(watcher)).to.equal(7)
      nextSession()
      expect(subscriptions.repeatSilent()).to.equal(true)
      expect(session.sent).to.deep.equal(['fsmap 8', 'osdmap 0', 'fsmap 7'])
      handle(7)
      subscriptions.doubtSilent()
      handle(8)
      expect(await value(watcher)).to.equal(8)
      expect([session.sent.length, subscriptions.resets]).to.deep.equal([3, 0])
    })

    it('takes no older version of a monitor that lags', async () => {
      const watcher = newest('fsmap')
      handle(7)
      await value(watcher)
      nextSession()
      handle(5)
      handle(8)
      expect(subscriptions.repeatSilent()).to.equal(false)
      expect([await value(watcher), subscriptions.resets]).to.deep.equal([8, 0])
    })

    it('begins anew with an older version of what was silent to the end, and with everything else', async () => {
      const seen: boolean[] = []
      const buffer = new LatestBuffer<number, number>((value, reset) => (seen.push(reset), value))
      const watcher = subscriptions.open('fsmap', feedOf(), buffer)
      const other = every('osdmap')
      const late = newest('fsmap', { start: 30 })
      handle(20)
      expect([await value(watcher), await value(other)]).to.deep.equal([20, 20])
      nextSession()
      subscriptions.repeatSilent()
      subscriptions.doubtSilent()
      expect(session.sent).to.deep.equal(['fsmap 21', 'osdmap 21', 'fsmap 20', 'osdmap 20', 'fsmap 0', 'osdmap 0'])
      handle(10)
      expect([await value(watcher), await value(other)]).to.deep.equal([10, 10])
      handle(11, 30)
      expect([await value(watcher), await value(other), await value(late)]).to.deep.equal([30, 11, 30])
      expect([seen, subscriptions.resets]).to.deep.equal([[false, true, false], 1])
      expect(subscriptions.have('fsmap')).to.equal(30n)
    })

    it('asks for what other subscriptions have had, though they were not silent', async () => {
      const [one, two] = [newest('fsmap'), newest('osdmap', {}, feedOf({ type: 52 }))]
      handle(20)
      subscriptions.handle(map(20, 52))
      nextSession()
      subscriptions.handle(map(21, 52))
      subscriptions.repeatSilent()
      subscriptions.doubtSilent()
      session.sent = []
      handle(10)
      expect(session.sent).to.deep.equal(['osdmap 0'])
      subscriptions.handle(map(21, 52))
      expect([await value(one), await value(two)]).to.deep.equal([10, 21])
    })

    it('does not ask again for what has no version, and has come with this session', () => {
      newest('fsmap')
      newest('config', {}, feedOf({ type: 52, read: () => ({ version: undefined, value: 1 }) }))
      handle(20)
      subscriptions.handle(map(1, 52))
      nextSession()
      subscriptions.repeatSilent()
      subscriptions.doubtSilent()
      session.sent = []
      handle(10)
      expect([session.sent, subscriptions.resets]).to.deep.equal([[], 1])
    })

    it('detects a reset although a new watcher has received a lower version first', async () => {
      const watcher = every('osdmap')
      handle(20)
      await value(watcher)
      nextSession()
      every('osdmap')
      handle(10)
      expect(subscriptions.repeatSilent()).to.equal(true)
      subscriptions.doubtSilent()
      handle(10)
      expect([await value(watcher), subscriptions.resets]).to.deep.equal([10, 1])
    })

    it('believes no message that says itself that there are newer versions', () => {
      newest(
        'osdmap',
        {},
        feedOf({ read: ({ front }) => ({ version: BigInt(front[0]!), newest: 20n, value: front[0]! }) })
      )
      handle(20)
      nextSession()
      subscriptions.repeatSilent()
      subscriptions.doubtSilent()
      handle(4)
      expect([subscriptions.have('osdmap'), subscriptions.resets]).to.deep.equal([20n, 0])
    })

    it('knows no version any more of what nobody watches', async () => {
      const watcher = newest('fsmap')
      handle(7)
      await watcher.return()
      expect(subscriptions.have('fsmap')).to.equal(7n)
      nextSession()
      expect(subscriptions.have('fsmap')).to.equal(undefined)
    })
  })

  describe('when its last watcher has ended', () => {
    const ended = async (name: string, version?: number): Promise<readonly string[]> => {
      const watcher = newest(name)
      if (version !== undefined) handle(version)
      session.sent = []
      await watcher.return()
      return session.sent
    }

    it('asks for one more update, which is the last: monitors forget a subscription in no other way', async () => {
      for (const name of ['osdmap', 'servicemap', 'fsmap', 'fsmap.user']) {
        expect(await ended(name, 5)).to.deep.equal([`${name} 6 once`])
      }
    })

    it('asks for it at once where monitors do not survive to send it later', async () => {
      for (const name of ['monmap', 'mgrmap']) {
        expect(await ended(name, 5)).to.deep.equal([`${name} 0 once`])
      }
    })

    it('says nothing where that is in vain, nor of what was wanted once', async () => {
      expect(await ended('mgrdigest', 0)).to.deep.equal([])
      expect(await ended('config', 0)).to.deep.equal([])
      const watcher = newest('osdmap', { start: 9, onetime: true })
      session.sent = []
      await watcher.return()
      expect(session.sent).to.deep.equal([])
    })

    it('has nothing to end in the next session', async () => {
      const watcher = newest('osdmap', { start: 3 })
      subscriptions.sessionEnded()
      session.state = 'hunting'
      await watcher.return()
      session.state = 'have_session'
      session.sent = []
      subscriptions.sessionOpened()
      expect(session.sent).to.deep.equal([])
    })
  })

  it('asks once only for what monitors can send once, now or later', async () => {
    const asked = async (name: string, start: number): Promise<readonly string[]> => {
      session.sent = []
      const watcher = newest(name, { start, onetime: true })
      const { sent } = session
      session.sent = []
      await watcher.return()
      return sent
    }
    for (const name of ['osdmap', 'servicemap', 'fsmap', 'fsmap.user']) {
      expect(await asked(name, 7)).to.deep.equal([`${name} 7 once`])
    }
    for (const name of ['monmap', 'mgrmap']) {
      expect(await asked(name, 0)).to.deep.equal([`${name} 0 once`])
      expect(await asked(name, 7)).to.deep.equal([`${name} 7`])
    }
    for (const name of ['config', 'mgrdigest']) {
      expect(await asked(name, 0)).to.deep.equal([`${name} 0`])
      expect(await asked(name, 7)).to.deep.equal([`${name} 7`])
    }
  })

  describe('with a monitor that forgets subscriptions, and says when', () => {
    let renewed: number[]
    const ack = (interval: number): boolean =>
      subscriptions.acknowledged(received(encodeMessage(monSubscribeAck, { interval, fsid: FSID })))
    /** Subscribes to something else, which has no answer yet. */
    const subscribe = (start: number): void => {
      newest('osdmap', { start })
      renewed.length = 0
    }

    beforeEach(() => {
      renewed = []
      const send = session.send.bind(session)
      session.send = message => renewed.push(clock.now()) > 0 && send(message)
      subscribe(90)
    })

    it('renews after half of the time, from when it was asked first', async () => {
      await clock.advance(4000)
      expect(ack(301)).to.equal(true)
      await clock.advance(300_000)
      expect(renewed).to.deep.equal([150_000])
    })

    it('counts from the first question that was not answered', async () => {
      await clock.advance(4000)
      subscribe(80)
      ack(60)
      await clock.advance(100_000)
      expect(renewed).to.deep.equal([30_000])
    })

    it('renews once for each answer, and the newest answer counts', async () => {
      ack(60)
      await clock.advance(20_000)
      subscribe(80)
      ack(100)
      await clock.advance(1_000_000)
      expect(renewed).to.deep.equal([70_000])
    })

    it('ignores an answer to nothing, and passes it on', async () => {
      ack(60)
      expect(ack(10)).to.equal(false)
      subscriptions.sessionEnded()
      await clock.advance(100_000)
      expect(renewed).to.deep.equal([])
    })

    it('does not hurry, however soon the monitor forgets', async () => {
      for (const interval of [0, 1, 10, 20]) {
        ack(interval)
        await clock.advance(10_000)
      }
      expect(renewed).to.deep.equal([10_000, 20_000, 30_000, 40_000])
    })

    it('refuses an answer that is cut short', () => {
      const short = received({ type: monSubscribeAck.type, front: new Uint8Array(19) })
      expect(() => subscriptions.acknowledged(short)).to.throw(CodecError)
      expect(ack(60)).to.equal(true)
    })
  })

  it('ends all without an error, and begins nothing after that', async () => {
    const full = newest('fsmap')
    handle(10)
    const pending = [newest('fsmap', { start: 99 }), newest('osdmap', { onetime: true }), every('servicemap')].map(
      each => each.next()
    )
    subscriptions.end()
    expect(await Promise.all(pending)).to.deep.equal([END, END, END])
    expect([await full.next(), await full.next()]).to.deep.equal([{ value: 10, done: false }, END])
    session.sent = []
    expect(await newest('fsmap').next()).to.deep.equal(END)
    expect(session.sent).to.deep.equal([])
    expect(subscriptions.names).to.deep.equal([])
  })
})
