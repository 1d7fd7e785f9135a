import { CodecError } from '@cephwire/codec'
import { ClogType, decodeFront, encodeMessage, log, logAck, monCommand, monCommandAck } from '@cephwire/messages'
import { expect } from 'chai'
import { MonTimeoutError } from '../../src/errors.js'
import { logAckTid, logRequest } from '../../src/requests/log.js'
import { rejection } from '../support/canary.js'
import { FakeClient, settle } from '../support/fake-client.js'
import { FSID, received } from '../support/monmaps.js'
import type { LogEntry, MLog } from '@cephwire/messages'
import type { LogOptions, LogSender } from '../../src/requests/log.js'

const RANK = 'client.4242'

describe('MonClient#log()', () => {
  let fake: FakeClient

  beforeEach(async () => {
    fake = await FakeClient.open()
  })

  afterEach(async () => {
    await fake.client.close()
    expect(fake.clock.sleepers).to.equal(0)
  })

  const sent = (type: number): readonly { readonly tid?: bigint; readonly front: Uint8Array }[] =>
    fake.connections.at(-1)!.sent.filter(message => message.type === type)
  const written = (): readonly (readonly LogEntry[])[] =>
    sent(log.type).map(message => decodeFront(log, received({ ...message, type: log.type })).entries)
  const acknowledge = (last: bigint): void =>
    fake.connections.at(-1)!.receive(received(encodeMessage(logAck, { fsid: FSID, last, channel: '' })))

  /** Answers the question that was asked last of the log. */
  async function showLog(seqs: readonly number[], r = 0): Promise<void> {
    await settle()
    const { tid } = sent(monCommand.type).at(-1)!
    const data = new TextEncoder().encode(JSON.stringify(seqs.map(seq => ({ rank: RANK, seq }))))
    fake.connections
      .at(-1)!
      .receive(received({ ...encodeMessage(monCommandAck, { version: 0n, r, rs: '', cmd: [] }), tid: tid!, data }))
    await settle()
  }

  it('writes each line as an entry of its sender, and resolves when the log has them', async () => {
    const writing = fake.client.log('one\ntwo', { level: 'warn', channel: 'audit' })
    await settle()
    const [entries] = written()
    expect(
      entries!.map(({ name, rank, seq, prio, msg, channel }) => ({ name, rank, seq, prio, msg, channel }))
    ).to.deep.equal(
      ['one', 'two'].map(msg => ({
        name: { type: 8, id: 'admin' },
        rank: { type: 8, num: 4242n },
        seq: 1n,
        prio: 3,
        msg,
        channel: 'audit'
      }))
    )
    acknowledge(1n)
    await settle()
    const [question] = sent(monCommand.type)
    expect(decodeFront(monCommand, received({ ...question!, type: monCommand.type })).cmd[0]).to.include('"audit"')
    await showLog([1])
    await writing
  })

  it('sends an entry again that was acknowledged and is not there, as the same entry', async () => {
    const writing = fake.client.log('lost in an election')
    await settle()
    acknowledge(1n)
    await showLog([7])
    expect(written()).to.have.lengthOf(2)
    expect(written()[1]).to.deep.equal(written()[0])
    await fake.clock.advance(500)
    await showLog([7, 1])
    await writing
  })

  it('looks at the log when no acknowledgement comes', async () => {
    const writing = fake.client.log('of a monitor that does not lead')
    await fake.clock.advance(1999)
    expect(sent(monCommand.type)).to.have.lengthOf(0)
    await fake.clock.advance(1)
    await showLog([1])
    await writing
    expect(written()).to.have.lengthOf(1)
  })

  it('trusts the acknowledgement where the log may not be read', async () => {
    const writing = fake.client.log('from who may only write')
    await settle()
    acknowledge(1n)
    await showLog([], -13)
    await writing
  })

  it('says after its time that it may have been written, and which caps it needs', async () => {
    const error = rejection(fake.client.log('nobody answers', { timeout: 3000 }), MonTimeoutError)
    await fake.clock.advance(3000)
    expect(await error).to.include({ mayHaveExecuted: true, reason: 'caps' })
    expect((await error).hint).to.include('mon w')
  })

  it('refuses nothing, too much and what is no channel before anything is sent', async () => {
    await rejection(fake.client.log(''), TypeError)
    await rejection(fake.client.log('x'.repeat(65_537)), RangeError)
    await rejection(fake.client.log('x', { channel: '../x' }), TypeError)
    expect(written()).to.deep.equal([])
  })
})

const sender: LogSender = { name: { type: 8, id: 'admin' }, globalId: 4117n, addrs: [] }
const stamp = { sec: 1_700_000_000, nsec: 999_999_998 }

const sent = (text: string, tid: bigint, options?: LogOptions): MLog => {
  const message = logRequest(FSID, sender, text, stamp, options).encode(tid)
  expect(message.tid).to.equal(tid)
  return decodeFront(log, received(message))
}

const common = {
  name: { type: 8, id: 'admin' },
  rank: { type: 8, num: 4117n },
  addrs: [],
  prio: ClogType.Info,
  channel: 'cluster'
}

describe('logRequest()', () => {
  it('sends an entry of this client, with the tid for its number', () => {
    expect(sent('hello', 7n)).to.deep.equal({
      version: 0n,
      fsid: FSID,
      entries: [{ ...common, stamp, seq: 7n, msg: 'hello' }]
    })
  })

  it('sends each line as an entry, told apart by their time', () => {
    const entries = [
      { ...common, stamp, seq: 7n, msg: 'one' },
      { ...common, stamp: { sec: 1_700_000_000, nsec: 999_999_999 }, seq: 7n, msg: 'two' },
      { ...common, stamp: { sec: 1_700_000_001, nsec: 0 }, seq: 7n, msg: 'three' }
    ]
    expect(sent('one\n\ntwo\nthree\n', 7n).entries).to.deep.equal(entries)
  })

  it('sends the same when it is sent again, so that it is logged once', () => {
    const request = logRequest(FSID, sender, 'one\ntwo', stamp)
    expect(request.encode(7n)).to.deep.equal(request.encode(7n))
  })

  for (const [level, prio] of [
    ['debug', 0],
    ['info', 1],
    ['sec', 2],
    ['warn', 3],
    ['error', 4]
  ] as const) {
    it(`writes the level ${level} as ${prio}`, () => {
      expect(sent('x', 1n, { level }).entries.map(({ prio }) => prio)).to.deep.equal([prio])
    })
  }

  it('writes into another channel', () => {
    expect(sent('x', 1n, { channel: 'audit' }).entries.map(({ channel }) => channel)).to.deep.equal(['audit'])
  })

  for (const channel of ['', '../x', 'a b', 'a/b', 'a'.repeat(65), 'a\n']) {
    it(`takes no channel ${JSON.stringify(channel).slice(0, 20)}`, () => {
      expect(() => logRequest(FSID, sender, 'x', stamp, { channel })).to.throw(TypeError, 'no channel')
    })
  }

  it('does not log nothing, nor too much', () => {
    expect(() => logRequest(FSID, sender, '\n\n', stamp)).to.throw(TypeError, 'Nothing to be logged')
    expect(() => logRequest(FSID, sender, 'x\n'.repeat(1001), stamp)).to.throw(RangeError, '1001 lines')
    expect(() => logRequest(FSID, sender, 'x'.repeat(65_537), stamp)).to.throw(RangeError, '65537 characters')
    expect(sent('x\n'.repeat(1000), 1n).entries).to.have.lengthOf(1000)
  })

  it('waits for an acknowledgement', () => {
    const request = logRequest(FSID, sender, 'x', stamp)
    expect(request).to.include({ what: 'log', replyType: logAck.type })
    const ack = received(encodeMessage(logAck, { fsid: FSID, last: 7n, channel: '' }))
    expect(request.decode(ack)).to.equal(undefined)
    expect(() => request.decode({ ...ack, front: new Uint8Array(23) })).to.throw(CodecError)
  })
})

describe('logAckTid()', () => {
  it('is the number of the last entry', () => {
    const last = 2n ** 64n - 1n
    expect(logAckTid(received(encodeMessage(logAck, { fsid: FSID, last, channel: '' })))).to.equal(last)
  })

  it('refuses an acknowledgement that is cut short, at each byte', () => {
    for (let length = 0; length < 24; length++) {
      const cut = received({ type: logAck.type, front: new Uint8Array(length) })
      expect(() => logAckTid(cut), `${length} bytes`).to.throw(CodecError)
    }
  })
})
