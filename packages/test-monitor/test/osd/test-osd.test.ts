import { authNone, parseAuthEntity } from '@cephwire/auth'
import { EntityType } from '@cephwire/codec'
import { encodeMessage, MOSDOp, MPing } from '@cephwire/messages'
import { connect, ConnectionFaultError } from '@cephwire/messenger'
import { createMemoryNetwork, createVirtualClock } from '@cephwire/messenger/testing'
import { createTestMonitor } from '@cephwire/test-monitor'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'

/** Number of bytes that the network holds for a peer that does not read. */
const WINDOW_BYTES = 65_536

const emptyOp = (pool: bigint, osdmapEpoch: number): MOSDOp => ({
  pgid: { pgid: { pool, seed: 0 }, shard: -1 },
  hash: 0,
  osdmapEpoch,
  flags: 0,
  mtime: { sec: 0, nsec: 0 },
  oloc: { pool, key: '', nspace: '', hash: -1n },
  oid: 'a',
  ops: [],
  snapid: 2n ** 64n - 2n,
  snapSeq: 0n,
  snaps: [],
  retryAttempt: 0,
  features: 0n
})

describe('TestOsd', () => {
  it('an OSD that drops a reply goes on reading from a client that reads only after it has written all ops', async () => {
    const clock = createVirtualClock()
    const { listen, dial } = createMemoryNetwork({ clock, random: () => 0.5, latency: [1, 1], window: WINDOW_BYTES })
    const cluster = await createTestMonitor({ osds: 1, auth: 'none', clock, listen })
    try {
      const { osdmap } = cluster.state
      osdmap.addPool('data', { size: 1, pgNum: 1 })
      const [pool] = osdmap.map.pools.keys()
      const osd = cluster.osd(0)
      osd.faults = { dropReplyEvery: 1 }
      const authenticator = authNone({ entity: parseAuthEntity('client.admin') })
      const limits = { maxQueuedMessages: 1 }
      const client = await clock.run(
        connect({ addr: osd.addr, peerType: EntityType.Osd, authenticator, limits, clock, dial })
      )
      // Each side writes more than the window and the other side's receive queue can hold.
      const data = new Uint8Array(WINDOW_BYTES)
      for (let i = 0; i < 10; i++) osd.connections[0]!.send({ type: MPing.type, front: data })
      const op = encodeMessage(MOSDOp, emptyOp(pool!, osdmap.epoch))
      for (let tid = 1n; tid <= 300n; tid++) client.send({ ...op, tid, data })
      await clock.run(client.flushed(), 10_000)

      const readAll = async (): Promise<void> => {
        for await (const { type } of client) expect(type).to.equal(MPing.type)
      }
      await clock.run(rejection(readAll(), ConnectionFaultError))
    } finally {
      await clock.run(cluster.destroy())
    }
  })
})
