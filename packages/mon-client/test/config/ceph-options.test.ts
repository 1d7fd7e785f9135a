import { inspect } from 'node:util'
import { ConfigError, resolveConfig } from '@cephwire/mon-client'
import { expect } from 'chai'
import type { CephOptions } from '@cephwire/mon-client'

/** The client adds the monitors' database through this internal method. */
type WithDatabase = CephOptions & { withDatabase(database: ReadonlyMap<string, string>): CephOptions }

async function optionsOf(args: string, database: Record<string, string> = {}): Promise<CephOptions> {
  const { options } = await resolveConfig({ monHost: 'a' }, { CEPH_ARGS: `--no-config-file ${args}` })
  return (options as WithDatabase).withDatabase(new Map(Object.entries(database)))
}

describe('CephOptions', () => {
  it('a local option wins over the database even if it is empty, and the database wins over --default-NAME', async () => {
    const args = '--client-fs= --client-snapdir=.s --default-client-mountpoint=/d --default-client-metadata=a=b'
    const options = await optionsOf(args, { client_fs: 'b', client_snapdir: '.m', client_mountpoint: '/home/$id' })
    const names = options.names().filter(name => name.startsWith('client_'))
    expect(names.map(name => [name, options.get(name), options.sourceOf(name)])).to.deep.equal([
      ['client_fs', '', 'CEPH_ARGS'],
      ['client_metadata', 'a=b', 'default'],
      ['client_mountpoint', '/home/admin', 'mon'],
      ['client_snapdir', '.s', 'CEPH_ARGS']
    ])
  })

  it('the options host and run_dir are the values of $host and $run_dir', async () => {
    const options = await optionsOf('--host=web1 --run-dir=/r --keyring=$run_dir/$host')
    expect(options.get('keyring')).to.equal('/r/web1')
  })

  it("CephOptions parses Ceph's booleans, integers, sizes and times", async () => {
    const options = await optionsOf('', { no: 'False', yes: '2', k: '2K', minus: '-1', span: '1m', float: '0.5' })
    expect([options.boolean('no'), options.boolean('yes'), options.boolean('unset')]).to.deep.equal([
      false,
      true,
      undefined
    ])
    expect([options.integer('k'), options.size('k'), options.integer('minus', -1)]).to.deep.equal([2000, 2048, -1])
    expect([options.duration('span'), options.duration('float')]).to.deep.equal([60_000, 500])
  })

  it('an invalid value throws a ConfigError with its source, but counts as unset in the database', async () => {
    const options = await optionsOf('--objecter-inflight-ops=-1', { rados_osd_op_timeout: 'soon' })
    expect(() => options.integer('objecter_inflight_ops')).to.throw(ConfigError, 'objecter_inflight_ops (CEPH_ARGS)')
    expect(options.duration('rados_osd_op_timeout')).to.equal(undefined)
  })

  it('CephOptions does not return the key, and shows no value when it is inspected', async () => {
    const options = await optionsOf('--key=secret', { rgw_keystone_admin_password: 'secret' })
    expect(options.get('key')).to.equal(undefined)
    expect(inspect(options, { showHidden: true, depth: 9 }) + JSON.stringify(options)).not.to.include('secret')
  })
})
