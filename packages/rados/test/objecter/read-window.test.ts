import { expect } from 'chai'
import { ReadBudget, ReadWindow } from '../../src/objecter/read-window.js'
import { rejectionOf } from '../support/errors.js'
import { useSimulation } from '../support/simulation.js'
import type { WindowOp } from '../../src/objecter/read-window.js'

const MiB = 2 ** 20

/** A window whose admitted reads are in flight until the test replies to them. */
class Session {
  readonly inFlight: WindowOp[] = []
  readonly #window: ReadWindow<WindowOp>

  constructor(budget = new ReadBudget(100 * MiB)) {
    this.#window = new ReadWindow(budget, op => this.inFlight.push(op))
  }

  read(count: number): void {
    for (let i = 0; i < count; i++) {
      const op = { request: { oid: 'a' }, isUnchargedRead: true }
      if (this.#window.tryAdmit(op)) this.inFlight.push(op)
    }
  }

  /** Makes a burst of reads, and returns the number of reads that are sent in each round trip. */
  rounds(count: number, replyBytes: number): number[] {
    this.read(count)
    const rounds: number[] = []
    while (this.inFlight.length > 0) {
      rounds.push(this.inFlight.length)
      for (const op of this.inFlight.splice(0)) {
        this.#window.recordReply(op, replyBytes)
        this.#window.remove(op)
      }
    }
    return rounds
  }
}

function sessionsOfOneClient(count: number): Session[] {
  const budget = new ReadBudget(100 * MiB)
  return Array.from({ length: count }, () => new Session(budget))
}

describe('ReadWindow', () => {
  it('a burst of 1,000 small reads takes three round trips', () => {
    expect(new Session().rounds(1000, 4096)).to.have.lengthOf(3)
  })

  it('large reads keep to the byte limit from their first reply on, also after many small ones', () => {
    const session = new Session()
    session.rounds(5000, 4096)
    expect(session.rounds(100, 4 * MiB)).to.deep.equal([25, 25, 25, 25])
  })

  it('the first round trip of a burst shrinks with the limit, and has all reads without a limit', () => {
    expect(new Session(new ReadBudget(8 * MiB)).rounds(4, 32 * MiB)).to.deep.equal([2, 1, 1])
    expect(new Session(new ReadBudget(0)).rounds(1000, 32 * MiB)).to.deep.equal([1000])
  })

  it('a burst over many OSDs divides the limit among them', () => {
    const sessions = sessionsOfOneClient(13)
    for (let i = 0; i < 20; i++) for (const session of sessions) session.read(1)
    expect(sessions.map(({ inFlight }) => inFlight.length)).to.deep.equal(sessions.map(() => 2))
  })

  it('an OSD keeps its share while another has filled the window and does not reply', () => {
    const [stuck, healthy] = sessionsOfOneClient(2)
    stuck!.read(100)
    expect(healthy!.rounds(39, 4 * MiB)).to.deep.equal([13, 13, 13])
  })

  it('small replies of one OSD do not widen the window of another', () => {
    const [slow, fast] = sessionsOfOneClient(2)
    slow!.read(600)
    fast!.rounds(5000, 1)
    expect(slow!.inFlight).to.have.lengthOf(25)
  })

  it('an OSD whose first reads are stuck gets the shares of the OSDs that have finished', () => {
    const [stuck, ...others] = sessionsOfOneClient(100)
    for (const other of others) other.read(1)
    stuck!.read(10)
    expect(stuck!.inFlight).to.have.lengthOf(1)
    for (const other of others) other.rounds(0, 1)
    expect(stuck!.inFlight).to.have.lengthOf(10)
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

    it('a write does not pass the reads of its object that wait for the window, also after a reconnect', async () => {
      const reads = Array.from({ length: 200 }, () => s.pool.read('a', 'utf8'))
      const write = s.pool.writeFull('a', 'later')
      s.network.reset({ to: s.primary.addr })
      expect(new Set(await s.time.run(Promise.all(reads)))).to.deep.equal(new Set(['']))
      await s.time.run(write)
    })

    /** Starts 200 reads and then another call. Returns the number of reads that complete before the latter. */
    async function readsAheadOf(call: () => Promise<unknown>, length?: number): Promise<number> {
      let completed = 0
      const reads = Array.from({ length: 200 }, () => s.pool.read('a', { length }).then(() => completed++))
      const ahead = await s.time.run(call().then(() => completed))
      await s.time.run(Promise.all(reads))
      return ahead
    }

    const statInBackground = (): Promise<unknown> => s.pool.with({ background: true }).stat('a')

    it('a write to another object passes the reads that wait for the window', async () => {
      expect(await readsAheadOf(() => s.pool.writeFull('b', ''))).to.be.within(21, 25)
    })

    it('a read from another pool on the same OSD passes the reads that wait for the window', async () => {
      await s.time.run(s.cluster.osds.find(osd => osd !== s.primary)!.stop())
      s.cluster.state.osdmap.addPool('other', { size: 2, minSize: 1, pgNum: 1 })
      const other = await s.time.run(s.rados.openPool('other'))
      await s.time.run(other.writeFull('a', ''))
      expect(await readsAheadOf(() => other.read('a'))).to.be.within(21, 25)
    })

    it('a background read waits only for the replies within the window', async () => {
      expect(await readsAheadOf(statInBackground)).to.be.within(21, 25)
    })

    it('reads with a length keep to the window in a full pool, where they bypass the throttle', async () => {
      s.cluster.state.osdmap.updatePool(Number(s.pool.id), { flags: new Set(['hashpspool', 'full'] as const) })
      await s.time.run(s.rados.openPool('data'))
      expect(await readsAheadOf(statInBackground, 1)).to.be.within(21, 25)
    })
  })
})
