import { measured } from '@cephwire/tools/measured'
import { expect } from 'chai'
import { loadWords } from '../../src/requests/command-router.js'
import { loadDaemons } from '../../src/requests/tell.js'
import { loadDecoders } from '../../src/watch/watch.js'
import { simulate } from './simulate.js'
import type { Outcome } from './ledger.js'
import type { SimResult } from './simulate.js'

const SEEDS = 30

const { CEPHWIRE_SIM_SEED: first, CEPHWIRE_SIM_SEEDS: count } = process.env
const firstSeeds = (first ?? '1').split(',').map(Number)
const firstSeed = firstSeeds[0]!
const length = Number(count ?? (first === undefined ? SEEDS : 1))
const seeds = firstSeeds.flatMap(start => Array.from({ length }, (_, i) => start + i))

const numberFormat = new Intl.NumberFormat('en')

/** Formats a failed run with the command that reproduces it, its violations and its trace. */
function report({ seed, schedule, violations, trace }: SimResult): string {
  return [
    `SEED=${seed}`,
    `CEPHWIRE_SIM_SEED=${seed} npx mocha --config ../../tools/mocha.json -g 'in simulated time'`,
    ...violations,
    `setup ${JSON.stringify(schedule.setup)}`,
    ...trace
  ].join('\n')
}

describe('A client in simulated time', () => {
  // Preload the lazy modules: imports take real time, during which a slow machine would run many schedules.
  before(() => Promise.all([loadDecoders(), loadDaemons(), loadWords()]))

  it('the client upholds its guarantees in randomized fault schedules', async function () {
    this.timeout(0)
    const outcomes = new Set<Outcome>()
    let requests = 0
    for (const seed of seeds) {
      const { violations, counts } = await simulate(seed)
      if (violations.length > 0) expect.fail(report(await simulate(seed, { tracing: true })))
      requests += counts.issued
      for (const [outcome, times] of Object.entries(counts)) if (times > 0) outcomes.add(outcome as Outcome)
    }
    const [schedules, commands] = [seeds.length, requests].map(number => numberFormat.format(number))
    measured(`${schedules} schedules, ${commands} requests`)
    this.runnable().title = `the client upholds its guarantees in ${schedules} schedules with ${commands} requests`
    if (length < SEEDS) return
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

  it('the simulation produces an identical trace for the same seed', async () => {
    for (const seed of [firstSeed, firstSeed + 1]) {
      const { hash, trace } = await simulate(seed, { tracing: true })
      expect(trace.length).to.be.greaterThan(20)
      expect(await simulate(seed, { tracing: true })).to.include({ hash })
    }
  })
})
