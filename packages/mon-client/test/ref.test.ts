import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createTestCluster } from '@cephwire/test-monitor'
import { expect } from 'chai'
import type { TestCluster } from '@cephwire/test-monitor'

const program = (monHost: string, key: string, ref: boolean): string => `
  import { connect } from '@cephwire/mon-client'
  const options = ${JSON.stringify({ monHost, key, ref, config: { no_config_file: 'true' } })}
  const mon = await connect(options)
  void mon.watch.osdmap().next().then(() => mon.watch.log().next())
  console.log('connected')
`

describe('Option ref', () => {
  let cluster: TestCluster
  before(async () => void (cluster = await createTestCluster({ monitors: 1 })))
  after(() => cluster.destroy())

  /**
   * Runs a client in a child process, and kills it after a timeout. Returns its exit code or the terminating signal.
   */
  async function run({ ref, timeoutMs }: { ref: boolean; timeoutMs: number }): Promise<unknown> {
    const script = program(cluster.monHost, cluster.adminKey, ref)
    const flags = ['--conditions=@cephwire/source', '--import', '@cephwire/tools/typescript', '--input-type=module']
    const child = spawn(process.execPath, [...flags, '-e', script], {
      cwd: import.meta.dirname,
      stdio: ['ignore', 'pipe', 'inherit']
    })
    await once(child.stdout, 'data')
    const timer = setTimeout(() => child.kill(), timeoutMs)
    const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
    clearTimeout(timer)
    return code ?? signal
  }

  it('an open client keeps the process alive with ref: true', async function () {
    this.slow(20_000)
    expect(await run({ ref: true, timeoutMs: 300 })).to.equal('SIGTERM')
  })

  it('a client with ref: false lets the process exit despite an open session and watchers', async function () {
    this.slow(20_000)
    expect(await run({ ref: false, timeoutMs: 10_000 })).to.equal(0)
  })
})
