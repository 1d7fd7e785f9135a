import { createTestCluster } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { connect } from '../../src/connect.js'
import { TargetError, MonClientClosedError, MonTimeoutError } from '../../src/errors.js'
import { rejection } from '../support/canary.js'
import type { TestCluster } from '@cephwire/test-monitor'
import type { MonClient } from '../../src/client.js'

interface Answer {
  readonly mon_status: { readonly name: string; readonly state: string }
}

describe('ping()', () => {
  let cluster: TestCluster
  let client: MonClient

  before(async () => {
    cluster = await createTestCluster()
  })
  after(() => cluster.destroy())
  beforeEach(async () => {
    client = await connect({ monHost: cluster.monHost, key: cluster.adminKey, config: { no_config_file: 'true' } })
  })
  afterEach(() => client.close())

  it('ping() returns the status of each monitor without disturbing the session', async () => {
    const { globalId } = client
    for (const name of ['a', 'mon.b', 'c']) {
      const { mon_status: status } = (await client.ping(name)) as Answer
      expect(status.name).to.equal(name.replace('mon.', ''))
      expect(['leader', 'peon']).to.include(status.state)
    }
    expect(client.globalId).to.equal(globalId)
    expect(client.state).to.equal('have_session')
  })

  it('ping() rejects with MonTimeoutError if the monitor does not reply', async () => {
    cluster.monitor('b').faults.set({ silentTypes: [2] })
    try {
      const error = await rejection(client.ping('b', { timeout: 50 }), MonTimeoutError)
      expect(error.message).to.equal('No reply to ping of mon.b within 50 ms')
    } finally {
      cluster.monitor('b').faults.clear()
    }
  })

  it('ping() rejects with the connection error if the monitor is down', async () => {
    const other = client.session!.monitor === 'c' ? 'b' : 'c'
    await cluster.monitor(other).stop()
    try {
      expect((await rejection(client.ping(other))).message).to.include('ECONNREFUSED')
    } finally {
      await cluster.monitor(other).start()
    }
  })

  it('ping() rejects with the reason of an aborted signal', async () => {
    const reason = new Error('enough')
    const controller = new AbortController()
    const ping = rejection(client.ping('a', { signal: controller.signal }))
    controller.abort(reason)
    expect(await ping).to.equal(reason)
    expect(await rejection(client.ping('a', { signal: controller.signal }))).to.equal(reason)
  })

  it('ping() rejects with TargetError for an unknown monitor, and with MonClientClosedError after close()', async () => {
    expect((await rejection(client.ping('z'), TargetError)).message).to.include('a, b, c')
    await client.close()
    await rejection(client.ping('a'), MonClientClosedError)
  })
})
