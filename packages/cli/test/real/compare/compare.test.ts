import { sampled } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { differencesOf, titleOf } from './command.ts'
import { prepare } from './prepare.ts'
import { differing, SideBySide } from './side-by-side.ts'
import { commandsOf, groups } from './table/index.ts'
import type { Cluster } from '@cephwire/testing/ceph'
import type { Command, Part } from './command.ts'
import type { Pair } from './side-by-side.ts'

/** Maximum number of attempts for a read-only command whose output changed between the two programs' runs. */
const MAX_ATTEMPTS = 10
/** Ceph programs that the test cluster needs. */
const programs = ['ceph', 'ceph-mon', 'ceph-mgr', 'ceph-osd'] as const
/** Number of commands run concurrently. Each `ceph` process is CPU-bound for most of its life. */
const CONCURRENCY = 3

for (const release of releasesUnderTest()) {
  describeWithCeph(`cephwire compared with ceph, command by command (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let sideBySide: SideBySide

    before(async () => {
      // Short paxos intervals make writes fast. The manager sends a beacon on every tick.
      const paxos = { paxos_propose_interval: '0.01', paxos_min_wait: '0.01' }
      const settings = { ...paxos, mgr_tick_period: '5', mon_mgr_beacon_grace: '300' }
      cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 3, settings })
      await prepare(cluster)
      // Every tick also gives the pgmap a new version and timestamp. Both programs must query between two ticks, and on a
      // busy machine their queries are up to 7 s apart. The start of the cluster waits for ticks, so the configured period
      // is shorter. A manager that is restarted after a crash returns to it.
      await cluster.admin('mgr.x', 'config set', { var: 'mgr_tick_period', val: ['30'] })
      sideBySide = new SideBySide(cluster)
    })
    after(() => cluster.stop())

    // The commands of a group that changes the cluster depend on each other, so a sample has all of them or none.
    const changing = sampled(
      groups.filter(group => !group.repeatable),
      4
    )
    for (const group of [...groups.filter(group => group.repeatable), ...changing]) {
      describe(group.title, () => {
        const commands = sampled(commandsOf(group, release), group.repeatable ? 8 : 1)
        const ahead = new Map<Command, Pair>()

        before(async () => {
          if (!group.repeatable) return
          const waiting = [...commands]
          const work = async (): Promise<void> => {
            for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
              ahead.set(next, await sideBySide.together(next))
            }
          }
          await Promise.all(Array.from({ length: CONCURRENCY }, work))
        })

        for (const [index, command] of commands.entries()) {
          it(titleOf(command, release), async () => {
            const expected = differencesOf(command, release)
            let pair = ahead.get(command)
            // The second program sees the effects of the first, so alternate which one goes first.
            pair ??= await sideBySide.inTurn(command, index % 2 === 0 ? 'ceph' : 'cephwire')
            for (let tries = 1; group.repeatable && tries < MAX_ATTEMPTS && !asExpected(pair, expected); tries++) {
              // `ceph` is slow to start but ends soon after its query, so the two queries are closest if it goes first.
              pair = await sideBySide.inTurn(command, 'ceph')
            }
            const parts = differing(pair)
            const kept = parts.filter(part => !expected.includes(part))
            for (const part of kept) expect(pair.cephwire[part], part).to.equal(pair.ceph[part])
            expect(parts, 'what differs').to.have.members(expected)
          })
        }
      })
    }
  })
}

function asExpected(pair: Pair, expected: readonly Part[]): boolean {
  return differing(pair).every(part => expected.includes(part))
}
