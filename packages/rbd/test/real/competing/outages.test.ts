/*
  A client forwards operations to the owner of the exclusive lock, and loses its connections or the OSD of the header meanwhile.
  As soon as a call has returned, the owner undoes it. A copy of the request that ran later would show in the image.
*/
import { setTimeout as sleep } from 'node:timers/promises'
import { settleAll } from '@cephwire/internal'
import { connect } from '@cephwire/rados'
import { createRandom } from '@cephwire/testing/random'
import { sampled, SEED, sized } from '@cephwire/testing/sweep'
import { NotifyOp } from '../../../src/lock/watch-notify.ts'
import { describeWithTestbed, OSDS } from './fixture.ts'
import type { Rbd } from '@cephwire/rbd'
import type { Testbed } from './fixture.ts'

const ROUNDS = sized(1, 3)
const OBJECT_BYTES = 4096
/** Size of the image. Without an object map, a shrink sends an op for each object, and outlasts a reconnect. */
const SIZE = 1500 * OBJECT_BYTES
const SMALL = 8 * OBJECT_BYTES
/** One-way delay in milliseconds of a client that only watches. Each notification waits for it, and so does the next request. */
const WATCHER_DELAY_MS = 100

/** A client of this package or of librbd that has the image open. */
interface Party {
  readonly resize: (size: number) => Promise<unknown>
  readonly createSnapshot: (name: string) => Promise<unknown>
  readonly removeSnapshot: (name: string) => Promise<unknown>
  /** Writes one byte with the value 1. */
  readonly write: (offset: number) => Promise<unknown>
  readonly close: () => Promise<unknown>
}

async function openWithOurs(rbd: Rbd, spec: string, quiesce: 'required' | 'ignore-error'): Promise<Party> {
  const image = await rbd.open(spec, { writable: true })
  return {
    resize: size => image.resize(size, { allowShrink: true }),
    createSnapshot: name => image.createSnapshot(name, { quiesce }),
    removeSnapshot: name => image.removeSnapshot(name),
    write: offset => image.write(Buffer.of(1), { offset }),
    close: () => image.close()
  }
}

const openWithLibrbd = ({ withLibrbd }: Testbed, image: string): Party => ({
  resize: size => withLibrbd({ type: 'resize', image, size }),
  createSnapshot: snapshot => withLibrbd({ type: 'createSnapshot', image, snapshot }),
  removeSnapshot: snapshot => withLibrbd({ type: 'removeSnapshot', image, snapshot }),
  write: offset =>
    withLibrbd({ type: 'write', image, requests: [{ type: 'write', offset, length: 1, tag: 0 }], isConcurrent: false }),
  close: () => withLibrbd({ type: 'close', image })
})

/** Runs a call, and starts `disturb` when a watcher of the header sees a notification with the given opcode. Returns as soon as the call has. */
async function disturbed(
  { cluster }: Testbed,
  oid: string,
  op: number,
  call: () => Promise<unknown>,
  disturb: () => Promise<unknown>
): Promise<{ readonly ended: Promise<unknown> }> {
  const rados = await connect({ conf: cluster.conf })
  const watch = (await rados.openPool('rbd')).watch(oid)
  let ended: Promise<unknown> | undefined
  const listen = async (): Promise<void> => {
    for await (const event of watch) if (event.kind === 'notify' && event.payload[6] === op) ended ??= disturb()
  }
  try {
    await watch.ready()
    listen().catch(() => undefined)
    await call()
    if (ended === undefined) throw new Error(`The call has sent no notification ${op}`)
  } catch (error) {
    await rados.close()
    throw error
  }
  return { ended: settleAll([ended, rados.close()]) }
}

const CASES = [
  { owner: 'cephwire', requester: 'cephwire', outage: 'a reset' },
  { owner: 'librbd', requester: 'cephwire', outage: 'a reset' },
  { owner: 'cephwire', requester: 'librbd', outage: 'an OSD restart' },
  { owner: 'cephwire', requester: 'cephwire', outage: 'an OSD restart' },
  { owner: 'librbd', requester: 'cephwire', outage: 'an OSD restart' }
] as const

describeWithTestbed('An outage during a forwarded operation', testbed => {
  // The first case is always run: it is fast, and covers both sides.
  for (const each of [CASES[0], ...sampled(CASES.slice(1), 4)]) {
    const index = CASES.indexOf(each)
    it(`a shrink and a snapshot that ${each.requester} forwards to ${each.owner} take effect once despite ${each.outage} (seed ${SEED}, ${ROUNDS} rounds)`, async () => {
      const random = createRandom(SEED * CASES.length + index)
      const connectAt = (delay: number): Promise<Rbd> => testbed.connectWithDelays(Array<number>(OSDS).fill(delay))
      const features = ['layering', 'exclusive-lock'] as const
      const { spec, id } = await testbed.rbd.create(`rbd/outage${index}`, SIZE, { objectSize: OBJECT_BYTES, features })
      const oid = `rbd_header.${id}`
      // On a busy machine, the restart of an OSD can outlast the 10 s of a quiesce.
      const quiesce = each.outage === 'an OSD restart' ? 'ignore-error' : 'required'
      const open = async (kind: 'cephwire' | 'librbd', rbd: Rbd): Promise<Party> =>
        kind === 'librbd' ? openWithLibrbd(testbed, spec) : openWithOurs(rbd, spec, quiesce)
      const requesterClient = await connectAt(0)
      const owner = await open(each.owner, await connectAt(3 + random.below(3)))
      const requester = await open(each.requester, requesterClient)
      const watcher = await (await connectAt(WATCHER_DELAY_MS)).open(spec, { watch: true })
      const disturb = async (): Promise<void> => {
        await sleep(random.below(2 * WATCHER_DELAY_MS))
        await (each.outage === 'a reset' ? testbed.resetConnections(requesterClient) : testbed.restartPrimary(oid))
      }

      for (let round = 0; round < ROUNDS; round++) {
        const offset = SMALL + random.below(SIZE - SMALL)
        await owner.write(0)
        const shrink = await disturbed(testbed, oid, NotifyOp.AsyncProgress, () => requester.resize(SMALL), disturb)
        await owner.resize(SIZE)
        await owner.write(offset)
        await shrink.ended
        // An owner runs the requests of one kind in order, so these calls end after any copy of the earlier ones.
        await requester.resize(SIZE)

        const snapshot = await disturbed(
          testbed,
          oid,
          NotifyOp.SnapCreate,
          () => requester.createSnapshot('s'),
          disturb
        )
        await owner.removeSnapshot('s')
        await snapshot.ended
        await requester.createSnapshot('last')
        await owner.removeSnapshot('last')
        await testbed.expectViews(
          spec,
          new Map([
            [
              '',
              Buffer.alloc(SIZE)
                .fill(1, 0, 1)
                .fill(1, offset, offset + 1)
            ]
          ])
        )
      }
      await Promise.all([owner.close(), requester.close(), watcher.close()])
    })
  }
})
