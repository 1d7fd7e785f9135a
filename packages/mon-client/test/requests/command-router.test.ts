import { InvalidCommandError } from '@cephwire/commands'
import { connect } from '@cephwire/mon-client'
import { decodeFront, encodeMessage, monCommand, monCommandAck } from '@cephwire/messages'
import { createTestCluster } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { MonClientClosedError, MonTimeoutError } from '../../src/errors.js'
import { loadWords } from '../../src/requests/command-router.js'
import { rejection } from '../support/canary.js'
import { ack, FakeClient, settle } from '../support/fake-client.js'
import { received } from '../support/monmaps.js'

const create = ['osd', 'pool', 'create', { name: 'pool', type: 'CephPoolname' }, { name: 'pg_num', type: 'CephInt' }]
const DESCRIBE = '{"prefix":"get_command_descriptions"}'

describe('MonClient#command()', () => {
  let fake: FakeClient

  beforeEach(async () => {
    fake = await FakeClient.open()
  })
  afterEach(() => fake.client.destroy())

  const sent = (): readonly (string | undefined)[] =>
    fake.sent(monCommand.type).map(message => decodeFront(monCommand, received(message)).cmd[0])

  /** Answers the last command. */
  async function answer(output: string): Promise<void> {
    await loaded()
    const { tid = 0n } = fake.sent(monCommand.type).at(-1)!
    const ack = encodeMessage(monCommandAck, { version: 0n, r: 0, rs: '', cmd: [] })
    await fake.receive({ ...ack, tid, data: Buffer.from(output) })
  }

  /** The parser is loaded when it is needed, which takes more than a few turns. */
  async function loaded(): Promise<void> {
    await loadWords()
    await settle()
  }

  it('sends what needs no question in the same turn, with one message', () => {
    const calls = [
      fake.client.command('fsid'),
      fake.client.command('osd pool ls'),
      fake.client.command({ prefix: 'osd reweight', id: 1, weight: 1 }),
      fake.client.command({ prefix: 'status' })
    ]
    for (const call of calls) call.catch(() => undefined)
    expect(sent()).to.deep.equal([
      '{"prefix":"fsid"}',
      '{"prefix":"osd pool ls"}',
      '{"prefix":"osd reweight","id":1,"weight":1.0}',
      '{"prefix":"status","format":"json"}'
    ])
  })

  it('keeps the order of the calls when an earlier command waits for the descriptions', async () => {
    const later = { prefix: 'osd pool set', pool: 'k8s', var: 'size', val: '2' } as const
    for (const command of ['osd pool create k8s 128', later]) fake.client.command(command).catch(() => undefined)
    expect(sent()).to.deep.equal([DESCRIBE])
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    expect(sent().map(json => (JSON.parse(json!) as typeof later).prefix)).to.deep.equal([
      'get_command_descriptions',
      'osd pool create',
      'osd pool set'
    ])
  })

  it('sends a built-in command that waited for its turn even if the descriptions cannot be fetched', async () => {
    const line = rejection(fake.client.command('osd pool create k8s 128'))
    const fsid = fake.client.command('fsid')
    await fake.receive(ack(fake.sent(monCommand.type)[0]!.tid, 'access denied', -13))
    expect(await line).to.include({ code: 'EACCES' })
    await answer('done')
    expect((await fsid).text()).to.equal('done')
  })

  it('resends a command that was in flight before one that was called during the hunt', async () => {
    const set = (val: string): void =>
      void fake.client.command({ prefix: 'config-key set', key: 'k', val }).catch(() => undefined)
    set('first')
    fake.connection.destroy(new Error('reset'))
    set('second')
    await fake.clock.advance(1000)
    expect(fake.connections).to.have.lengthOf(2)
    expect(sent().map(json => (JSON.parse(json!) as { val: string }).val)).to.deep.equal(['first', 'second'])
  })

  it('asks the cluster for its commands before the first line with arguments, and sends what ceph sends', async () => {
    const reply = fake.client.command('osd pool create k8s 128')
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    await answer('done')
    expect((await reply).text()).to.equal('done')
    const next = fake.client.command('osd pool create more 8')
    await answer('')
    await next
    expect(sent()).to.deep.equal([
      DESCRIBE,
      '{"prefix": "osd pool create", "pool": "k8s", "pg_num": 128}',
      '{"prefix": "osd pool create", "pool": "more", "pg_num": 8}'
    ])
  })

  it('sends nothing of a line that the cluster does not describe', async () => {
    const refused = rejection(fake.client.command('osd pool create k8s many'), InvalidCommandError)
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    expect(await refused).to.include({ prefix: 'osd pool create', argument: 'pg_num', allowed: '<int>' })
    expect(sent()).to.deep.equal([DESCRIBE])
  })

  it('counts the wait for the descriptions for the timeout of the command', async () => {
    const late = rejection(fake.client.command('osd pool create k8s 128', { timeout: 1000 }), MonTimeoutError)
    await loaded()
    await fake.clock.advance(600)
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    expect(sent()).to.have.length(2)
    await fake.clock.advance(400)
    expect(await late).to.include({ operation: 'command osd pool create', mayHaveExecuted: true })
  })

  it('waits for the descriptions as long as each caller wants', async () => {
    const patient = fake.client.command('osd pool create k8s 128', { timeout: 0 })
    await loaded()
    await fake.clock.advance(600_000)
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    await answer('done')
    expect((await patient).text()).to.equal('done')
  })

  it('repeats a lost request for the descriptions at once for a command that is called during its backoff', async () => {
    const first = fake.client.command('osd pool create a 8', { timeout: 0 })
    await fake.clock.advance(8000)
    expect(sent()).to.deep.equal([DESCRIBE, DESCRIBE])
    const second = fake.client.command('fsid', { timeout: 2000 })
    await fake.clock.advance(1)
    expect(sent()).to.deep.equal([DESCRIBE, DESCRIBE, DESCRIBE])
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    for (const { tid = 0n } of fake.sent(monCommand.type).slice(3)) await fake.receive(ack(tid))
    await Promise.all([first, second])
  })

  it('repeats a recent request for the descriptions once, within half the timeout of the commands behind it', async () => {
    fake.client.command('osd pool create a 8', { timeout: 0 }).catch(() => undefined)
    await fake.clock.advance(10)
    for (let i = 0; i < 10; i++) fake.client.command('fsid', { timeout: 500 }).catch(() => undefined)
    await fake.clock.advance(239)
    expect(sent()).to.deep.equal([DESCRIBE])
    await fake.clock.advance(1)
    expect(sent()).to.deep.equal([DESCRIBE, DESCRIBE])
    await fake.clock.advance(5000)
    expect(sent()).to.deep.equal([DESCRIBE, DESCRIBE])
  })

  it('asks once for all who wait, also those who begin while there is no monitor', async () => {
    fake.reachable = () => false
    await fake.lose()
    const replies = Array.from({ length: 100 }, (_, i) => fake.client.command(`osd pool create k${i} 8`))
    fake.reachable = () => true
    while (fake.connections.length < 2) await fake.clock.advance(500)
    expect(sent()).to.deep.equal([DESCRIBE])
    await answer(JSON.stringify({ cmd1: { sig: create, help: '', flags: 0 } }))
    expect(sent()).to.have.length(101)
    expect(sent().at(-1)).to.include('"k99"')
    for (const { tid = 0n } of fake.sent(monCommand.type).slice(1)) await fake.receive(ack(tid))
    await Promise.all(replies)
  })

  it('leaves nothing behind when the client is closed already', async () => {
    await fake.client.destroy()
    await rejection(fake.client.command('osd pool create k8s 128'), MonClientClosedError)
    await loaded()
  })

  it('gives up while it waits for them, when the caller does', async () => {
    const abort = new AbortController()
    const given = rejection(fake.client.command('osd pool create k8s 128', { signal: abort.signal }), Error)
    await loaded()
    abort.abort(new Error('enough'))
    expect((await given).message).to.equal('enough')
  })
})

describe('MonClient#command() with a command of a test monitor', () => {
  it('reads a line with its arguments, and checks an object', async () => {
    const cluster = await createTestCluster()
    cluster.commands.register({
      signature: 'coffee brew name=cups,type=CephInt,range=1|9',
      handler: ({ args }) => ({ output: `${args.number('cups')} cups` })
    })
    const client = await connect({
      monHost: cluster.monHost,
      key: cluster.adminKey,
      config: { no_config_file: 'true' }
    })
    try {
      expect((await client.command('coffee brew 2')).text()).to.equal('2 cups')
      expect(await rejection(client.command('coffee brew 10'), InvalidCommandError)).to.include({ argument: 'cups' })
      const fields = { prefix: 'coffee brew', cups: 'many' }
      expect(await rejection(client.command(fields as never), InvalidCommandError)).to.include({ argument: 'cups' })
    } finally {
      await client.destroy()
      await cluster.destroy()
    }
  })
})
