import { measured } from '@cephwire/tools/measured'
import { expect } from 'chai'
import { expectCodeOnce, runMutant } from './run-mutant.js'
import type { Mutant } from './run-mutant.js'

/** Schedules in which the simulation has to find a bug. */
const SEEDS = 1000
/** First line of the simulation's report of a failed schedule. */
const FAILED_SEED = /^SEED=(\d+)\n/

const bug = (what: string, file: string, code: string, instead: string): Mutant => ({
  ...{ what, file, code, instead },
  tests: ['test/sim/sim.test.ts', 'upholds its guarantees', 'mon-client']
})

const REQUESTS = 'mon-client/src/requests/requests.ts'

/** One of each class of faults. */
const bugs: readonly Mutant[] = [
  bug(
    'a new session does not get the requests of the one before',
    REQUESTS,
    'pending.retransmitAt = Infinity\n    }\n    this.#flush()',
    'pending.retransmitAt = Infinity\n    }'
  ),
  bug('what must not be sent again is sent again', REQUESTS, 'if (resend === false)', 'if (false)'),
  bug(
    'a late answer goes to somebody else',
    REQUESTS,
    'const pending = this.#pending.get(tid)\n    if (pending?.request.replyType',
    'const pending = this.#pending.get(tid) ?? [...this.#pending.values()][0]\n    if (pending?.request.replyType'
  ),
  bug('a signal is not let go of', REQUESTS, 'pending.unsubscribe?.()', 'void 0'),
  bug('a deadline is late', REQUESTS, 'timeout > 0 ? started + timeout', 'timeout > 0 ? started + timeout + 20'),
  bug(
    'a deadline is by the time of day',
    REQUESTS,
    'const started = request.since ?? this.#clock.now()',
    'const started = this.#clock.now() + (Date.now() - this.#clock.now()) % 10_000'
  ),
  bug(
    'destroy() does not reject the requests in flight',
    REQUESTS,
    'for (const pending of [...this.#pending.values()]) this.#fail(pending, () => errorOf(pending))',
    'void errorOf'
  ),
  bug(
    'a silent connection is believed in',
    'messenger/src/keepalive.ts',
    'if (idleMs >= timeout && last < sentAt)',
    'if (false)'
  ),
  bug(
    'a new monitor does not learn what is watched',
    'mon-client/src/watch/shared.ts',
    '    this.#active = undefined\n    this.#probeStart = undefined',
    '    this.#probeStart = undefined'
  ),
  bug(
    'tickets that were refused are shown again',
    'auth/src/cephx/client.ts',
    'if (this.#oldTicket !== undefined) this.tickets.refused(this.#oldTicket)',
    'void 0'
  ),
  bug('changed bytes are taken', 'messenger/src/onwire/crc.ts', 'crc32c(SEGMENT_SEED, bytes) !== crc', 'false')
]

describe('A bug that is planted', function () {
  this.timeout(600_000).slow(60_000)

  it('has its place in the source', () => bugs.forEach(expectCodeOnce))

  /** Seeds whose schedules failed with a planted bug. */
  const seeds = new Set<string>()

  for (const bug of bugs) {
    it(`is found by the simulation within ${SEEDS} schedules: ${bug.what}`, () => {
      const [, , failure] = runMutant(bug, { CEPHWIRE_SIM_SEED: '1', CEPHWIRE_SIM_SEEDS: String(SEEDS) })
      // Any other failure, such as a module that does not load, is not a finding of the simulation.
      expect(failure).to.match(FAILED_SEED)
      seeds.add(FAILED_SEED.exec(failure!)![1]!)
    })
  }

  it('is the cause of each failure: the same schedules pass with the unchanged source', () => {
    const unchanged = { ...bugs[0]!, instead: bugs[0]!.code }
    const outcome = runMutant(unchanged, { CEPHWIRE_SIM_SEED: [...seeds].join(), CEPHWIRE_SIM_SEEDS: '1' })
    expect(outcome).to.deep.equal([1, 0, undefined])
  })

  after(() => measured(`${bugs.length} planted bugs`))
})
