import { connect } from '@cephwire/mon-client'
import { createTestCluster } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { MonConfig } from '../../src/config/mon-config.js'
import { resolveConfig } from '../../src/config/resolve-config.js'
import type { MonClientOptions, ResolvedConfig } from '@cephwire/mon-client'

async function configOf(
  options: MonClientOptions,
  ...pushed: readonly Readonly<Record<string, string>>[]
): Promise<ResolvedConfig> {
  const monConfig = new MonConfig(await resolveConfig({ monHost: 'a', ...options }, { CEPH_ARGS: '--no-config-file' }))
  for (const options of pushed) monConfig.put({ version: undefined, value: new Map(Object.entries(options)) })
  return monConfig.config
}

const database = {
  rados_mon_op_timeout: '7',
  ms_client_mode: 'secure',
  mon_client_hunt_parallel: '2',
  mon_client_hunt_interval: '5',
  mon_client_ping_interval: '1',
  mon_client_ping_timeout: '4',
  osd_max_backfills: '3'
}

describe('MonConfig', () => {
  it('rbdOptions has the rbd_* options of the client and of the latest database, and those of the client win', async () => {
    const config = { 'rbd-default-order': '20', rbd_default_data_pool: '' }
    const pushed = { rbd_default_order: '16', rbd_default_data_pool: 'ec', rbd_cache: 'false', osd_max_backfills: '3' }
    expect((await configOf({ config }, { rbd_default_pool: 'old' }, pushed)).rbdOptions).to.deep.equal({
      rbd_default_order: '20',
      rbd_default_data_pool: '',
      rbd_cache: 'false'
    })
  })

  it('overrides defaults with options from the configuration database', async () => {
    const { commandTimeout, clientMsMode, hunting, keepalive, sources } = await configOf({}, database)
    expect({ commandTimeout, clientMsMode, keepalive }).to.deep.equal({
      commandTimeout: 7000,
      clientMsMode: 'secure',
      keepalive: { interval: 1000, timeout: 4000 }
    })
    expect(hunting).to.include({ interval: 5000, parallel: 2, backoff: 1.5, jitter: 0 })
    expect(sources).to.include({ commandTimeout: 'mon', 'hunting.parallel': 'mon', 'hunting.backoff': 'default' })
  })

  it('MonConfig gives locally set options precedence over the configuration database', async () => {
    const given = { commandTimeout: 9, keepalive: { timeout: 8 }, config: { mon_client_hunt_parallel: '1' } }
    const { commandTimeout, hunting, keepalive, sources } = await configOf(given, database)
    expect({ commandTimeout, keepalive }).to.deep.equal({
      commandTimeout: 9,
      keepalive: { interval: 1000, timeout: 8 }
    })
    expect(hunting).to.include({ interval: 5000, parallel: 1 })
    expect(sources).to.include({ commandTimeout: 'options', 'keepalive.timeout': 'options' })
  })

  it('MonConfig ignores startup-only options and invalid values in the configuration database', async () => {
    const strange = { ms_mon_client_mode: 'crc', client_mount_timeout: '1', fsid: 'x', rados_mon_op_timeout: 'soon' }
    expect(await configOf({}, strange)).to.deep.equal(await configOf({}))
  })

  it('MonConfig keeps ms_client_mode = secure from the configuration database even if msMode or ms_mon_client_mode is crc', async () => {
    for (const options of [{ config: { ms_mon_client_mode: 'crc' } }, { msMode: 'crc' } as const]) {
      expect(await configOf(options, database)).to.include({ msMode: 'crc', clientMsMode: 'secure' })
      expect(await configOf(options, database, {})).to.deep.equal(await configOf(options))
    }
    expect(await configOf({ config: { ms_client_mode: 'crc' } }, database)).to.include({ clientMsMode: 'crc' })
    expect(await configOf({ msMode: 'secure' }, { ms_client_mode: 'crc' })).to.include({ clientMsMode: 'secure' })
  })

  it('MonConfig reverts to the defaults when options are removed from the configuration database', async () => {
    expect(await configOf({}, database, {})).to.deep.equal(await configOf({}))
  })
})

describe('MonClient#config', () => {
  it('client.config reflects options set with `ceph config set`, unless no_mon_config is set', async () => {
    const cluster = await createTestCluster({ monitors: 1 })
    const { monHost, adminKey: key } = cluster
    const [client, other] = await Promise.all([
      connect({ monHost, key }),
      connect({ monHost, key, config: { no_mon_config: 'true' } })
    ])
    try {
      const seen = client.watch.config()
      const set = { prefix: 'config set', who: 'client', name: 'rados_mon_op_timeout', value: '5' } as const
      await client.command(set)
      while ((await seen.next()).value?.get('rados_mon_op_timeout') !== '5');
      expect(client.config.commandTimeout).to.equal(5000)
      expect(other.config.commandTimeout).to.equal(60_000)
    } finally {
      await Promise.all([client.close(), other.close()])
      await cluster.destroy()
    }
  })
})
