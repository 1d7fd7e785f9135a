/*
  The commands of an operator, on a real cluster and on a test monitor that starts from the same osdmap.
*/
import { isDeepStrictEqual } from 'node:util'
import { connect, custom, MonCommandError } from '@cephwire/mon-client'
import { createTestMonitor } from '@cephwire/test-monitor'
import { until } from '@cephwire/testing/async'
import { describeWithCeph, isAtLeast, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import { expectDrainTestsToPass } from '../support/drain-recipe.ts'
import { operatorScripts } from './operator-scripts.ts'
import type { MonClient } from '@cephwire/mon-client'
import type { TestCluster } from '@cephwire/test-monitor'
import type { Cluster } from '@cephwire/testing/ceph'
import type { Step } from './operator-scripts.ts'

const settings = {
  // The manager creates a pool of its own once there are so many OSDs.
  osd_pool_default_size: '10',
  mgr_stats_period: '1',
  osd_mon_report_interval: '1',
  // With a log this short, a PG that moves needs backfill.
  osd_min_pg_log_entries: '1',
  osd_max_pg_log_entries: '2',
  osd_pg_log_trim_min: '1',
  osd_delete_sleep_hdd: '0',
  osd_delete_sleep_hybrid: '0',
  osd_delete_sleep_ssd: '0',
  mon_debug_no_require_bluestore_for_ec_overwrites: 'true'
}

/** Commands whose replies follow the manager's statistics, which lag. */
const LAGGING = /^(pg ls|osd ok-to-stop|osd safe-to-destroy|health)/

/** Commands after which a PG can lack a replica. Ceph then uses a stray copy that an OSD has not deleted yet. */
const REMOVING = /^osd (out|down)$/

const withoutTimes = (text: string): string => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+\+0000/g, 'TIME')

/** Returns the reply to a command, without what depends on the history or the host of a cluster. */
async function replyOf(mon: MonClient, { prefix, args, compare }: Step): Promise<object> {
  const reply = await mon.command(custom({ prefix, ...args })).catch((error: unknown) => {
    if (error instanceof MonCommandError) return error
    throw error
  })
  const status = withoutTimes(reply.status)
  const code = reply instanceof MonCommandError ? reply.code : 'ok'
  if (compare === undefined) return { code, status, output: withoutTimes(reply.output.toString()) }
  return { code, status, output: compare(reply.output.toString()) }
}

for (const release of releasesUnderTest()) {
  describeWithCeph(`an operator's commands (${release})`, { release, programs: ['ceph-mgr', 'ceph-osd'] }, () => {
    let cluster: Cluster
    let fake: TestCluster
    let real: MonClient
    let mock: MonClient

    async function isClean(): Promise<boolean> {
      const { pg_stats: pgs = [] } = (await real.command({ prefix: 'pg ls' })).json()
      return pgs.length === 8 && pgs.every(({ state, acting }) => state === 'active+clean' && acting.length === 3)
    }

    async function hasNoStrays(): Promise<boolean> {
      const states = await Promise.all([0, 1, 2, 3].map(id => cluster.admin(`osd.${id}`, 'status')))
      return (states as { num_pgs: number }[]).reduce((copies, osd) => copies + osd.num_pgs, 0) === 8 * 3
    }

    before(async () => {
      cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 4, settings })
      real = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
      await real.command({ prefix: 'osd pool create', pool: 'data', pg_num: 8, size: 3 })
      await real.command('osd pool set data min_size 2')
      await real.command('osd crush rm-device-class all')
      await until('the PGs are clean', isClean)
      fake = await createTestMonitor({ managers: 1, fsid: cluster.fsid })
      const { output } = await real.command('osd getmap')
      fake.state.osdmap.set(output, (await real.command({ prefix: 'osd dump' })).json().epoch)
      mock = await connect({ monHost: fake.monHost, key: fake.adminKey })
    })
    after(async () => {
      await Promise.all([real.close(), mock.close()])
      await Promise.all([cluster.stop(), fake.close()])
    })

    for (const [subject, steps] of Object.entries<readonly Step[]>(operatorScripts)) {
      it(`the test monitor replies like Ceph to the commands for ${subject}`, async () => {
        const differing: Record<'real' | 'mock', object[]> = { real: [], mock: [] }
        for (const step of steps) {
          if (REMOVING.test(step.prefix)) await until('the OSDs have deleted their stray copies of PGs', hasNoStrays)
          const differs = step.differsSince !== undefined && isAtLeast(release, step.differsSince)
          const ask = async (mon: MonClient): Promise<object> => {
            const reply = await replyOf(mon, step)
            return {
              command: JSON.stringify([step.prefix, step.args]),
              ...reply,
              ...(differs && { status: '', output: '' })
            }
          }
          const ours = await ask(mock)
          let theirs = await ask(real)
          if (LAGGING.test(step.prefix) && !isDeepStrictEqual(theirs, ours)) {
            // If they never agree, the assertion below shows the difference.
            const agree = async (): Promise<boolean> => isDeepStrictEqual((theirs = await ask(real)), ours)
            await until(`Ceph agrees on ${step.prefix}`, agree, { timeout: 60_000 }).catch(() => undefined)
          }
          if (isDeepStrictEqual(theirs, ours)) continue
          differing.mock.push(ours)
          differing.real.push(theirs)
        }
        expect(differing.mock).to.deep.equal(differing.real)
      })
    }

    it('the tests of the reconciler in docs/recipes/drain.md pass with a real cluster', async () => {
      await until('the PGs are clean', isClean)
      const bench = await cluster.rados('-p data bench 60 write -b 4096 --max-objects 128 --no-cleanup'.split(' '))
      expect(bench.code, bench.stderr).to.equal(0)
      await real.command('osd pool set data min_size 3')
      const isRefused = (): Promise<boolean> =>
        real.command('osd ok-to-stop 0').then(
          () => false,
          (error: unknown) => error instanceof MonCommandError && error.code === 'EBUSY'
        )
      await until('the manager knows the min_size', async () => (await isClean()) && isRefused())
      await expectDrainTestsToPass(cluster.conf)
    })
  })
}
