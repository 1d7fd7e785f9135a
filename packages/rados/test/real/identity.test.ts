import { once } from 'node:events'
import { connect as connectSocket } from 'node:net'
import { createInterface } from 'node:readline'
import { socketTransport } from '@cephwire/messenger'
import { BlocklistedError, connect } from '@cephwire/rados'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import type { Dial } from '@cephwire/messenger'
import type { Rados, RadosOptions } from '@cephwire/rados'
import type { Cluster } from '@cephwire/testing/ceph'

const programs = ['ceph-mon', 'ceph-osd'] as const

/** Python program that prints a librados client's global_id for each input line, after a round trip to a monitor. */
const libradosIds = `
import rados, sys
with rados.Rados(conffile=sys.argv[1]) as cluster:
    for line in sys.stdin:
        cluster.mon_command('{"prefix": "fsid"}', b'')
        print(cluster.get_instance_id(), flush=True)
`

for (const release of releasesUnderTest()) {
  describeWithCeph(`the identity of a client without cephx (${release})`, { release, programs }, () => {
    let cluster: Cluster
    const clients: Rados[] = []
    const open = async (options: RadosOptions = {}): Promise<Rados> => {
      clients.push(await connect({ conf: cluster.conf, ...options }))
      return clients.at(-1)!
    }

    /** Dials the monitor from 127.0.0.2, and the OSD from 127.0.0.3. */
    const fromTwoAddresses: Dial = async addr => {
      const { v1, v2 } = cluster.monitors[0]!
      const localAddress = [v1.port, v2.port].includes(addr.port) ? '127.0.0.2' : '127.0.0.3'
      const socket = connectSocket({ host: addr.host, port: addr.port, localAddress })
      await once(socket, 'connect')
      return socketTransport(socket, addr)
    }

    before(async () => {
      cluster = await startCluster({ release, monitors: 1, osds: 1, auth: 'none' })
      await cluster.ask('osd pool create data 1')
    })
    afterEach(() => Promise.all(clients.splice(0).map(client => client.close())))
    after(() => cluster.stop())

    for (const msMode of ['crc', 'legacy'] as const) {
      it(`blocklisting a client's address fences it even if it dials the OSD from another source IP (${msMode})`, async () => {
        const [old, next] = [await open({ msMode, dial: fromTwoAddresses }), await open()]
        const [oldPool, nextPool] = [await old.openPool('data'), await next.openPool('data')]
        expect(old.mon.addr).to.match(/^127\.0\.0\.2:0\//)
        await oldPool.lock(msMode, 'owner')
        const { stdout } = await cluster.rados(['-p', 'data', 'lock', 'info', msMode, 'owner'])
        expect(stdout.toString()).to.include(old.mon.addr)

        await next.mon.blocklistAdd(old.mon.addr)
        // openPool() waits for the osdmap with the entry, and the write makes the OSD catch up to that epoch.
        await (await next.openPool('data')).writeFull(msMode, 'new owner')
        const outcome = await oldPool.writeFull(msMode, 'old owner').catch((error: unknown) => error)
        expect(outcome).to.be.instanceOf(BlocklistedError)
        expect(Buffer.from(await nextPool.read(msMode)).toString()).to.equal('new owner')
      })
    }

    it('a client without cephx keeps its global_id and its locks across a monitor restart, as librados does', async () => {
      const python = cluster.python(libradosIds)
      const lines = createInterface({ input: python.stdout })[Symbol.asyncIterator]()
      const libradosId = async (): Promise<unknown> => (python.stdin.write('\n'), (await lines.next()).value)
      const ours = [await open({ msMode: 'crc' }), await open({ msMode: 'legacy' })]
      const pools = await Promise.all(ours.map(client => client.openPool('data')))
      const locks = await Promise.all(pools.map((pool, i) => pool.lock(`job ${i}`, 'worker', { duration: 0 })))
      const ids = async (): Promise<unknown[]> => {
        await Promise.all(ours.map(({ mon }) => mon.command('fsid')))
        return [await libradosId(), ...ours.map(({ mon }) => mon.globalId)]
      }
      try {
        const before = await ids()
        expect(before[0]).to.match(/^\d+$/)
        await cluster.monitors[0]!.kill()
        await cluster.monitors[0]!.start()
        expect(await ids()).to.deep.equal(before)
      } finally {
        python.stdin.end()
        await once(python, 'exit')
      }
      for (const [i, lock] of locks.entries()) {
        await lock.release()
        expect((await pools[i]!.listLockers(`job ${i}`, 'worker')).lockers).to.deep.equal([])
      }
    })
  })
}
