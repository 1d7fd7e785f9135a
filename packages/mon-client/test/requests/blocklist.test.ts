import { decodeFront, encodeMessage, monCommand, monGetVersion, monGetVersionReply, osdMap } from '@cephwire/messages'
import { expect } from 'chai'
import { MonCommandError, MonSessionError, MonTimeoutError } from '../../src/errors.js'
import { blocklistCommands, isBeforeBlocklist } from '../../src/requests/blocklist.js'
import { rejection } from '../support/canary.js'
import { ack, FakeClient, settle } from '../support/fake-client.js'
import { FSID, received } from '../support/monmaps.js'
import type { OutgoingMessage } from '@cephwire/messenger'

const ADDR = '10.0.0.1:0/3710147553'

describe('blocklistAdd()', () => {
  let fake: FakeClient

  beforeEach(async () => {
    fake = await FakeClient.open()
  })
  afterEach(async () => {
    await fake.client.close()
    expect(fake.clock.sleepers).to.equal(0)
  })

  const commands = (): string[] =>
    fake.sent(monCommand.type).map(message => decodeFront(monCommand, received(message)).cmd[0]!)
  const answer = async (rs = '', r = 0): Promise<void> => {
    await settle()
    await fake.receive(ack(fake.sent(monCommand.type).at(-1)!.tid, rs, r))
  }
  const answerVersion = async (version: bigint): Promise<void> => {
    const { handle } = decodeFront(monGetVersion, received(fake.sent(monGetVersion.type).at(-1)!))
    await fake.receive({ ...encodeMessage(monGetVersionReply, { handle, version, oldestVersion: 1n }), tid: handle })
  }
  const osdMapOf = (epoch: number): OutgoingMessage =>
    encodeMessage(osdMap, {
      fsid: FSID,
      maps: new Map(),
      incrementalMaps: new Map([[epoch, Uint8Array.of(1)]]),
      clusterOsdmapTrimLowerBound: 1,
      newestMap: epoch
    })

  it('adds, then waits for the newest osdmap', async () => {
    let done = false
    const adding = fake.client.blocklistAdd(ADDR, { expire: 60 }).then(() => (done = true))
    await answer()
    expect(commands()).to.deep.equal([`{"prefix":"osd blocklist","blocklistop":"add","addr":"${ADDR}","expire":60.0}`])
    await answerVersion(9n)
    expect(done).to.equal(false)
    expect(fake.subscribed.at(-1)).to.equal('osdmap 9 once')
    await fake.receive(osdMapOf(9))
    await adding
  })

  it('uses the older word where monitors do not know the newer', async () => {
    const adding = fake.client.blocklistAdd(ADDR)
    await answer('command not known', -22)
    expect(commands().at(-1)).to.equal(`{"prefix":"osd blacklist","blacklistop":"add","addr":"${ADDR}"}`)
    await answer()
    await answerVersion(9n)
    await fake.receive(osdMapOf(9))
    await adding
  })

  it('has no older word for ranges', async () => {
    const adding = rejection(fake.client.blocklistAdd('10.1.0.0/24', { range: true }), MonCommandError)
    await answer('command not known', -22)
    expect((await adding).code).to.equal('EINVAL')
    expect(commands()).to.have.lengthOf(1)
  })

  it('says what the monitors refuse', async () => {
    const adding = rejection(fake.client.blocklistAdd(ADDR), MonCommandError)
    await answer('access denied', -13)
    expect((await adding).code).to.equal('EACCES')
    expect(commands()).to.have.lengthOf(1)
  })

  it('has one deadline for all of it, after which it may have been done', async () => {
    const adding = rejection(fake.client.blocklistAdd(ADDR, { timeout: 5000 }), MonTimeoutError)
    await fake.clock.advance(3000)
    await answer()
    await fake.clock.advance(2000)
    const { operation, timeout, mayHaveExecuted, reason } = await adding
    expect({ operation, timeout, mayHaveExecuted, reason }).to.deep.equal({
      operation: `blocklisting ${ADDR}`,
      timeout: 5000,
      mayHaveExecuted: true,
      reason: 'caps'
    })
  })

  it('ends with its signal', async () => {
    const controller = new AbortController()
    const adding = rejection(fake.client.blocklistAdd(ADDR, { signal: controller.signal }))
    await answer()
    controller.abort(new Error('enough'))
    expect((await adding).message).to.equal('enough')
  })

  it('refuses what is no address before anything is sent', async () => {
    await rejection(fake.client.blocklistAdd('nonsense'), TypeError)
    expect(commands()).to.deep.equal([])
  })
})

const addrOf = (text: string, range = false): unknown =>
  (JSON.parse(blocklistCommands(text, { range }).blocklist.json) as { addr: unknown }).addr

describe('blocklistCommands()', () => {
  it('adds an address, in both spellings', () => {
    expect(blocklistCommands('10.0.0.1:0/123')).to.deep.equal({
      blocklist: {
        prefix: 'osd blocklist',
        json: '{"prefix":"osd blocklist","blocklistop":"add","addr":"10.0.0.1:0/123"}'
      },
      blacklist: {
        prefix: 'osd blacklist',
        json: '{"prefix":"osd blacklist","blacklistop":"add","addr":"10.0.0.1:0/123"}'
      }
    })
  })

  it('removes one', () => {
    const { blocklist, blacklist } = blocklistCommands('10.0.0.1:0/123', { op: 'rm', expire: 60 })
    expect(JSON.parse(blocklist.json)).to.deep.equal({
      prefix: 'osd blocklist',
      blocklistop: 'rm',
      addr: '10.0.0.1:0/123'
    })
    expect(JSON.parse(blacklist!.json)).to.deep.equal({
      prefix: 'osd blacklist',
      blacklistop: 'rm',
      addr: '10.0.0.1:0/123'
    })
  })

  it('writes seconds as a float, which a monitor asks for', () => {
    const written = (expire: number): readonly (string | undefined)[] => {
      const { blocklist, blacklist } = blocklistCommands('10.0.0.1', { expire })
      return [blocklist, blacklist].map(command => /"expire":(.*)}$/.exec(command!.json)?.[1])
    }
    expect(written(100)).to.deep.equal(['100.0', '100.0'])
    expect(written(1.5)).to.deep.equal(['1.5', '1.5'])
    expect(written(0x7fffffff)).to.deep.equal(['2147483647.0', '2147483647.0'])
    expect(written(1e-7)).to.deep.equal(['1e-7', '1e-7'])
  })

  for (const expire of [0, -1, NaN, Infinity, 0x80000000]) {
    it(`does not take ${expire} seconds`, () => {
      expect(() => blocklistCommands('10.0.0.1', { expire })).to.throw(RangeError, 'expire')
    })
  }

  for (const [text, sent] of [
    ['10.0.0.1', '10.0.0.1:0/0'],
    ['v2:10.0.0.1:3300/5', '10.0.0.1:3300/5'],
    ['v1:10.0.0.1:0/5', '10.0.0.1:0/5'],
    ['any:10.0.0.1:0/4294967295', '10.0.0.1:0/4294967295'],
    ['10.0.0.1/33', '10.0.0.1:0/33'],
    ['[fd00::1]:0/5', '[fd00::1]:0/5'],
    ['[fd00::1]/129', '[fd00::1]:0/129'],
    ['fd00::1', '[fd00::1]:0/0']
  ] as const) {
    it(`writes ${text} as the cluster's blocklist has it`, () => {
      expect(addrOf(text)).to.equal(sent)
    })
  }

  for (const text of [
    '',
    '-',
    'host',
    ' 10.0.0.1',
    '10.0.0.1:70000/1',
    '10.0.0.1:0/4294967296',
    'cidr:10.0.0.0:0/24'
  ]) {
    it(`does not take ${JSON.stringify(text)} for an address`, () => {
      expect(() => blocklistCommands(text)).to.throw(TypeError, 'addr')
    })
  }

  for (const text of ['10.0.0.1/32', 'v2:10.0.0.1/24', 'fd00::1/64', 'fd00::1:0/700', '[fd00::1]/128']) {
    it(`does not guess what ${text} means`, () => {
      expect(() => blocklistCommands(text)).to.throw(TypeError, 'range')
    })
  }

  it('adds a range, in the spelling that knows it', () => {
    expect(blocklistCommands('10.1.0.0/24', { range: true, expire: 5 })).to.deep.equal({
      blocklist: {
        prefix: 'osd blocklist',
        json: '{"prefix":"osd blocklist","range":"range","blocklistop":"add","addr":"10.1.0.0:0/24","expire":5.0}'
      },
      blacklist: undefined
    })
  })

  for (const [text, sent] of [
    ['10.1.0.0:0/32', '10.1.0.0:0/32'],
    ['fd00:1::/64', '[fd00:1::]:0/64'],
    ['[fd00:1::]:0/128', '[fd00:1::]:0/128']
  ] as const) {
    it(`takes ${text} for a range`, () => {
      expect(addrOf(text, true)).to.equal(sent)
    })
  }

  for (const text of ['10.1.0.0', '10.1.0.0/0', '10.1.0.0/33', '10.1.0.7:5/24', 'fd00::/129', 'host/24', '-']) {
    it(`does not take ${text} for a range`, () => {
      expect(() => blocklistCommands(text, { range: true })).to.throw(TypeError, 'addr')
    })
  }
})

describe('isBeforeBlocklist()', () => {
  it('is so for a command that is not known', () => {
    const error = new MonCommandError({ code: -22, status: 'command not known' }, 'osd blocklist')
    expect(isBeforeBlocklist(error)).to.equal(true)
  })

  it('is not so for another refusal or failure', () => {
    expect(isBeforeBlocklist(new MonCommandError({ code: -13, status: 'access denied' }))).to.equal(false)
    expect(isBeforeBlocklist(new MonSessionError('The session was closed'))).to.equal(false)
    expect(isBeforeBlocklist(undefined)).to.equal(false)
  })
})
