import { osdMapObjectToPg, osdMapPgToOsds } from '@cephwire/maps'
import { connect } from '@cephwire/rados'
import { createTestMonitor, Errno } from '@cephwire/test-monitor'
import { expect } from 'chai'
import type { Pool, Rados } from '@cephwire/rados'
import type { TestCluster } from '@cephwire/test-monitor'

describe('Replica reads', () => {
  let cluster: TestCluster
  let rados: Rados
  let pool: Pool
  let primary: number

  beforeEach(async () => {
    cluster = await createTestMonitor({ osds: 3 })
    cluster.state.osdmap.addPool('data', { pgNum: 8, minSize: 1 })
    rados = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
    pool = (await rados.openPool('data')).with({ readPolicy: 'balanced' })
    await pool.writeFull('a', 'old')
    const { map } = cluster.state.osdmap
    primary = osdMapPgToOsds(map, osdMapObjectToPg(map, { pool: pool.id, name: 'a' })!.pg).actingPrimary
  })
  afterEach(async () => {
    await rados.close()
    await cluster.destroy()
  })

  const read = async (): Promise<string> => Buffer.from(await pool.read('a')).toString()
  const replicas = (): readonly number[] => [0, 1, 2].filter(osd => osd !== primary)

  it('connect() rejects a malformed crushLocation with a TypeError', async () => {
    const options = { monHost: cluster.monHost, key: cluster.adminKey, crushLocation: 'nowhere' }
    expect(await connect(options).catch(String)).to.include(
      'TypeError: connect(): option crushLocation: expected type=name pairs'
    )
  })

  it("readPolicy 'balanced' sends reads to the primary and the replicas round-robin", async () => {
    cluster.osd(primary).faults = { errno: Errno.EIO }
    const results = await Promise.all(Array.from({ length: 6 }, () => read().catch(() => 'refused')))
    expect(results.filter(result => result === 'old')).to.have.lengthOf(4)
  })

  it('rados_replica_read_policy in the configuration database selects the read policy', async () => {
    cluster.state.config.set('client', 'rados_replica_read_policy', 'balance')
    await rados.close()
    rados = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
    const data = await rados.openPool('data')
    cluster.osd(primary).faults = { errno: Errno.EIO }
    const reads = await Promise.allSettled([1, 2, 3].map(() => data.read('a')))
    expect(reads.filter(({ status }) => status === 'fulfilled')).to.have.lengthOf(2)
  })

  it('a replica read falls back to the primary when the replica returns EAGAIN or is unreachable', async () => {
    for (const osd of replicas()) cluster.osd(osd).faults = { errno: EAGAIN }
    expect(await Promise.all([read(), read(), read()])).to.deep.equal(['old', 'old', 'old'])
    for (const osd of replicas()) cluster.osd(osd).faults = { refuseConnections: true, dropReplyEvery: 1 }
    expect(await Promise.all([read(), read(), read()])).to.deep.equal(['old', 'old', 'old'])
  })

  it("a replica's EAGAIN does not fail a read that a new osdmap has meanwhile targeted at the primary", async () => {
    // Opens the sessions, and ends with the primary's turn, so that the next read goes to the first replica.
    await Promise.all([read(), read(), read()])
    cluster.osd(primary).faults = { errno: Errno.EIO }
    while (await read().catch(() => false));
    const { osdmap } = cluster.state
    const { pg } = osdMapObjectToPg(osdmap.map, { pool: pool.id, name: 'a' })!
    const [, replica, other] = osdMapPgToOsds(osdmap.map, pg).acting
    cluster.osd(replica!).faults = { errno: EAGAIN, delay: 100 }

    let hold: Promise<void> | undefined = undefined
    const reading = pool.with({ beforeSend: () => hold }).read('a', 'utf8')
    for (const osd of [primary, other!]) osdmap.osdDown(osd)
    // The resend is held until the reply to a later op shows that the EAGAIN has arrived.
    const later = rados.listPools().then(() => pool.stat('b'))
    hold = Promise.allSettled([later]).then(() => {
      cluster.osd(replica!).faults = {}
      hold = undefined
    })
    expect(await reading).to.equal('old')
  })

  it('reads go to the primary after an in-flight write, and for listWatchers() and listClones()', async () => {
    for (const osd of replicas()) cluster.osd(osd).faults = { errno: Errno.EIO }
    const results = [1, 2, 3].map(async i => {
      const writing = pool.writeFull('a', `${i}`)
      const reading = read()
      await writing
      return reading
    })
    expect(await Promise.all(results)).to.deep.equal(['1', '2', '3'])
    for (let i = 0; i < 3; i++) {
      expect(await pool.listWatchers('a')).to.deep.equal([])
      expect((await pool.listClones('a')).clones).to.have.lengthOf(1)
      expect(Buffer.from(await pool.read('a', { readPolicy: 'primary' })).toString()).to.equal('3')
    }
  })
})

const EAGAIN = 11
