import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { decodeFront, monCommand } from '@cephwire/messages'
import { ConnectionFaultError, FrameTooLargeError } from '@cephwire/messenger'
import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import { MonClientClosedError, MonOutcomeUnknownError } from '../../src/errors.js'
import { MAX_SESSIONS_ENDED } from '../../src/requests/poison.js'
import { Requests } from '../../src/requests/requests.js'
import { answerCommand } from '../seed/support/answers.js'
import { Peers } from '../seed/support/peers.js'
import { rejection } from '../support/canary.js'
import { received } from '../support/monmaps.js'
import { seeded } from '../support/targets.js'
import type { Command } from '@cephwire/commands'
import type { FakeClock } from '@cephwire/messenger/testing'
import type { Request } from '../../src/requests/request.js'

const REPLY = 51

/** Requests, and a monitor that answers them in their order until something ends the session. */
class Played {
  readonly clock: FakeClock = createFakeClock()
  readonly requests: Requests
  sessions = 0
  /** What came on the present session and has no answer yet. */
  #received: bigint[] = []
  /** Why the present session has ended. */
  #cause: Error | undefined

  constructor() {
    const send = ({ tid }: { readonly tid?: bigint }): boolean => this.#received.push(tid!) > 0
    const { clock } = this
    this.requests = new Requests(
      { send },
      { explain: () => undefined, inquire: () => undefined },
      { clock, limit: 20_000 }
    )
  }

  run(init: Partial<Request<string>> = {}): Promise<string> {
    return this.requests.run({
      what: 'command x',
      encode: tid => ({ type: 50, front: new Uint8Array(0), tid }),
      replyType: REPLY,
      decode: ({ tid }) => `answer ${tid}`,
      ...init
    })
  }

  /**
   * One session after the other until nobody waits.
   *
   * @param ends why the session ends with this request, if it does
   */
  async play(
    ends: (tid: bigint) => Error | undefined | Promise<Error | undefined>,
    smoothly: () => boolean = () => true
  ): Promise<void> {
    for (; this.requests.size > 0 && this.sessions < 1000; this.sessions++) {
      this.#received = []
      this.#cause = undefined
      this.requests.sessionOpened(smoothly())
      while (this.#cause === undefined && this.#received.length > 0) {
        const tid = this.#received.shift()!
        this.#cause = await ends(tid)
        if (this.#cause === undefined) {
          this.requests.answer(tid, received({ type: REPLY, tid, front: new Uint8Array(0) }))
        }
        // Callers go on when they are answered.
        await clockTurn()
      }
      if (this.#cause !== undefined) this.requests.sessionLost(this.#cause)
      await this.clock.advance(10)
    }
  }
}

const clockTurn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))
const reset = new ConnectionFaultError('The peer closed the connection')
const tooLarge = (tid: bigint): Error => Object.assign(new FrameTooLargeError('Data', 70_000_000, 67_108_864), { tid })

describe('A request over which sessions end', () => {
  let played: Played

  beforeEach(() => (played = new Played()))
  afterEach(() => {
    played.requests.rejectAll(new MonClientClosedError())
    expect(played.clock.sleepers).to.equal(0)
  })

  for (const [name, ends, most] of [
    ['that monitors drop', () => reset, MAX_SESSIONS_ENDED],
    ['whose answer is too large', tooLarge, 1]
  ] as const) {
    for (const guilty of [1n, 5n, 10n]) {
      it(`fails alone, and nine others are answered: one ${name}, the ${guilty}th`, async () => {
        const all = Array.from({ length: 10 }, (_, i) => played.run({ what: `command ${i + 1}` }))
        const outcomes = Promise.allSettled(all)
        await played.play(tid => (tid === guilty ? ends(tid) : undefined))
        const rejected = (await outcomes).flatMap((outcome, i) => (outcome.status === 'rejected' ? [i + 1] : []))
        expect(rejected).to.deep.equal([Number(guilty)])
        const error = await rejection(all[Number(guilty) - 1]!, MonOutcomeUnknownError)
        expect(error).to.include({ sessions: most, mayHaveExecuted: true, operation: `command ${guilty}` })
        expect(error.message).to.include(`ended right behind command ${guilty}`)
        expect(error.message).to.include(ends(guilty).message)
        expect(played.sessions).to.be.at.most(most + 4)
      })
    }
  }

  it('is none where a monitor without a quorum answers nobody and ends all sessions each second', async () => {
    const waiting = played.run()
    for (let i = 0; i < 60; i++) {
      played.requests.sessionOpened()
      await played.clock.advance(1000)
      played.requests.sessionLost(reset)
    }
    await played.play(() => undefined)
    expect(await waiting).to.equal('answer 1')
  })

  it('does not wait for what takes long before it sends the rest', async () => {
    const sent = new Set<bigint>()
    const never = Array.from({ length: 100 }, () => played.run().catch(() => undefined))
    for (let i = 0; i < 2; i++) {
      played.requests.sessionOpened()
      played.requests.sessionLost(reset)
    }
    subscribe('ceph:mon:request:sent', note)
    function note(message: unknown): void {
      sent.add((message as { tid: bigint }).tid)
    }
    played.requests.sessionOpened()
    expect(sent.size).to.equal(1)
    await played.clock.advance(7000)
    unsubscribe('ceph:mon:request:sent', note)
    expect(sent.size).to.equal(100)
    played.requests.rejectAll(new MonClientClosedError())
    await Promise.all(never)
  })

  it('is not tried any longer when its caller gives it up: others are sent at once', async () => {
    const stop = new AbortController()
    const bad = rejection(played.run({ signal: stop.signal }))
    for (let i = 0; i < 3; i++) {
      played.requests.sessionOpened()
      played.requests.sessionLost(reset)
    }
    played.requests.sessionOpened()
    const good = played.run()
    stop.abort(new Error('enough'))
    expect(await bad).to.include({ message: 'enough' })
    await clockTurn()
    await played.play(() => undefined)
    expect(await good).to.equal('answer 2')
  })

  it('never changes the order of requests on a session, whichever sessions are lost', async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seeded(seed)
      played = new Played()
      const calls = [played.run()]
      let last = { session: 0, tid: 0n }
      await played.play(tid => {
        if (last.session === played.sessions) expect(Number(tid), `seed ${seed}`).to.be.above(Number(last.tid))
        last = { session: played.sessions, tid }
        if (random() < 0.7) return undefined
        // Called during the hunt that follows.
        if (calls.length < 20) setImmediate(() => calls.push(played.run().catch(() => 'given up')))
        return reset
      })
      await Promise.allSettled(calls)
    }
  })

  it('was not executed when it only asks', async () => {
    const asked = rejection(played.run({ readOnly: true }), MonOutcomeUnknownError)
    await played.play(() => reset)
    expect(await asked).to.include({ mayHaveExecuted: false })
  })

  it('is found among ten thousand', async () => {
    const guilty = 7777n
    const outcomes = Promise.allSettled(Array.from({ length: 10_000 }, () => played.run()))
    await played.play(tid => (tid === guilty ? reset : undefined))
    const rejected = (await outcomes).filter(({ status }) => status === 'rejected')
    expect(rejected).to.have.lengthOf(1)
    expect(played.sessions).to.be.lessThan(20)
  })

  it('does not keep others waiting that came later, also when connections break by themselves', async () => {
    const random = seeded(11)
    const bad = played.run()
    const answered = Array.from({ length: 5 }, async () => {
      for (let i = 0; i < 10; i++) await played.run()
    })
    const outcome = rejection(bad, MonOutcomeUnknownError)
    await played.play(
      tid => (tid === 1n ? reset : undefined),
      () => random() < 0.9
    )
    await Promise.all(answered)
    expect(await outcome).to.include({ cause: reset })
  })

  it('is none that takes long on sessions that last', async () => {
    const slow = played.run()
    for (let i = 0; i < 20; i++) {
      played.requests.sessionOpened()
      await played.clock.advance(3001)
      played.requests.sessionLost(reset)
    }
    await played.play(() => undefined)
    expect(await slow).to.equal('answer 1')
  })

  it('is none where one in seven answers ends a session, and every second attempt to open one', async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seeded(seed)
      const breaks = (): boolean => random() < 1 / 7
      played = new Played()
      const callers = Array.from({ length: 10 }, async () => {
        for (let i = 0; i < 10; i++) await played.run()
      })
      await played.play(
        () => (breaks() ? reset : undefined),
        () => random() < 0.5
      )
      await Promise.all(callers)
    }
  })
})

describe('A client with a command over which each monitor drops the session', () => {
  const log = (text: string): Command<'log'> => ({ prefix: 'log', logtext: [text] })

  it('has all others answered within seconds, and that one rejected with the reason', async () => {
    const peers = await Peers.start()
    peers.on(monCommand.type, (message, connection) => {
      if (decodeFront(monCommand, message).cmd[0]!.includes('bad')) connection.drop()
      else answerCommand(message, connection)
    })
    const client = await peers.connect()
    await peers.clock.advance(10_000)
    peers.dials.length = 0
    const began = peers.clock.now()
    const bad = rejection(client.command(log('bad')), MonOutcomeUnknownError)
    const others = Array.from({ length: 9 }, (_, i) => client.command(log(`good ${i}`)))
    await peers.clock.run(Promise.all(others))
    const error = await peers.clock.run(bad)
    expect(peers.clock.now() - began).to.be.lessThan(3000)
    expect(error).to.include({ mayHaveExecuted: true, sessions: MAX_SESSIONS_ENDED })
    expect(error.cause).to.be.instanceOf(ConnectionFaultError)
    expect(peers.heardOf(monCommand.type).filter(({ message }) => message.tid === 1n)).to.have.length.of.at.most(
      MAX_SESSIONS_ENDED + 2
    )
    await peers.stop()
  })

  it('has good commands answered soon beside three bad ones', async () => {
    const peers = await Peers.start()
    peers.on(monCommand.type, (message, connection) => {
      if (decodeFront(monCommand, message).cmd[0]!.includes('bad')) connection.drop()
      else answerCommand(message, connection)
    })
    const client = await peers.connect()
    await peers.clock.advance(10_000)
    const began = peers.clock.now()
    const bad = Array.from({ length: 3 }, () => rejection(client.command(log('bad')), MonOutcomeUnknownError))
    await peers.clock.run(Promise.all(Array.from({ length: 10 }, (_, i) => client.command(log(`good ${i}`)))))
    expect(peers.clock.now() - began).to.be.lessThan(5000)
    await peers.clock.run(Promise.all(bad))
    await peers.stop()
  })
})
