/*
  The model test in each of its scenarios. Each scenario asserts that its fault has happened.
*/
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleScript } from '@cephwire/build/bundle'
import { until } from '@cephwire/testing/async'
import { SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { describeWithTestbed } from '../fixture.ts'
import { Network } from '../support/network.ts'
import { EXITED, Remote } from '../support/remote.ts'
import { LocalClient } from './client.ts'
import { MDS_DELAY_MS } from './file.ts'
import { Run } from './run.ts'
import type { FileSystem } from '@cephwire/testing/ceph'
import type { Eviction } from '../support/testbed.ts'
import type { Client } from './client.ts'
import type { Scenario } from './run.ts'

const ROUNDS = sized(2, 60)
const WORKER_SOURCE = fileURLToPath(new URL('worker.ts', import.meta.url))

interface Subtree {
  readonly is_auth: boolean
  readonly dir: { readonly path: string }
}

describeWithTestbed(testbed => {
  describe(`the model of files, with libcephfs as a second client (seed ${SEED}, ${ROUNDS} rounds)`, function () {
    let root: string
    let seed: number
    beforeEach(function () {
      root = testbed.newPath()
      // Each scenario has other steps, which do not depend on the tests that are selected.
      seed = SEED * 1000 + this.currentTest!.title.length
    })

    const connect = (fs = 'first'): Promise<LocalClient> => LocalClient.connect({ conf: testbed.cluster.conf, fs })
    const idOf = (ours: Client): Promise<number> => ours.call<number>('globalId')

    async function run<Ours extends Client>(scenario: Scenario<Ours>, fileSystem = testbed.first): Promise<void> {
      const libcephfs = await testbed.mount(fileSystem)
      const faults = await new Run(scenario, {
        seed,
        rounds: ROUNDS,
        fileSystem: fileSystem.name,
        root,
        libcephfs
      }).run()
      if (scenario.fault !== undefined) expect(faults, 'the number of faults').to.be.greaterThan(0)
    }

    async function gidOf({ name }: FileSystem): Promise<number> {
      const { mdsmap } = await testbed.cluster.ask(`fs get ${name}`)
      return (mdsmap as { up: { mds_0: number } }).up.mds_0
    }

    it('files and snapshots equal the model in a calm cluster', () => run({ connect }))

    it('files and snapshots equal the model while modes change, xattrs are read, and the MDS is distant', async () => {
      await run({
        connect: () => LocalClient.connect({ conf: testbed.cluster.conf, fs: 'first' }, new Network(MDS_DELAY_MS)),
        touchesAttributes: true
      })
    })

    it('files and snapshots equal the model while connections are cut and messages of the MDS are lost', async () => {
      await run({
        connect,
        async fault({ network }) {
          for (const direction of ['in', 'out'] as const) {
            const before = network.accepted.mds
            await network.cut(direction)
            await until('the client reconnects to the MDS', () => Promise.resolve(network.accepted.mds > before))
          }
        }
      })
    })

    it('files and snapshots equal the model while the MDS is killed and a standby takes over', async () => {
      // libcephfs 16 does not renew its session at a reconnect, so its caps expire if three renewals in a row meet a failover.
      // It then never completes a revoke of its buffers, and the calls of all other clients on that file hang.
      await testbed.cluster.ask('fs set first session_timeout 3600')
      testbed.defer(() => testbed.cluster.ask('fs set first session_timeout 60'))
      await run({
        connect,
        period: 3,
        recoversSizes: true,
        failsOver: true,
        async fault(ours) {
          const gid = await gidOf(testbed.first)
          await testbed.first.failOver()
          expect(await gidOf(testbed.first), 'the gid of rank 0').not.to.equal(gid)
          expect(await testbed.sessionOf(await idOf(ours)), 'our session at the new MDS').to.include({ state: 'open' })
        }
      })
    })

    it('files and snapshots equal the model while a second rank starts and directories are exported', async () => {
      const { second } = testbed
      const admin = await testbed.mount(second)
      let importedCaps = 0
      const exportTo = async (rank: number, path: string): Promise<void> => {
        await admin.call('setXattr', path, 'ceph.dir.pin', String(rank))
        await until(`rank ${rank} has imported ${path}`, async () => {
          const subtrees = (await second.admin(rank, 'get subtrees')) as Subtree[]
          return subtrees.some(subtree => subtree.is_auth && subtree.dir.path === path)
        })
      }
      const fault = async (ours: Client, count: number): Promise<void> => {
        // Only `test:full` stops the rank again.
        if (count % 20 === 19) {
          for (const name of ['a', 'b']) await exportTo(0, `${root}/${name}`)
          return await second.setRanks(1)
        }
        await second.setRanks(2)
        await Promise.all([exportTo((count + 1) % 2, `${root}/a`), exportTo((count >> 1) % 2, `${root}/b`)])
        // The steps go on during the fault, so one of our files is soon open there.
        const hasCaps = async (): Promise<boolean> =>
          (importedCaps += (await testbed.sessionOf(await idOf(ours), second, 1))?.num_caps ?? 0) > 0
        if (count === 0) await until('we have a cap of rank 1', hasCaps)
      }
      await run({ connect: () => connect(second.name), period: 2, fault, hasTwoRanks: true }, second)
      expect(importedCaps, 'our caps at rank 1').to.be.greaterThan(0)
    })

    it('files and snapshots equal the model while our client is evicted and replaced', async () => {
      let outcome: Eviction | undefined
      await run({
        connect,
        period: 2,
        lossCode: 'ERR_CEPH_FS_EVICTED',
        recoversSizes: true,
        fault: async ours => void (outcome = await testbed.evict(await idOf(ours))),
        hasCrashed: () => outcome === 'crashed'
      })
    })

    it('files and snapshots equal the model while an OSD is killed and restarts', async () => {
      const { cluster, first } = testbed
      const upFrom = async (osd: number): Promise<number> => {
        const { up, up_from: epoch } = (await cluster.ask(`osd info osd.${osd}`)) as { up: number; up_from: number }
        return up === 1 ? epoch : 0
      }
      await run({
        connect,
        period: 6,
        async fault({ network }, count) {
          const osd = Number((await cluster.ask(`osd map ${first.dataPool} object-${count}`))['acting_primary'])
          const [epoch, connections] = [await upFrom(osd), network.accepted.osd]
          await cluster.restart(`osd.${osd}`, 'SIGKILL')
          await until(`osd.${osd} is up again`, async () => (await upFrom(osd)) > epoch, { interval: 100 })
          await until(`the client reconnects to osd.${osd}`, () => Promise.resolve(network.accepted.osd > connections))
        }
      })
    })

    it('files and snapshots equal the model in an erasure-coded data pool', async () => {
      const pool = testbed.first.erasureCodedPool!
      await run({ connect, pool })
      const { stdout } = await testbed.cluster.rados(['--pool', pool, 'ls'])
      expect(stdout.toString(), 'the objects of the pool').to.match(/^[0-9a-f]+\.00000001$/m)
    })

    it('files and snapshots equal the model while our process is killed with SIGKILL and replaced', async () => {
      const worker = join(testbed.cluster.dir, 'worker.mjs')
      await bundleScript(WORKER_SOURCE, worker)
      let id = 0
      let abandonedCaps = 0
      await run<Remote>({
        async connect() {
          const remote = new Remote(
            spawn(process.execPath, [worker, testbed.cluster.conf], { stdio: ['pipe', 'pipe', 'inherit'] })
          )
          id = await idOf(remote)
          return remote
        },
        period: 2,
        lossCode: EXITED,
        recoversSizes: true,
        async fault(ours) {
          await ours.kill()
          expect(ours.child.signalCode).to.equal('SIGKILL')
          abandonedCaps += (await testbed.sessionOf(id))!.num_caps
          // The MDS would evict the client itself after the session timeout, which is at least 30 s.
          await testbed.evict(id)
        }
      })
      expect(abandonedCaps, 'the caps of the killed processes').to.be.greaterThan(0)
    })
  })
})
