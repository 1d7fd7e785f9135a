import { SEED, seeds, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { simulate } from './simulate.ts'
import type { Outcome } from './ledger.ts'
import type { SimResult } from './simulate.ts'

const SCHEDULES = sized(30, 10_000)
const SLOW_SCHEDULES = sized(2, 1000)

/** Formats a failed run with the command that reproduces it, its violations and its trace. */
function report({ seed, schedule, violations, trace }: SimResult): string {
  return [
    `SEED=${seed}`,
    `CEPHWIRE_SEED=${seed} npx mocha packages/mon-client/test/sim/sim.test.ts`,
    ...violations,
    `setup ${JSON.stringify(schedule.setup)}`,
    ...trace
  ].join('\n')
}

describe('A client in simulated time', () => {
  it(`the client upholds its guarantees in ${SCHEDULES} random fault schedules (seed ${SEED})`, async function () {
    this.timeout(0)
    const outcomes = new Set<Outcome>()
    for (const seed of seeds(SCHEDULES)) {
      const { violations, counts } = await simulate(seed)
      if (violations.length > 0) expect.fail(report(await simulate(seed, { tracing: true })))
      for (const [outcome, times] of Object.entries(counts)) if (times > 0) outcomes.add(outcome as Outcome)
    }
    expect([...outcomes]).to.have.members([
      'issued',
      'ok',
      'commandError',
      'timeout',
      'unknown',
      'cancelled',
      'closed',
      'failed'
    ])
  })

  for (const slow of ['link', 'monitor'] as const) {
    it(`the client upholds its guarantees in ${SLOW_SCHEDULES} schedules with a slow ${slow} (seed ${SEED})`, async function () {
      this.timeout(0)
      for (const seed of seeds(SLOW_SCHEDULES)) {
        const { violations } = await simulate(seed, { slow })
        if (violations.length > 0) expect.fail(report(await simulate(seed, { slow, tracing: true })))
      }
    })
  }

  it('the client upholds its guarantees in the schedules that have once failed', async () => {
    for (const seed of [374_592, 378_571, 218_934, 673_441, 222, 708, 835_860, 843_248, 245_951, 572_394])
      expect((await simulate(seed)).violations, `${seed}`).to.deep.equal([])
    for (const seed of [472, 684, 57_126, 102_215])
      expect((await simulate(seed, { slow: 'link' })).violations, `${seed}`).to.deep.equal([])
    for (const seed of [23, 779, 80_991])
      expect((await simulate(seed, { slow: 'monitor' })).violations, `${seed}`).to.deep.equal([])
  })

  it('the simulation produces an identical trace for the same seed', async () => {
    for (const seed of seeds(2)) {
      const { hash, trace } = await simulate(seed, { tracing: true })
      expect(trace.length).to.be.greaterThan(20)
      expect(await simulate(seed, { tracing: true })).to.include({ hash })
    }
  })
})
