import { connect } from '@cephwire/rados'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import type { Pool, Rados, RadosOptions } from '@cephwire/rados'
import type { Cluster } from '@cephwire/testing/ceph'

const programs = ['ceph-mon', 'ceph-osd'] as const
const OBJECTS = 40

for (const release of releasesUnderTest()) {
  describeWithCeph(`a cluster of two sites (${release})`, { release, programs }, () => {
    let cluster: Cluster
    const clients: Rados[] = []

    const connected = async (options: RadosOptions = {}): Promise<Rados> => {
      const rados = await connect({ conf: cluster.conf, ...options })
      clients.push(rados)
      return rados
    }

    before(async () => {
      cluster = await startCluster({ release, monitors: 1, osds: 2 })
      await cluster.ask('osd crush set osd.0 1 root=default datacenter=east host=e')
      await cluster.ask('osd crush set osd.1 1 root=default datacenter=west host=w')
      await cluster.ask('osd crush rule create-replicated sites default datacenter')
      await cluster.ask('osd pool create data 16 16 replicated sites')
      await cluster.ask('osd pool set data size 2')
      await cluster.ask('osd pool set data min_size 1')
      const rados = await connected()
      const pool = await rados.openPool('data')
      for (let i = 0; i < OBJECTS; i++) await pool.writeFull(`o${i}`, `${i}`)
      // A replica learns that a write is fully committed only with the next write to the PG; until then it returns
      // EAGAIN.
      for (let i = 0; i < 200; i++) await pool.writeFull(`later${i}`, `${i}`)
    })
    after(async () => {
      await Promise.all(clients.map(client => client.close()))
      await cluster.stop()
    })

    /** Reads all objects, and returns the number of reads that each OSD served according to its perf counters. */
    async function readersOf(
      options: RadosOptions,
      read: (pool: Pool, oid: string) => Promise<Uint8Array>
    ): Promise<number[]> {
      const counted = (): Promise<number[]> =>
        Promise.all(
          [0, 1].map(async osd => {
            const counters = (await cluster.admin(`osd.${osd}`, 'perf dump')) as { osd: { op_r: number } }
            return counters.osd.op_r
          })
        )
      const before = await counted()
      const rados = await connected(options)
      const pool = await rados.openPool('data')
      for (let i = 0; i < OBJECTS; i++) expect(Buffer.from(await read(pool, `o${i}`)).toString()).to.equal(`${i}`)
      const after = await counted()
      return after.map((count, osd) => count - before[osd]!)
    }

    it("readPolicy 'nearest' reads from the replica in the client's datacenter, and 'balanced' spreads reads over all", async () => {
      const read = (pool: Pool, oid: string): Promise<Uint8Array> => pool.read(oid)
      const crushLocation = 'datacenter=west host=mine'
      // A replica serves reads only once heartbeats have established the clock delta to the primary, seconds after
      // peering. Each of the two OSDs gets there in its own time.
      for (let tries = 0; tries < 20; tries++) {
        const [fromEast] = await readersOf({ readPolicy: 'nearest', crushLocation }, read)
        const [, fromWest] = await readersOf({ readPolicy: 'nearest', crushLocation: 'datacenter=east' }, read)
        if (fromEast === 0 && fromWest === 0) break
        await new Promise(resolve => setTimeout(resolve, 1000))
      }
      expect(await readersOf({ readPolicy: 'nearest', crushLocation }, read)).to.deep.equal([0, OBJECTS])
      const config = { crush_location: 'datacenter=east', rados_replica_read_policy: 'localize' }
      expect(await readersOf({ config }, read)).to.deep.equal([OBJECTS, 0])
      const primaries = await readersOf({ crushLocation }, read)
      expect(Math.min(...primaries), 'reads served by each primary').to.be.greaterThan(0)
      expect(
        await readersOf({ crushLocation, readPolicy: 'nearest' }, (pool, oid) =>
          pool.read(oid, { readPolicy: 'primary' })
        )
      ).to.deep.equal(primaries)
      const balanced = await readersOf({}, (pool, oid) => pool.with({ readPolicy: 'balanced' }).read(oid))
      expect(Math.min(...balanced)).to.be.greaterThan(OBJECTS / 4)
    })

    it('a replica read directly after a write returns the new data', async () => {
      const rados = await connected({ readPolicy: 'nearest', crushLocation: 'datacenter=west' })
      const pool = await rados.openPool('data')
      const read = async (oid: string): Promise<string> => {
        await pool.writeFull(oid, oid)
        return Buffer.from(await pool.read(oid)).toString()
      }
      const oids = Array.from({ length: OBJECTS }, (_, i) => `new${i}`)
      expect(await Promise.all(oids.map(read))).to.deep.equal(oids)
    })

    it('a read does not overtake a write that waits for the recovery of its degraded object', async () => {
      await cluster.ask('osd pool create degraded 1 1 replicated sites')
      const rados = await connected()
      const pool = await rados.openPool('degraded')
      const oids = Array.from({ length: 10 }, (_, i) => `o${i}`)
      for (const oid of oids) await pool.writeFull(oid, 'old')
      // With norecover, the second replica is recovered only when a write needs it.
      await cluster.ask('osd set norecover')
      await cluster.ask('osd pool set degraded size 2')
      await rados.openPool('degraded')
      const reads = oids.map(async oid => (await Promise.all([pool.writeFull(oid, 'new'), pool.read(oid)]))[1])
      await cluster.ask('osd unset norecover')
      expect((await Promise.all(reads)).map(bytes => Buffer.from(bytes).toString())).to.eql(oids.map(() => 'new'))
    })

    it('replica reads fall back to the other datacenter when the nearest OSD is killed', async () => {
      const rados = await connected({ readPolicy: 'nearest', crushLocation: 'datacenter=east' })
      const pool = await rados.openPool('data')
      expect(Buffer.from(await pool.read('o1')).toString()).to.equal('1')
      // The osdmap still lists the OSD as up.
      cluster.daemons.get('osd.0')!.signal('SIGKILL')
      const read = await Promise.all(Array.from({ length: OBJECTS }, (_, i) => pool.read(`o${i}`, { timeout: 60_000 })))
      expect(read.map(bytes => Buffer.from(bytes).toString())).to.deep.equal(read.map((_, i) => `${i}`))
    })
  })
}
