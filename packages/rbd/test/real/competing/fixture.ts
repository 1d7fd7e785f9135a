import { connect as dialTcp } from 'node:net'
import { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import { expect } from 'chai'
import { Librbd } from '../../model/librbd.js'
import type { EntityAddr } from '@cephwire/codec'
import type { Rados } from '@cephwire/rados'
import type { Cluster, Release } from '@cephwire/testing/ceph'

export const OSDS = 3

/** A cluster whose pool `rbd` spreads the objects of an image over all OSDs. */
export interface Testbed {
  readonly cluster: Cluster
  /** A client without delays. */
  readonly rbd: Rbd
  /** Connects a client with a one-way delay in milliseconds for each OSD, and destroys it after the test. */
  readonly connectWithDelays: (delays: readonly number[]) => Promise<Rbd>
  /**
   * Asserts that librbd reads these snapshots, in this order, and then HEAD under the name ''. Also runs the check of
   * `rbd object-map check` on each.
   */
  readonly expectViews: (spec: string, views: ReadonlyMap<string, Buffer>) => Promise<void>
}

const start = fixture(async (release: Release, defer) => {
  // memstore corrupts the data of snapshots.
  const settings = { osd_op_queue: 'wpq' }
  const cluster = await startCluster({ release, monitors: 1, osds: OSDS, objectstore: 'bluestore', settings })
  defer(() => cluster.stop())
  const librbd = new Librbd(cluster)
  defer(() => librbd.destroy())
  const rados = await connect({ conf: cluster.conf })
  defer(() => rados.destroy())
  // A single PG would execute the ops on all objects in the order in which they are sent.
  await rados.mon.command({ prefix: 'osd pool create', pool: 'rbd', pg_num: 32 })
  const rbd = new Rbd(rados)
  await rbd.initPool('rbd')
  const { osds } = (await rados.mon.command({ prefix: 'osd dump' })).json()
  const osdByAddr = new Map(
    osds.flatMap(({ osd, public_addrs }) => public_addrs.addrvec.map(({ addr }) => [addr, osd]))
  )
  return { cluster, librbd, rbd, osdByAddr }
})

/** Returns a connection that delays the bytes in both directions. */
function dialWithDelay({ host, port }: EntityAddr, delay: number): Duplex {
  const socket = dialTcp({ host, port, noDelay: true })
  if (delay === 0) return socket
  // Timers of equal duration fire in the order in which they were set.
  const delayed = (deliver: () => unknown): void => void sleep(delay, undefined, { ref: false }).then(deliver)
  const stream = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      const copy = Buffer.from(chunk)
      delayed(() => socket.write(copy))
      done()
    },
    destroy(error, done) {
      socket.destroy()
      done(error)
    }
  })
  socket.on('data', chunk => delayed(() => stream.push(chunk)))
  socket.on('end', () => delayed(() => stream.push(null)))
  socket.on('error', error => stream.destroy(error))
  return stream
}

/** Declares a suite for each release. The testbed is valid only during a test. */
export function describeWithTestbed(title: string, declare: (testbed: Testbed) => void): void {
  for (const release of releasesUnderTest()) {
    describeWithCeph(`${title} (${release})`, { release, programs: ['ceph-mon', 'ceph-osd', 'python3-rbd'] }, () => {
      let shared: Awaited<ReturnType<typeof start>>
      const clients: Rados[] = []
      before(async () => void (shared = await start(release)))
      afterEach(() => Promise.all(clients.splice(0).map(client => client.destroy())))

      declare({
        get cluster() {
          return shared.cluster
        },
        get rbd() {
          return shared.rbd
        },
        async connectWithDelays(delays) {
          const dial = (addr: EntityAddr): Duplex => {
            const osd = shared.osdByAddr.get(`${addr.host}:${addr.port}`)
            return dialWithDelay(addr, osd === undefined ? 0 : delays[osd]!)
          }
          const rados = await connect({ conf: shared.cluster.conf, dial })
          clients.push(rados)
          return new Rbd(rados)
        },
        async expectViews(spec, views) {
          const found = await shared.librbd.inspect(spec, true)
          expect(found.map(({ name }) => name)).to.deep.equal([...views.keys()])
          for (const { name, content, isFlagged } of found) {
            expect(content.equals(views.get(name)!), `${spec}@${name} has the bytes of the model`).to.equal(true)
            expect(isFlagged, `the object map of ${spec}@${name} is invalid`).to.equal(false)
          }
        }
      })
    })
  }
}
