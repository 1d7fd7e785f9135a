import { once } from 'node:events'
import { custom } from '@cephwire/commands'
import { createFakeClock } from '@cephwire/messenger/testing'
import { connect } from '@cephwire/mon-client'
import { CommandFlag, createTestCluster } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { MonClientFullError, MonCommandError, MonOutcomeUnknownError, MonTimeoutError } from '../../src/errors.js'
import { rejection } from '../support/canary.js'
import type { MonClient, MonClientOptions } from '@cephwire/mon-client'
import type { CommandContext, TestCluster } from '@cephwire/test-monitor'

describe('A command of the manager', () => {
  let cluster: TestCluster
  const clients: MonClient[] = []

  const open = async (caps: Readonly<Record<string, string>>, options: MonClientOptions = {}): Promise<MonClient> => {
    const name = `client.c${clients.length}`
    const { keyText: key } = cluster.addEntity(name, { caps })
    const config = { no_config_file: 'true' }
    const client = await connect({ monHost: cluster.monHost, name, key, config, commandTimeout: 60_000, ...options })
    clients.push(client)
    return client
  }
  const all = { mon: 'allow *', mgr: 'allow *' }

  /** Registers a command as the manager's, which counts how often it runs. */
  const register = (
    signature: string,
    run: (context: CommandContext, times: number) => unknown = () => 'done'
  ): void => {
    let times = 0
    cluster.commands.register({
      signature,
      perm: 'rw',
      module: 'osd',
      flags: CommandFlag.Mgr,
      handler: async context => ({ output: (await run(context, ++times)) as string })
    })
  }

  beforeEach(async () => {
    cluster = await createTestCluster({ monitors: 1, managers: 1 })
  })
  afterEach(async () => {
    await Promise.all(clients.splice(0).map(client => client.destroy()))
    await cluster.destroy()
  })

  it('goes to the manager in each form, also for a key that may do little at the monitors', async () => {
    register('osd purge name=id,type=CephInt', ({ args }) => `purged osd.${args.number('id')}`)
    const few = await open({ mon: 'profile rbd', mgr: 'allow *' })
    const forms = [
      () => few.command('osd purge 3'),
      () => few.command('{"prefix": "osd purge", "id": 3}'),
      () => few.command({ prefix: 'osd purge', id: 3 }),
      () => few.command(custom({ prefix: 'osd purge', id: 3 })),
      () => few.mgrCommand({ prefix: 'osd purge', id: 3 })
    ]
    for (const run of forms) expect((await run()).text(), String(run)).to.equal('purged osd.3')
    const none = await open({ mon: 'allow *' })
    expect(await rejection(none.command('osd purge 3'), MonCommandError)).to.include({
      code: 'EACCES',
      prefix: 'osd purge'
    })
  })

  it('goes to the monitors if the cluster does not describe it as the manager’s', async () => {
    cluster.commands.register({ signature: 'osd df', handler: () => ({ output: 'of a monitor' }) })
    const client = await open({ mon: 'allow r' })
    expect((await client.command({ prefix: 'osd df' })).text()).to.equal('of a monitor')
  })

  it('shares one connection with all others, which ends with the client', async () => {
    register('osd df')
    register('osd echo', ({ input }) => Buffer.from(input).toString())
    const client = await open(all)
    const [manager] = cluster.managers
    await Promise.all(Array.from({ length: 1000 }, () => client.command('osd df')))
    expect((await client.command('osd echo', { input: Buffer.from('input') })).text()).to.equal('input')
    expect(manager!.connections).to.have.length(1)
    await client.destroy()
    while (manager!.connections.length > 0) await new Promise(resolve => setImmediate(resolve))
  })

  it('keeps that connection for those who ask again soon, or wait for long', async () => {
    let begin!: (answer: (text: string) => void) => void
    const begun = new Promise<(text: string) => void>(resolve => (begin = resolve))
    register('osd df', (_, times) => (times === 1 ? 'at once' : new Promise(begin)))
    const clock = createFakeClock()
    const client = await open(all, { clock, commandTimeout: 0 })
    const [manager] = cluster.managers
    const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))
    await client.command('osd df')
    await clock.advance(9000)
    const late = client.command('osd df')
    const answer = await begun
    await clock.advance(9000)
    answer('late')
    expect((await late).text()).to.equal('late')
    expect(manager!.connections).to.have.length(1)
    await clock.advance(10_000)
    while (manager!.connections.length > 0) await turn()
  })

  it('waits with no more than as many others as one of the monitors', async () => {
    const client = await open(all)
    await cluster.managers[0]!.stop()
    const end = new AbortController()
    const outcomes = Array.from({ length: 16_385 }, () =>
      client.mgrCommand('osd df', { signal: end.signal }).catch((error: unknown) => error)
    )
    expect(await outcomes.at(-1)).to.be.instanceOf(MonClientFullError)
    end.abort('enough')
    expect(new Set(await Promise.all(outcomes.slice(0, -1)))).to.deep.equal(new Set(['enough']))
  })

  it('is run by the next manager if the one that has it fails over, unless it must not run twice', async () => {
    const second = await cluster.addManager()
    let begun = (): void => undefined
    const both = new Promise<void>(resolve => (begun = resolve))
    register('osd df', ({ signal }, times) => {
      if (times === 2) begun()
      return times <= 2 ? once(signal, 'abort') : `run ${times}`
    })
    const client = await open(all)
    const again = client.command('osd df')
    const twice = rejection(client.command('osd df', { resend: false }), MonOutcomeUnknownError)
    await both
    await cluster.managers[0]!.stop()
    expect((await again).text()).to.equal('run 3')
    await twice
    expect(second.connections).to.have.length(1)
  })

  it('waits for a manager, and says within its time that there is none', async () => {
    register('osd df')
    const client = await open(all)
    await cluster.managers[0]!.stop()
    const error = await rejection(client.command('osd df', { timeout: 500 }), MonTimeoutError)
    expect(error).to.include({ reason: 'no-mgr', mayHaveExecuted: false })
    expect(error.message).to.include('start ceph-mgr')
    const waiting = client.command('osd df')
    await cluster.managers[0]!.start()
    expect((await waiting).text()).to.equal('done')
  })

  it('goes through the monitors for a client to which they do not show the managers', async () => {
    register('osd df')
    const client = await open({ mon: 'allow command "osd df"', mgr: 'allow *' })
    expect((await client.command('osd df')).text()).to.equal('done')
    expect((await client.command('osd df')).text()).to.equal('done')
    const refused = await open({ mon: 'allow command "osd tree"', mgr: 'allow *' })
    expect(await rejection(refused.command('osd df'), MonCommandError)).to.include({ code: 'EACCES' })
    expect(cluster.managers[0]!.connections).to.have.length(0)
  })

  it('ends with the signal, and with the client', async () => {
    register('osd df', ({ signal }) => once(signal, 'abort'))
    const client = await open(all)
    const reason = new Error('enough')
    const giveUp = new AbortController()
    const given = rejection(client.command('osd df', { signal: giveUp.signal }))
    const closed = rejection(client.command('osd df'))
    while (cluster.managers[0]!.connections.length === 0) await new Promise(resolve => setImmediate(resolve))
    giveUp.abort(reason)
    expect(await given).to.equal(reason)
    await client.destroy()
    expect(await closed).to.include({ code: 'ERR_CEPH_MON_CLIENT_CLOSED' })
    expect(await rejection(client.command('osd df'))).to.include({ code: 'ERR_CEPH_MON_CLIENT_CLOSED' })
  })
})
