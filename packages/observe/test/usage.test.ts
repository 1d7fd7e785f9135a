import { expect } from 'chai'
import { MonCommandError } from '@cephwire/mon-client'
import { createMonMap } from '@cephwire/maps'
import { Known } from '../src/known.js'
import { PoolRates, readUsage, Questions } from '../src/usage.js'
import type { CommandReply, MonClient, MonCommand } from '@cephwire/mon-client'

const nothing = { pgsOf: () => undefined, ioOf: () => undefined }

// As ceph 16.2.15 answered "status" and "df detail", cut short.
const status = {
  pgmap: {
    pgs_by_state: [
      { state_name: 'active+undersized+degraded', count: 8 },
      { state_name: 'active+clean', count: 57 }
    ],
    num_pgs: 65,
    num_objects: 400,
    data_bytes: 26214400,
    bytes_used: 40370176,
    bytes_avail: 764936192,
    bytes_total: 805306368,
    degraded_objects: 105,
    degraded_total: 546,
    write_bytes_sec: 3355443,
    write_op_per_sec: 51
  },
  progress_events: { 'a-b': { message: 'Rebalancing after osd.2 marked out (30s)\n      ', progress: 0.42 } }
}
const df = {
  pools: [
    {
      name: 'rbd',
      id: 4,
      stats: { stored: 13, objects: 200, bytes_used: 26, percent_used: 0.25, max_avail: 99, rd: 7 }
    }
  ]
}

describe('what top reads of status and df', () => {
  it('is what Ceph prints there, with 0 for what it leaves out', () => {
    const io = { readBytes: 1, writeBytes: 2, reads: 3, writes: 4 }
    expect(readUsage({ at: 5, status, df, pgsOf: pool => pool * 8, ioOf: () => io })).to.deep.equal({
      at: 5,
      pgs: 65,
      states: [
        ['active+clean', 57],
        ['active+undersized+degraded', 8]
      ],
      objects: 400,
      data: 26214400,
      used: 40370176,
      avail: 764936192,
      total: 805306368,
      client: { readBytes: 0, writeBytes: 3355443, reads: 0, writes: 51 },
      recovery: {
        degraded: 105,
        degradedTotal: 546,
        misplaced: 0,
        misplacedTotal: 0,
        unfound: 0,
        bytes: 0,
        objects: 0
      },
      pools: [
        {
          name: 'rbd',
          id: 4,
          pgs: 32,
          stored: 13,
          objects: 200,
          used: 26,
          usedRatio: 0.25,
          avail: 99,
          ioTotals: { readBytes: 0, writeBytes: 0, reads: 7, writes: 0 },
          io
        }
      ],
      progress: [{ message: 'Rebalancing after osd.2 marked out (30s)', ratio: 0.42 }]
    })
  })

  for (const odd of [
    undefined,
    null,
    7,
    'text',
    [],
    { pgmap: [], pools: {} },
    { pgmap: { pgs_by_state: [7, null] } }
  ]) {
    it(`makes something of anything: ${JSON.stringify(odd)}`, () => {
      const usage = readUsage({ at: 5, status: odd, df: odd, ...nothing })
      expect(usage).to.include({ pgs: 0, objects: 0 })
      expect(usage.pools).to.deep.equal([])
    })
  }
})

describe('rates of pools', () => {
  const counters = (at: number, n: number) => ({
    at,
    readBytes: n * 1000,
    writeBytes: n * 100,
    reads: n * 10,
    writes: n
  })

  it('are those of the last twenty seconds', () => {
    const rates = new PoolRates()
    expect(rates.add(1, counters(0, 0))).to.equal(undefined)
    expect(rates.add(1, counters(5000, 10))).to.deep.equal({ readBytes: 2000, writeBytes: 200, reads: 20, writes: 2 })
    expect(rates.add(2, counters(5000, 99))).to.equal(undefined)
    expect(rates.add(1, counters(20_000, 40))?.writes).to.equal(2)
    expect(rates.add(1, counters(25_000, 40))?.writes).to.equal(1.5)
  })

  it('begin anew when counters do, and with a pool that was away', () => {
    const rates = new PoolRates()
    rates.add(1, counters(0, 50))
    expect(rates.add(1, counters(5000, 3))).to.equal(undefined)
    expect(rates.add(1, counters(10_000, 8))?.writes).to.equal(1)
    rates.keep(new Set([2]))
    expect(rates.add(1, counters(15_000, 9))).to.equal(undefined)
  })

  it('begin anew when somebody has set the clock back', () => {
    const rates = new PoolRates()
    rates.add(1, counters(86_400_000, 0))
    expect(rates.add(1, counters(0, 5))).to.equal(undefined)
    expect(rates.add(1, counters(5000, 10))?.writes).to.equal(1)
  })
})

const signal = new AbortController().signal

describe('what top asks', () => {
  let now: number
  let asked: string[]
  let answer: (prefix: string) => unknown
  let known: Known
  let questions: Questions

  beforeEach(() => {
    now = 100_000
    asked = []
    answer = () => ({})
    known = new Known(createMonMap({ fsid: '4180c1ff-6a1d-46f0-9360-a2e085628383', mons: [] }), () => now)
    const client = {
      async command(cmd: MonCommand): Promise<Pick<CommandReply, 'json' | 'text'>> {
        const prefix = typeof cmd === 'string' ? cmd : cmd.prefix
        asked.push(prefix)
        const given = await Promise.resolve(answer(prefix))
        if (given instanceof Error) throw given
        return { json: <T>() => given as T, text: () => given as string }
      }
    }
    questions = new Questions(client as Pick<MonClient, 'command'>, known, () => now)
  })

  it('are status and df, one after the other and not more often than every two seconds', async () => {
    answer = prefix => (prefix === 'status' ? { pgmap: { num_pgs: 9 } } : {})
    const both = [questions.usage(signal), questions.usage(signal)]
    expect(await Promise.all(both)).to.deep.equal([true, false])
    expect(asked.splice(0)).to.deep.equal(['status', 'df'])
    now += 1999
    expect(await questions.usage(signal)).to.equal(false)
    now += 1
    expect(await questions.usage(signal)).to.equal(true)
    expect(known.usage).to.include({ at: 102_000, pgs: 9 })
    // Somebody sets the clock back.
    now -= 86_400_000
    expect(await questions.usage(signal)).to.equal(true)
  })

  it('keep what was told when there is no answer, and say what was refused', async () => {
    await questions.usage(signal)
    now += 5000
    answer = () => new Error('lost')
    expect(await questions.usage(signal)).to.equal(false)
    answer = () => new MonCommandError({ code: -13, status: 'access denied' }, 'status')
    expect(await questions.usage(signal)).to.equal(true)
    expect(known.usage).to.include({ at: 100_000 })
    expect(known.usageError).to.equal('EACCES: access denied')
  })

  it('are the release and the last lines of the log, as far as they make sense', async () => {
    const line = { name: 'mon.a', stamp: '2026-11-22T15:22:44.500000+0000', seq: 66, priority: '[WRN]', message: 'm' }
    // The monitor was started again, and begins with the same numbers.
    const again = { ...line, stamp: '2026-11-22T15:23:44.500000+0000', message: 'n' }
    answer = prefix =>
      prefix === 'version'
        ? 'ceph version 16.2.15 (x) pacific (stable)'
        : [line, {}, null, { ...line, stamp: 7 }, again]
    await questions.version(signal)
    await questions.past(signal)
    expect(known.model.release).to.equal('16.2.15 pacific')
    const [who, priority] = ['mon.a', '[WRN]']
    expect(known.model.log).to.deep.equal([
      { at: 1795360964500, who, priority, message: 'm' },
      { at: 1795361024500, who, priority, message: 'n' }
    ])
    answer = () => 'text'
    await questions.past(signal)
    answer = () => new Error('lost')
    await questions.past(signal)
    await questions.version(signal)
    expect(known.model.log).to.have.length(2)
  })
})
