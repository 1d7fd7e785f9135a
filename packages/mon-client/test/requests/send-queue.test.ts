import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { decodeFront, MMonCommand, MMonSubscribe } from '@cephwire/messages'
import { ConnectionFaultError, FrameTooLargeError } from '@cephwire/messenger'
import { createFakeClock } from '@cephwire/messenger/testing'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { MonClientClosedError, MonOutcomeUnknownError } from '../../src/errors.js'
import { MAX_SESSIONS_ENDED } from '../../src/requests/send-queue.js'
import { Requests } from '../../src/requests/requests.js'
import { replyToCommand } from '../kernel-parity/support/replies.js'
import { Peers } from '../kernel-parity/support/peers.js'
import { received } from '../support/monmaps.js'
import { seeded } from '../support/targets.js'
import type { Command } from '@cephwire/commands'
import type { FakeClock } from '@cephwire/messenger/testing'
import type { Request } from '../../src/requests/request.js'

const REPLY = 51

/** A Requests table with a fake monitor that replies in order until a request ends the session. */
class Harness {
  readonly clock: FakeClock = createFakeClock()
  readonly requests: Requests
  sessions = 0
  /** The tids that were received on the current session and have no reply yet. */
  #received: bigint[] = []
  /** The error that ended the current session. */
  #cause: Error | undefined

  constructor() {
    const send = ({ tid }: { readonly tid?: bigint | undefined }): boolean => this.#received.push(tid!) > 0
    const { clock } = this
    this.requests = new Requests(
      { send },
      { explain: () => undefined, ping: () => undefined },
      { clock, limit: 20_000 }
    )
  }

  run(init: Partial<Request<string>> = {}): Promise<string> {
    return this.requests.run({
      operation: 'command x',
      encode: tid => ({ type: 50, front: new Uint8Array(0), tid }),
      replyType: REPLY,
      decode: ({ tid }) => `answer ${tid}`,
      ...init
    })
  }

  /**
   * Runs one session after another until no request is pending.
   * @param ends returns the error with which a request ends the session, or undefined to reply to it
   */
  async play(
    ends: (tid: bigint) => Error | undefined | Promise<Error | undefined>,
    isHuntClean: () => boolean = () => true
  ): Promise<void> {
    for (; this.requests.size > 0 && this.sessions < 1000; this.sessions++) {
      this.#received = []
      this.#cause = undefined
      this.requests.sessionOpened({ hadConnectionFaults: !isHuntClean() })
      while (this.#cause === undefined && this.#received.length > 0) {
        const tid = this.#received.shift()!
        this.#cause = await ends(tid)
        if (this.#cause === undefined) {
          this.requests.handleReply(tid, received({ type: REPLY, tid, front: new Uint8Array(0) }))
        }
        // Let the caller continue after its reply.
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

describe('Poison request isolation', () => {
  let harness: Harness

  beforeEach(() => (harness = new Harness()))
  afterEach(() => {
    harness.requests.rejectAll(new MonClientClosedError())
    expect(harness.clock.sleepers).to.equal(0)
  })

  for (const [name, ends, maxSessions] of [
    ['that monitors drop', () => reset, MAX_SESSIONS_ENDED],
    ['whose reply is too large', tooLarge, 1]
  ] as const) {
    for (const poisonTid of [1n, 5n, 10n]) {
      it(`when request ${poisonTid} of ten is a request ${name}, only that request fails and the other nine succeed`, async () => {
        const all = Array.from({ length: 10 }, (_, i) => harness.run({ operation: `command ${i + 1}` }))
        const outcomes = Promise.allSettled(all)
        await harness.play(tid => (tid === poisonTid ? ends(tid) : undefined))
        const rejected = (await outcomes).flatMap((outcome, i) => (outcome.status === 'rejected' ? [i + 1] : []))
        expect(rejected).to.deep.equal([Number(poisonTid)])
        const error = await rejection(all[Number(poisonTid) - 1]!, MonOutcomeUnknownError)
        expect(error).to.include({ sessions: maxSessions, mayHaveExecuted: true, operation: `command ${poisonTid}` })
        expect(error.message).to.include(`ended right after command ${poisonTid}`)
        expect(error.message).to.include(ends(poisonTid).message)
        expect(harness.sessions).to.be.at.most(maxSessions + 4)
      })
    }
  }

  it('no request is blamed for lost sessions when a monitor without a quorum drops each session after a second', async () => {
    const waiting = harness.run()
    for (let i = 0; i < 60; i++) {
      harness.requests.sessionOpened()
      await harness.clock.advance(1000)
      harness.requests.sessionLost(reset)
    }
    await harness.play(() => undefined)
    expect(await waiting).to.equal('answer 1')
  })

  it('a slow request that is suspected of killing sessions does not block the other requests indefinitely', async () => {
    const sent = new Set<bigint>()
    const never = Array.from({ length: 100 }, () => harness.run().catch(() => undefined))
    for (let i = 0; i < 2; i++) {
      harness.requests.sessionOpened()
      harness.requests.sessionLost(reset)
    }
    subscribe('ceph:mon:request:sent', note)
    function note(message: unknown): void {
      sent.add((message as { tid: bigint }).tid)
    }
    harness.requests.sessionOpened()
    expect(sent.size).to.equal(1)
    await harness.clock.advance(7000)
    unsubscribe('ceph:mon:request:sent', note)
    expect(sent.size).to.equal(100)
    harness.requests.rejectAll(new MonClientClosedError())
    await Promise.all(never)
  })

  it('aborting a suspected poison request lets the requests behind it be sent immediately', async () => {
    const stop = new AbortController()
    const bad = rejection(harness.run({ signal: stop.signal }))
    for (let i = 0; i < 3; i++) {
      harness.requests.sessionOpened()
      harness.requests.sessionLost(reset)
    }
    harness.requests.sessionOpened()
    const good = harness.run()
    stop.abort(new Error('enough'))
    expect(await bad).to.include({ message: 'enough' })
    await clockTurn()
    await harness.play(() => undefined)
    expect(await good).to.equal('answer 2')
  })

  it('poison request isolation never reorders requests, whichever sessions are lost', async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seeded(seed)
      harness = new Harness()
      const calls = [harness.run()]
      let last = { session: 0, tid: 0n }
      await harness.play(tid => {
        if (last.session === harness.sessions) expect(Number(tid), `seed ${seed}`).to.be.above(Number(last.tid))
        last = { session: harness.sessions, tid }
        if (random() < 0.7) return undefined
        // Called during the hunt that follows.
        if (calls.length < 20) setImmediate(() => calls.push(harness.run().catch(() => 'given up')))
        return reset
      })
      await Promise.allSettled(calls)
    }
  })

  it('a read-only poison request rejects with mayHaveExecuted: false', async () => {
    const pings = rejection(harness.run({ readOnly: true }), MonOutcomeUnknownError)
    await harness.play(() => reset)
    expect(await pings).to.include({ mayHaveExecuted: false })
  })

  it('one poison request among 10,000 is identified in fewer than 20 sessions', async () => {
    const poisonTid = 7777n
    const outcomes = Promise.allSettled(Array.from({ length: 10_000 }, () => harness.run()))
    await harness.play(tid => (tid === poisonTid ? reset : undefined))
    const rejected = (await outcomes).filter(({ status }) => status === 'rejected')
    expect(rejected).to.have.lengthOf(1)
    expect(harness.sessions).to.be.lessThan(20)
  })

  it('a poison request does not starve later requests, even with unrelated connection faults', async () => {
    const random = seeded(11)
    const bad = harness.run()
    const answered = Array.from({ length: 5 }, async () => {
      for (let i = 0; i < 10; i++) await harness.run()
    })
    const outcome = rejection(bad, MonOutcomeUnknownError)
    await harness.play(
      tid => (tid === 1n ? reset : undefined),
      () => random() < 0.9
    )
    await Promise.all(answered)
    expect(await outcome).to.include({ cause: reset })
  })

  it('a slow request is not blamed for lost sessions when each session lasts longer than three seconds', async () => {
    const slow = harness.run()
    for (let i = 0; i < 20; i++) {
      harness.requests.sessionOpened()
      await harness.clock.advance(3001)
      harness.requests.sessionLost(reset)
    }
    await harness.play(() => undefined)
    expect(await slow).to.equal('answer 1')
  })

  it('no request is blamed for lost sessions on a network that randomly drops sessions and connection attempts', async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seeded(seed)
      const breaks = (): boolean => random() < 1 / 7
      harness = new Harness()
      const callers = Array.from({ length: 10 }, async () => {
        for (let i = 0; i < 10; i++) await harness.run()
      })
      await harness.play(
        () => (breaks() ? reset : undefined),
        () => random() < 0.5
      )
      await Promise.all(callers)
    }
  })
})

describe('A client with a command that makes every monitor drop the session', () => {
  const log = (text: string): Command<'log'> => ({ prefix: 'log', logtext: [text] })

  it('a command that makes monitors drop the session rejects with MonOutcomeUnknownError, and nine other commands succeed within three seconds', async () => {
    const peers = await Peers.start()
    peers.on(MMonCommand.type, (message, connection) => {
      if (decodeFront(MMonCommand, message).cmd[0]!.includes('bad')) connection.drop()
      else replyToCommand(message, connection)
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
    expect(peers.inboxOf(MMonCommand.type).filter(({ message }) => message.tid === 1n)).to.have.length.of.at.most(
      MAX_SESSIONS_ENDED + 2
    )
    await peers.stop()
  })

  it('a command is given up only after eight sessions if a handshake has recently broken off', async () => {
    const peers = await Peers.start({ names: ['a'] })
    let handshakes = 0
    peers.on(MMonSubscribe.type, (message, connection) => {
      if (++handshakes === 1) connection.drop()
      else peers.replyToSubscribe(message, connection)
    })
    peers.on(MMonCommand.type, (_, connection) => connection.drop())
    const client = await peers.connect()
    const began = peers.clock.now()
    const error = await peers.clock.run(rejection(client.command(log('bad')), MonOutcomeUnknownError))
    expect(error).to.include({ sessions: 8 })
    expect(peers.clock.now() - began).to.be.lessThan(3000)
    await peers.stop()
  })

  it('ten commands succeed within five seconds although three earlier commands make monitors drop the session', async () => {
    const peers = await Peers.start()
    peers.on(MMonCommand.type, (message, connection) => {
      if (decodeFront(MMonCommand, message).cmd[0]!.includes('bad')) connection.drop()
      else replyToCommand(message, connection)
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
