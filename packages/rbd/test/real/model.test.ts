import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '@cephwire/rados'
import { bundleScript } from '@cephwire/build/bundle'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { seeds, sized } from '@cephwire/testing/sweep'
import { DATA_POOL } from '../model/generator.ts'
import { Librbd } from '../model/librbd.ts'
import { hasFeature, imageOf } from '../model/model.ts'
import { runModel, prepareCluster } from '../model/run.ts'
import type { Rados } from '@cephwire/rados'
import type { Cluster } from '@cephwire/testing/ceph'
import type { Victim } from '../model/client.ts'
import type { Step } from '../model/generator.ts'
import type { Action, Model, Request } from '../model/model.ts'
import type { WorkerReply, WorkerRequest } from '../model/worker.ts'

const RUNS = sized(1, 10)

const WORKER_SOURCE = fileURLToPath(new URL('../model/worker.ts', import.meta.url))
const bundleOf = ({ dir }: Cluster): string => join(dir, 'worker.mjs')

/** Starts our process. */
async function spawnWorker(cluster: Cluster): Promise<Victim> {
  const child = fork(bundleOf(cluster), [cluster.conf], { execArgv: [] })
  const exited = once(child, 'exit')
  const next = async (isKilled = false): Promise<WorkerReply> => {
    const [reply] = (await Promise.race([once(child, 'message'), exited.then(() => [])])) as [WorkerReply?]
    if (reply?.error !== undefined)
      throw Object.assign(new Error(String(reply.error.stack)), { code: reply.error.code })
    if (reply === undefined && !(isKilled && child.signalCode === 'SIGKILL')) throw new Error('Our process has ended')
    return reply ?? {}
  }
  return {
    addr: (await next()).addr!,
    async run(job, sendLimit) {
      child.send({ job, sendLimit } satisfies WorkerRequest)
      return (await next(sendLimit !== undefined)).sends
    },
    async destroy() {
      child.kill('SIGKILL')
      await exited
    }
  }
}

/**
 * Returns whether librbd can fail its own check after an action. Its rollback and its sparsify leave changed objects marked as clean,
 * and its discard within an empty object marks that unchanged object as dirty.
 */
const librbdFlags = (action: Action): boolean =>
  action.type === 'write'
    ? action.requests.some(({ type }) => type === 'discard')
    : action.type === 'rollback' || action.type === 'sparsify'

/** Returns an action that leaves the same bytes, but writes zeros instead of discarding. */
function withoutDiscards(action: Action): Action {
  if (action.type !== 'write') return action
  const requests = action.requests.map((request): Request =>
    request.type === 'discard' ? { ...request, type: 'writeZeros' } : request
  )
  return { ...action, requests }
}

/** Keeps a race between the two clients clear of two faults of librbd. */
function adaptToLibrbd(step: Step, model: Model): Step {
  if (step.ours === undefined || step.peer === undefined) return step
  const ours = step.ours.actions[0]!
  const image = imageOf(model, ours.image)
  // A discard of librbd can invalidate the map of an image with snapshots, and a rebuild would hide a fault of ours.
  const avoidsDiscards = hasFeature(image, 'object-map') && image.snapshots.length > 0
  const actions = avoidsDiscards ? step.peer.actions.map(withoutDiscards) : step.peer.actions
  // librbd 20 can abort in ~AsyncOpTracker() if it closes an image while another client asks it for an operation.
  const keepsOpen = step.peer.keepsOpen || ours.type !== 'write'
  return { ...step, peer: { actions, keepsOpen } }
}

for (const release of releasesUnderTest()) {
  describeWithCeph(
    `Model-based test of RBD images (${release})`,
    { release, programs: ['ceph-mon', 'ceph-osd', 'python3-rbd'] },
    () => {
      let cluster: Cluster | undefined
      let rados: Rados | undefined
      let librbd: Librbd | undefined

      // A failed run leaves its images behind, and would fail each later run on the same cluster.
      beforeEach(async () => {
        const settings = {
          // memstore corrupts the data of snapshots.
          osd_objectstore: 'bluestore',
          bluestore_block_size: String(2 ** 32),
          // mClock benchmarks the disk at start-up, and both it and the default sleep delay snap trimming.
          osd_op_queue: 'wpq',
          osd_snap_trim_sleep: '0.001'
        }
        cluster = await startCluster({ release, monitors: 1, osds: 3, settings })
        await bundleScript(WORKER_SOURCE, bundleOf(cluster))
        librbd = new Librbd(cluster)
        rados = await connect({ conf: cluster.conf })
        const { mon } = rados
        const profile = ['k=2', 'm=1', 'crush-failure-domain=osd']
        await mon.command({ prefix: 'osd erasure-code-profile set', name: 'small', profile })
        const erasure = { pool_type: 'erasure', erasure_code_profile: 'small' } as const
        await mon.command({ prefix: 'osd pool create', pool: DATA_POOL, pg_num: 2, ...erasure })
        await mon.command({ prefix: 'osd pool set', pool: DATA_POOL, var: 'allow_ec_overwrites', val: 'true' })
        for (const pool of ['rbd', 'vms']) await mon.command({ prefix: 'osd pool create', pool, pg_num: 2 })
        await prepareCluster(rados)
      })
      afterEach(async () => {
        await librbd?.destroy()
        await rados?.destroy()
        await cluster?.stop()
      })

      for (const seed of seeds(RUNS)) {
        it(`images that cephwire and librbd modify at random match an in-memory reference model, even if cephwire is killed with SIGKILL (seed ${seed})`, async () => {
          const spawn = (): Promise<Victim> => spawnWorker(cluster!)
          const world = {
            rados: rados!,
            peer: librbd!,
            peerFlags: librbdFlags,
            peerLeavesWhiteouts: true,
            adapt: adaptToLibrbd,
            spawn,
            trimTimeout: 60_000
          }
          await runModel(world, { seed, steps: 24, killRate: 0.2 })
        })
      }
    }
  )
}
