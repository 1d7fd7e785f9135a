import { setTimeout as sleep } from 'node:timers/promises'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'
import type { Cluster } from '@cephwire/testing/ceph'

/** Number of names that the two processes race to create. */
const NAMES = 6

/**
 * Program that creates a series of pools or snapshots and prints `created` or the error code for each. The loser of a
 * race moves on immediately, so two instances keep competing for the same name.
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
  describeWithCeph(`pools and their snapshots (${release})`, { release }, () => {
    let cluster: Cluster
    before(async () => {
      cluster = await startCluster({ release, monitors: 3, settings: { osd_pool_default_pg_num: '1' } })
      await cluster.ask('osd pool create data 1')
    })
    after(() => cluster.stop())

    /** Runs two instances of the program concurrently and returns their sorted results for each name. */
    async function createTwice(kind: string): Promise<readonly (readonly string[])[]> {
      const env = { CEPH_CONF: cluster.conf }
      const running = [1, 2].map(() => runProgram(program, { args: [kind, String(NAMES)], env }).ended)
      const [first, second] = (await Promise.all(running)).map(({ stdout, stderr }) => {
        expect(stderr).to.equal('')
        return stdout.trim().split('\n')
      })
      return Array.from({ length: NAMES }, (_, i) => [first![i]!, second![i]!].sort())
    }

    /**
     * Waits until the quorum is five seconds old. Right after an election, a snapshot's creator cannot be determined.
     */
    async function waitForStableQuorum(): Promise<void> {
      const seconds = 5
      for (let age = 0; age < seconds; await sleep(500)) {
        age = Number((await cluster.ask('quorum_status'))['quorum_age'])
      }
    }

    it('exactly one of two processes that race to create the same snap succeeds, and the other gets EEXIST', async () => {
      await waitForStableQuorum()
      const each = await createTwice('snap')
      expect(each).to.deep.equal(each.map(() => ['EEXIST', 'created']))
    })

    for (const kind of ['pool', 'snap']) {
      it(`at least one of two processes that race to create the same ${kind} succeeds despite socket failures`, async () => {
        const failEvery = (count: number): Promise<unknown> =>
          Promise.all(
            cluster.monitors.map(monitor =>
              monitor.admin('config set', { var: 'ms_inject_socket_failures', val: [String(count)] })
            )
          )
        await failEvery(60)
        try {
          const each = await createTwice(`${kind}-lost`)
          // If both processes lost their sessions, neither can tell which of them created the snapshot.
          expect(each.filter(results => !results.includes('created'))).to.deep.equal([])
          expect(['EEXIST', 'created']).to.include.members(each.flat())
        } finally {
          await failEvery(0)
        }
      })
    }
  })
}
