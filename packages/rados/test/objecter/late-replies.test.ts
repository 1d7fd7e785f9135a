import { systemClock } from '@cephwire/internal'
import { connect } from '@cephwire/rados'
import { expect } from 'chai'
import { LateReplies } from '../../src/objecter/late-replies.js'
import { useSimulation } from '../support/simulation.js'

const MiB = 2 ** 20

describe('LateReplies', () => {
  const s = useSimulation()
  let late: LateReplies
  let drains: number

  beforeEach(() => {
    drains = 0
    late = new LateReplies(systemClock, () => drains++)
    for (let i = 1; i <= 10; i++) late.expect(BigInt(i), i)
  })
  afterEach(() => late.clear())

  it('cancelled ops are no backlog while they get no replies, or small ones', () => {
    expect(late.hasBacklog).to.equal(false)
    late.recordLateReply(1n, 4096)
    expect(late.hasBacklog).to.equal(false)
  })

  it('cancelled ops that a reply has overtaken are no backlog', () => {
    late.recordLateReply(9n, 4 * MiB)
    expect(late.hasBacklog).to.equal(false)
  })

  it('a backlog ends 5 s after its last reply if the OSD has dropped the other ops', async () => {
    late.recordLateReply(1n, 4 * MiB)
    await s.time.advance(4999)
    expect([late.hasBacklog, drains]).to.deep.equal([true, 0])
    await s.time.advance(1)
    expect([late.hasBacklog, drains]).to.deep.equal([false, 1])
  })

  it('cancelled writes that are stuck at the OSD do not count like the large read that was cancelled with them', async () => {
    await s.time.run(s.pool.writeFull('a', Buffer.alloc(MiB)))
    const controller = new AbortController()
    const { signal } = controller
    const read = s.pool.read('a', { signal })
    await s.time.advance(11)
    s.primary.faults = { silent: true }
    const writes = Array.from({ length: 10 }, () => s.pool.writeFull('b', 'x', { signal }))
    controller.abort()
    const results = await Promise.allSettled([read, ...writes])
    expect(results.filter(({ status }) => status === 'fulfilled')).to.deep.equal([])
    await s.time.advance(2000)
    s.primary.faults = {}
    expect(await s.time.measure(s.pool.stat('a'))).to.be.below(100)
  })

  it('reads that time out and are retried on a saturated link do not pile up in front of pings', async () => {
    const { monHost, adminKey: key } = s.cluster
    const rados = await s.time.run(connect({ monHost, key, dial: s.network.dial, maxInflightBytes: 2 * MiB }))
    const pool = await s.time.run(rados.openPool('data'))
    await s.time.run(pool.writeFull('a', Buffer.alloc(MiB)))
    const msPerRead = await s.time.measure(pool.read('a'))
    const ping = (): Promise<unknown> => pool.with({ background: true }).stat('a')
    for (let i = 0; i < 100; i++) {
      void Promise.allSettled([pool.read('a', { length: MiB, timeout: 3 * msPerRead }), ping()])
      await s.time.advance(msPerRead / 6)
    }
    const pingMs = await s.time.measure(ping())
    await s.time.run(rados.destroy())
    expect(pingMs).to.be.below(6 * msPerRead)
  })
})
