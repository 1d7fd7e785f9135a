import { expect } from 'chai'
import { ReadWindow } from '../../src/objecter/read-window.js'
import { rejectionOf } from '../support/errors.js'
import { useSimulation } from '../support/simulation.js'

const MiB = 2 ** 20

/** Makes a burst of reads from one OSD, and returns the number of reads that are sent in each round trip. */
function roundsOf(window: ReadWindow, count: number, replyBytes: number): number[] {
  const session = { resume: () => undefined }
  const rounds: number[] = []
  let sent = 0
  const send = (): void => {
    for (; count > 0 && window.tryAcquire(session); count--) sent++
  }
  send()
  while (sent > 0) {
    const replies = sent
    sent = 0
    rounds.push(replies)
    for (let i = 0; i < replies; i++) {
      window.recordReply(replyBytes)
      window.release(session)
      send()
    }
  }
  return rounds
}

describe('ReadWindow', () => {
  it('a burst of 1,000 small reads takes three round trips', () => {
    expect(roundsOf(new ReadWindow(100 * MiB), 1000, 4096)).to.have.lengthOf(3)
  })

  it('large reads keep to the byte limit from their first reply on, also after many small ones', () => {
    const window = new ReadWindow(100 * MiB)
    roundsOf(window, 5000, 4096)
    expect(roundsOf(window, 139, 4 * MiB)).to.deep.equal([64, 25, 25, 25])
  })

  it('an OSD keeps its share while another has filled the window and does not reply', () => {
    const window = new ReadWindow(100 * MiB)
    const stuck = { resume: () => undefined }
    for (let i = 0; i < 100; i++) window.tryAcquire(stuck)
    expect(roundsOf(window, 58, 4 * MiB)).to.deep.equal([32, 13, 13])
  })

  describe('in a client', () => {
    const s = useSimulation()

    it('reads that wait for a silent OSD do not delay the calls to another', async () => {
      const healthy = await s.time.run(s.rados.createPool('healthy'))
      s.network.fault('to-client', { to: s.primary.addr })
      const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
      const write = (name: string): Promise<string> => healthy.writeFull(name, 'x', { timeout: 1000 }).then(() => name)
      const name = await s.time.run(Promise.any(names.map(write)))
      const stuck = Array.from({ length: 200 }, () => rejectionOf(s.pool.read('a', { timeout: 5000 })))
      await s.time.run(write(name))
      expect(await s.time.run(healthy.read(name, { encoding: 'utf8', timeout: 1000 }))).to.equal('x')
      await s.time.run(Promise.all(stuck))
    })

    it('a write does not pass the reads that wait for the window, also after a reconnect', async () => {
      const reads = Array.from({ length: 200 }, () => s.pool.read('a', 'utf8'))
      const write = s.pool.writeFull('a', 'later')
      s.network.reset({ to: s.primary.addr })
      expect(new Set(await s.time.run(Promise.all(reads)))).to.deep.equal(new Set(['']))
      await s.time.run(write)
    })

    /** Starts 200 reads and then a background read. Returns the number of reads that complete before the latter. */
    async function readsAheadOfBackground(read: () => Promise<unknown>): Promise<number> {
      let completed = 0
      const reads = Array.from({ length: 200 }, () => read().then(() => completed++))
      const stat = s.pool.with({ background: true }).stat('a')
      const ahead = await s.time.run(stat.then(() => completed))
      await s.time.run(Promise.all(reads))
      return ahead
    }

    it('a background read waits only for the replies within the window', async () => {
      expect(await readsAheadOfBackground(() => s.pool.read('a'))).to.be.within(60, 64)
    })

    it('reads with a length keep to the window in a full pool, where they bypass the throttle', async () => {
      s.cluster.state.osdmap.updatePool(Number(s.pool.id), { flags: new Set(['hashpspool', 'full'] as const) })
      await s.time.run(s.rados.openPool('data'))
      expect(await readsAheadOfBackground(() => s.pool.read('a', { length: 1 }))).to.be.within(60, 64)
    })
  })
})
