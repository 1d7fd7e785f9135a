import { setTimeout as sleep } from 'node:timers/promises'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { runProgram } from '@cephwire/tools/examples'
import { expect } from 'chai'
import type { Cluster } from '@cephwire/tools/ceph'

/** How many names two processes want at the same time. */
const NAMES = 6

/**
 * Creates one thing after the other, and prints of each whether it was the one to do so. Who comes too late goes on at once:
 * so two processes always want the same thing.
 */
const program = `
import { connect } from '@cephwire/mon-client'

const [kind, count] = process.argv.slice(-2)
const mon = await connect()
const [{ poolnum }] = (await mon.command({ prefix: 'osd lspools', format: 'json' })).json()
for (let i = 0; i < Number(count); i++) {
  const name = kind + i
  const creating = kind.startsWith('pool') ? mon.pools.create(name) : mon.pools.createSnapshot(poolnum, name)
  console.log(await creating.then(() => 'created', error => error.code ?? error.stack))
}
await mon.close()
`

for (const release of releasesUnderTest()) {
  describeWithCeph(`pools and their snapshots (${release})`, { release }, function () {
    this.timeout(300_000)
    let cluster: Cluster
    before(async () => {
      cluster = await startCluster({ release, monitors: 3, settings: { osd_pool_default_pg_num: '1' } })
      await cluster.ceph(['osd', 'pool', 'create', 'data', '1'])
    })
    after(() => cluster.stop())

    /** @returns by name, what two processes have printed of it */
    async function createTwice(kind: string): Promise<readonly (readonly string[])[]> {
      const env = { CEPH_CONF: cluster.conf }
      const running = [1, 2].map(() => runProgram(program, { args: [kind, String(NAMES)], env }).ended)
      const [first, second] = (await Promise.all(running)).map(({ stdout, stderr }) => {
        expect(stderr).to.equal('')
        return stdout.trim().split('\n')
      })
      return Array.from({ length: NAMES }, (_, i) => [first![i]!, second![i]!].sort())
    }

    /** Right after an election nobody can tell who took a snapshot. */
    async function waitForCalm(): Promise<void> {
      const seconds = 5
      for (let age = 0; age < seconds; await sleep(500)) {
        const { stdout } = await cluster.ceph(['quorum_status', '--format', 'json'])
        age = (JSON.parse(stdout.toString()) as { readonly quorum_age: number }).quorum_age
      }
    }

    for (const kind of ['pool', 'snap']) {
      it(`are created by one of two processes that want the same ${kind}`, async () => {
        await waitForCalm()
        const each = await createTwice(kind)
        expect(each).to.deep.equal(each.map(() => ['EEXIST', 'created']))
      })

      it(`are created by somebody when sessions are lost (${kind})`, async () => {
        const failEvery = (count: number): Promise<unknown> =>
          Promise.all(
            cluster.monitors.map(monitor =>
              monitor.admin('config set', { var: 'ms_inject_socket_failures', val: [String(count)] })
            )
          )
        await failEvery(60)
        try {
          const each = await createTwice(`${kind}-lost`)
          // Nobody can tell who took a snapshot if both have lost their sessions.
          expect(each.filter(results => !results.includes('created'))).to.deep.equal([])
          if (kind === 'pool') expect(each).to.deep.equal(each.map(() => ['EEXIST', 'created']))
        } finally {
          await failEvery(0)
        }
      })
    }

    it('leave nothing of how it was found out', async () => {
      const pools = (await cluster.ceph(['osd', 'pool', 'ls', 'detail'])).stdout.toString()
      expect(pools).to.include("'pool0'").and.not.include('target_size_bytes')
    })
  })
}
