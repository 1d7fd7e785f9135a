import { AsyncLocalStorage } from 'node:async_hooks'
import { tracingChannel } from 'node:diagnostics_channel'
import { connect, custom } from '@cephwire/mon-client'
import { CommandFlag, createTestCluster } from '@cephwire/test-monitor'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import type { CommandTrace, MonClient } from '@cephwire/mon-client'
import type { TestCluster } from '@cephwire/test-monitor'

describe('the tracing channel ceph:mon:command', () => {
  const channel = tracingChannel<CommandTrace>('ceph:mon:command')
  const storage = new AsyncLocalStorage<string>()
  let cluster: TestCluster
  let client: MonClient
  let started: (CommandTrace & { readonly store: string | undefined })[]
  let ended: CommandTrace[]
  const ignore = (): void => undefined
  const subscribers = {
    start: (context: CommandTrace) => void started.push({ ...context, store: storage.getStore() }),
    asyncEnd: (context: CommandTrace) => void ended.push(context),
    end: ignore,
    asyncStart: ignore,
    error: ignore
  }

  before(async () => {
    cluster = await createTestCluster({ monitors: 1, managers: 1 })
    cluster.commands.register({ signature: 'coffee brew', flags: CommandFlag.Mgr, handler: () => ({ output: 'done' }) })
    client = await connect({ monHost: cluster.monHost, key: cluster.adminKey, config: { no_config_file: 'true' } })
    channel.subscribe(subscribers)
  })
  beforeEach(() => {
    started = []
    ended = []
  })
  after(async () => {
    channel.unsubscribe(subscribers)
    storage.disable()
    await client.close()
    await cluster.close()
  })

  it("a command trace starts in the caller's async context, and ends with the byte counts and the reply", async () => {
    const call = storage.run('request 1', () => client.command({ prefix: 'config-key set', key: 'k' }, { input: 'äb' }))
    expect(started).to.have.lengthOf(1)
    expect(started[0]).to.include({
      client,
      operation: 'config-key set',
      target: 'mon',
      bytesSent: 3,
      store: 'request 1'
    })
    await call
    const result = await client.command('config-key get k')
    expect(ended).to.have.lengthOf(2)
    expect(ended[1]).to.include({ operation: 'config-key get', bytesSent: 0, bytesReceived: 3, result })
  })

  it('a command trace has the prefix without arguments and the daemon that runs the command', async () => {
    await client.command('config-key set password secret')
    await client.command(custom({ prefix: 'fsid' }))
    await client.command('coffee brew')
    await client.mgrCommand('coffee brew')
    await client.tell('mon.a', 'version')
    const names = (traces: readonly CommandTrace[]): string[] => traces.map(each => `${each.target}: ${each.operation}`)
    expect(names(started)).to.deep.equal([
      'mon: config-key set',
      'mon: fsid',
      'mon: coffee',
      'mgr: coffee',
      'mon.a: version'
    ])
    expect(names(ended)).to.deep.equal([
      'mon: config-key set',
      'mon: fsid',
      'mgr: coffee brew',
      'mgr: coffee brew',
      'mon.a: version'
    ])
  })

  it('a command trace omits the arguments of a command line that is passed to tell() or mgrCommand()', async () => {
    await rejection(client.tell('mon.a', 'config set a SECRET'))
    await rejection(client.mgrCommand('coffee brew SECRET'))
    for (const traces of [started, ended]) {
      expect(traces.map(({ operation }) => operation)).to.deep.equal(['config set', 'coffee'])
    }
  })

  it('a command trace ends with the error of a failed or invalid command', async () => {
    const errors = [await rejection(client.command('config-key get missing')), await rejection(client.command(''))]
    expect(ended.map(({ error }) => error)).to.have.ordered.members(errors)
  })
})
