import { encodeMessage, ping } from '@cephwire/messages'
import { expect } from 'chai'
import { MonClientClosedError } from '../../src/errors.js'
import { Inquiry } from '../../src/requests/inquiry.js'
import { explainSilence } from '../../src/requests/silence.js'
import type { Message } from '@cephwire/messenger'
import type { RequestFacts } from '../../src/requests/silence.js'
import type { TimeoutCause } from '../../src/requests/silence.js'

const facts: RequestFacts = { what: 'command fsid', hints: {}, attempts: 1 }
const says = (name: string, state: string): unknown => ({ health: {}, mon_status: { name, state } })
const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

/** What an inquiry needs, played: with a session or without, and monitors with or without an answer. */
class Played {
  now = 0
  hasSession = true
  /** What each monitor answers on a connection of its own; an Error rejects. */
  answers: unknown[] = []
  readonly asked: string[] = []
  signal: AbortSignal | undefined
  readonly session = {
    send: () => this.hasSession && this.asked.push('ping') > 0,
    monitor: undefined,
    attempts: []
  }
  readonly inquiry = new Inquiry(this.session, {
    clock: { now: () => this.now },
    pingAll: (timeout, signal) => {
      this.asked.push(`ping all ${timeout}`)
      this.signal = signal
      return this.answers.map(answer => (answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer)))
    }
  })

  explain(monitor: string | undefined): TimeoutCause | undefined {
    return explainSilence(facts, { monitor, attempts: [], findings: this.inquiry.findings })
  }

  answer(answer: unknown): boolean {
    const { type, front } = encodeMessage(ping, { text: JSON.stringify(answer) })
    return this.inquiry.handle({ type, tid: 0n, front } as Message)
  }
}

const noQuorum = (name: string, state: string): TimeoutCause => ({
  reason: 'no-quorum',
  hint: `the monitors have no quorum: mon.${name} is ${state}`
})

describe('Inquiry', () => {
  let played: Played

  beforeEach(() => {
    played = new Played()
  })

  it('asks the monitor of the session, once for deadlines close together', () => {
    for (let i = 0; i < 1000; i++) played.inquiry.inquire()
    expect(played.asked).to.deep.equal(['ping'])
    played.now = 501
    played.inquiry.inquire()
    expect(played.asked).to.deep.equal(['ping', 'ping'])
  })

  it('takes the answer of the monitor that was asked, and no other', () => {
    expect(played.answer(says('a', 'leader'))).to.equal(false)
    played.inquiry.inquire()
    expect(played.explain('a')).to.deep.include({ reason: 'stalled' })
    expect(played.answer(says('a', 'probing'))).to.equal(true)
    expect(played.explain('a')).to.deep.equal(noQuorum('a', 'probing'))
  })

  it('remembers behind the end of a session that there was no quorum, and nothing else', () => {
    played.inquiry.inquire()
    played.answer(says('a', 'electing'))
    played.inquiry.sessionEnded()
    expect(played.explain(undefined)).to.deep.equal(noQuorum('a', 'electing'))
    expect(played.explain('b')).to.deep.equal(noQuorum('a', 'electing'))

    for (const answer of [says('a', 'peon'), undefined]) {
      played.now += 1000
      played.inquiry.inquire()
      if (answer !== undefined) played.answer(answer)
      played.inquiry.sessionEnded()
      expect(played.inquiry.findings).to.equal(undefined)
    }
  })

  it('asks all monitors when there is no session', async () => {
    played.hasSession = false
    played.answers = [new Error('refused'), null, says('b', 'probing')]
    played.inquiry.inquire()
    expect(played.asked).to.deep.equal(['ping all 1000'])
    expect(played.inquiry.findings).to.equal(undefined)
    await turn()
    expect(played.explain(undefined)).to.deep.equal(noQuorum('b', 'probing'))
  })

  it('speaks of no quorum only when no monitor is in it', async () => {
    played.hasSession = false
    played.answers = [says('a', 'probing'), says('b', 'leader'), says('c', 'synchronizing')]
    played.inquiry.inquire()
    await turn()
    expect(played.explain(undefined)).to.deep.include({ reason: 'session-lost' })
  })

  it('forgets what it has found out after two seconds', async () => {
    played.hasSession = false
    played.answers = [says('a', 'probing')]
    played.inquiry.inquire()
    await turn()
    played.now = 2000
    expect(played.explain(undefined)).to.deep.equal(noQuorum('a', 'probing'))
    played.now = 2001
    expect(played.explain(undefined)).to.deep.include({ reason: 'session-lost' })
  })

  it('asks one round at a time, which ends with the client', () => {
    played.hasSession = false
    played.inquiry.inquire()
    const first = played.signal!
    played.now = 501
    played.inquiry.inquire()
    expect(first.aborted).to.equal(true)
    expect(played.signal!.aborted).to.equal(false)
    played.inquiry.end()
    expect(played.signal!.reason).to.be.instanceOf(MonClientClosedError)
  })

  it('keeps what the monitor said a moment ago until it says more', () => {
    played.inquiry.inquire()
    played.answer(says('a', 'leader'))
    played.now = 1000
    played.inquiry.inquire()
    expect(played.explain('a')).to.deep.include({ reason: 'slow' })
    played.answer(says('a', 'electing'))
    expect(played.explain('a')).to.deep.equal(noQuorum('a', 'electing'))
    played.now = 2001
    played.inquiry.inquire()
    expect(played.explain('a')).to.deep.include({ reason: 'stalled' })
  })
})
