import { osdMapObjectToPg } from '@cephwire/maps'
import { encodeMessage, MOSDBackoff } from '@cephwire/messages'
import { FIRST_HOBJECT, NO_SNAP } from '@cephwire/messages/internal/osd-ops'
import { ConnectionFaultError, systemClock } from '@cephwire/messenger'
import { connect, RadosTimeoutError } from '@cephwire/rados'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { useSimulation } from '../support/simulation.ts'
import type { HObject } from '@cephwire/messages/internal/osd-ops'
import type { Pool, Rados } from '@cephwire/rados'

const MiB = 2 ** 20
const BackoffOp = { Block: 1, Unblock: 3 }

describe('OsdSession', () => {
  const s = useSimulation()

  it('the error of the last dial is the cause of a timeout', async () => {
    s.network.fault('refuse', { to: s.primary.addr })
    s.network.reset({ to: s.primary.addr })
    const { cause, hint } = await s.time.run(rejection(s.pool.read('a', { timeout: 1000 }), RadosTimeoutError))
    expect(cause).to.be.instanceOf(ConnectionFaultError)
    expect(hint).to.include(`osd.${s.primary.id} cannot be reached`).and.to.include('ECONNREFUSED')
  })

  describe('on a new connection', () => {
    const ROUND_TRIP_MS = 20
    let rados: Rados
    let pool: Pool
    const roundTripsOf = async (call: () => Promise<unknown>): Promise<number> => {
      const started = systemClock.now()
      await s.time.run(call())
      return Math.round((systemClock.now() - started) / ROUND_TRIP_MS)
    }

    beforeEach(async () => {
      const { monHost, adminKey: key } = s.cluster
      rados = await s.time.run(connect({ monHost, key, dial: s.network.dial }))
      pool = await s.time.run(rados.openPool('data'))
    })
    afterEach(() => s.time.run(rados.close()))

    it('reads are sent with the last frame of the handshake', async () => {
      expect(await roundTripsOf(() => Promise.all([pool.stat('a'), pool.read('a')]))).to.equal(4)
    })

    it('a write waits until the OSD has accepted the connection, and so does a later read of its object', async () => {
      const calls = [pool.read('a', 'utf8'), pool.writeFull('a', 'new'), pool.read('a', 'utf8')]
      expect(await roundTripsOf(() => Promise.all(calls))).to.equal(5)
      expect([await calls[0], await calls[2]]).to.deep.equal(['', 'new'])
    })

    it('a read with a large input waits for the handshake, whose timeout it could exceed on a slow link', async () => {
      const keys = Array.from({ length: 1000 }, (_, i) => `a key with number ${i}`)
      expect(await roundTripsOf(() => pool.getOmap('a', keys))).to.equal(5)
    })

    it('a read that was sent with a handshake that then fails is sent again', async () => {
      const read = pool.read('a', 'utf8')
      await s.time.advance(3.25 * ROUND_TRIP_MS)
      expect(s.network.reset({ to: s.primary.addr })).to.equal(2)
      expect(await s.time.run(read)).to.equal('')
    })
  })

  it('a background read passes a backlog of writes on its connection', async () => {
    let written = 0
    const data = Buffer.alloc(MiB)
    const writes = Array.from({ length: 16 }, () => s.pool.writeFull('b', data).then(() => written++))
    await s.time.run(s.pool.with({ background: true }).stat('a'))
    expect(written).to.be.at.most(2)
    await s.time.run(Promise.all(writes))
  })

  it('a write that is aborted while it waits for the connection to drain is never sent', async () => {
    const stop = new AbortController()
    const large = s.pool.writeFull('b', Buffer.alloc(2 * MiB))
    const aborted = rejection(s.pool.writeFull('a', 'late', { signal: stop.signal }))
    stop.abort()
    await s.time.run(Promise.all([large, aborted]))
    expect(await s.time.run(s.pool.read('a', 'utf8'))).to.equal('')
  })

  it('a write that beforeSend holds keeps its place before the writes that wait for the connection to drain', async () => {
    const holds = [Promise.resolve()]
    const large = (): Promise<unknown> => s.pool.writeFull('b', Buffer.alloc(2 * MiB))
    const guarded = s.pool.with({ beforeSend: () => holds.pop() })
    await s.time.run(Promise.all([large(), guarded.append('a', '1'), large(), s.pool.append('a', '2')]))
    expect(await s.time.run(s.pool.read('a', 'utf8'))).to.equal('12')
  })

  it('a background read waits for no more replies to reads than the throttle admits', async () => {
    const { monHost, adminKey: key } = s.cluster
    const rados = await s.time.run(connect({ monHost, key, dial: s.network.dial, maxInflightBytes: 4096 }))
    const pool = await s.time.run(rados.openPool('data'))
    let read = 0
    const reads = Array.from({ length: 50 }, () => pool.read('a', { length: 1024 }).then(() => read++))
    const readBefore = await s.time.run(
      pool
        .with({ background: true })
        .stat('a')
        .then(() => read)
    )
    await s.time.run(Promise.all(reads).then(() => rados.close()))
    expect(readBefore).to.equal(4)
  })

  it('a lock is renewed while its release waits in the throttle', async () => {
    const lock = await s.time.run(s.pool.lock('a', 'name', { duration: 3000 }))
    const held = s.pool.with({ beforeSend: () => new Promise(() => undefined) })
    const backlog = Array.from({ length: 1024 }, () => rejection(held.stat('b', { timeout: 10_000 })))
    const released = lock.release()
    await s.time.advance(9000)
    const { lockers } = await s.time.run(s.pool.with({ background: true }).listLockers('a', 'name'))
    expect(lockers).to.have.lengthOf(1)
    await s.time.run(Promise.all([released, ...backlog]))
  })

  it('a notify whose replies exceed a limit fails with the name of the limit, and is delivered once', async () => {
    const { monHost, adminKey: key } = s.cluster
    const rados = await s.time.run(connect({ monHost, key, dial: s.network.dial, limits: { maxDataBytes: 1000 } }))
    const pool = await s.time.run(rados.openPool('data'))
    const watch = s.pool.watch('a')
    await s.time.run(watch.ready())
    let deliveries = 0
    const reply = async (): Promise<void> => {
      for await (const event of watch) {
        deliveries++
        if (event.kind === 'notify') await event.reply(Buffer.alloc(2000))
      }
    }
    const replying = reply()
    const error = await s.time.run(rejection(pool.notify('a', 'once')))
    await s.time.run(Promise.all([rados.close(), watch.close(), replying]))
    expect(String(error)).to.include('limits.maxDataBytes')
    expect(deliveries).to.equal(1)
  })

  it('a watch is pinged every 5 s while the replies are held up', async () => {
    const watch = s.pool.watch('a')
    await s.time.run(watch.ready())
    const end = s.network.fault('to-client', { to: s.primary.addr })
    await s.time.advance(21_000)
    end()
    await s.time.advance(100)
    expect(watch.sinceConfirmed).to.be.below(5000)
  })

  /** Lets the primary block a range of one of the PGs of the pool, and returns a function that unblocks it. */
  async function block(seed: number, begin: HObject, end: HObject): Promise<() => void> {
    const pgid = { pgid: { pool: s.pool.id, seed }, shard: -1 }
    const send = (op: number): void =>
      s.primary.connections[0]!.send(encodeMessage(MOSDBackoff, { pgid, mapEpoch: 0, op, id: 1n, begin, end }))
    send(BackoffOp.Block)
    await s.time.advance(100)
    return () => send(BackoffOp.Unblock)
  }

  const boundAt = (hash: number): HObject => ({ ...FIRST_HOBJECT, pool: s.pool.id, hash })

  it('appends keep their order if the backoff of their PG has the range from before a merge', async () => {
    s.primary.faults = { silent: true }
    const dropped = s.pool.append('a', '1')
    // No object is in this range.
    const unblock = await block(0, boundAt(0), boundAt(2 ** 31))
    s.primary.faults = {}
    const later = s.pool.append('a', '2')
    await s.time.advance(100)
    unblock()
    await s.time.run(later)
    expect(await s.time.run(s.pool.read('a', 'utf8'))).to.equal('12')
    await s.time.run(dropped)
  })

  it('the backoff of a PG that has been split holds up no op of another PG in its range', async () => {
    await block(1, boundAt(0), { ...FIRST_HOBJECT, max: true })
    expect(await s.time.run(s.pool.stat('a'))).to.include({ size: 0 })
  })

  it('the backoff of one object holds up only the ops on that object', async () => {
    const { hash } = osdMapObjectToPg(s.cluster.state.osdmap.map, { pool: s.pool.id, name: 'a' })!
    const object = { ...boundAt(hash), oid: 'a', snap: NO_SNAP }
    const unblock = await block(0, object, object)
    const completed: string[] = []
    const [held, other] = ['a', 'b'].map(oid => s.pool.append(oid, '1').then(() => completed.push(oid)))
    await s.time.run(other!)
    unblock()
    await s.time.run(held!)
    expect(completed).to.deep.equal(['b', 'a'])
  })

  it('a connection is closed after a minute without ops, and the next op opens another', async () => {
    await s.time.advance(50_000)
    expect(s.primary.connections).to.have.lengthOf(1)
    await s.time.advance(15_000)
    expect(s.primary.connections).to.have.lengthOf(0)
    expect(await s.time.run(s.pool.stat('a'))).to.include({ size: 0 })
  })

  it('the connection of a watch is not closed as idle', async () => {
    await s.time.run(s.pool.watch('a').ready())
    const [connection] = s.primary.connections
    await s.time.advance(70_000)
    expect(connection!.state).to.equal('ready')
  })
})
