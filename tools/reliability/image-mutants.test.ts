import { expect } from 'chai'
import { expectCodeOnce, runMutant } from './run-mutant.js'
import type { Mutant } from './run-mutant.js'

/** Number of runs within which the model test has to detect a mutant. */
const RUNS = 20
/** Number of runs of the model test at full size. */
const FULL_SIZE = 10
/** First two lines of the model test's report of a failed run: its seed, and the finding. */
const FAILED_RUN = /^SEED=(\d+)\n(.*)/

interface ImageMutant extends Mutant {
  /** The finding that the model test has to report. */
  readonly finding: RegExp
}

const mutant = (
  what: string,
  file: string,
  [code, instead]: readonly [string, string],
  finding: RegExp
): ImageMutant => {
  return {
    what,
    file: `rbd/src/${file}`,
    code,
    instead,
    finding,
    tests: ['test/model/model.test.ts', 'equal the model']
  }
}

const WRONG_BYTE = / has \d+ at offset \d+/
const WRONG_MAP = /The object map of \S+ is invalid/

const mutants: readonly ImageMutant[] = [
  mutant(
    'a write has no snapshot context',
    'io/object-writer.ts',
    ['{ snapContext, beforeSend,', '{ beforeSend,'],
    new RegExp(`${WRONG_BYTE.source}|${WRONG_MAP.source}|torn`)
  ),
  mutant(
    "a clone's first write does not copy up",
    'io/object-writer.ts',
    ['cls.addUpdates(op, sparseCopyup(inherited))).run', 'op).run'],
    WRONG_BYTE
  ),
  mutant(
    'a shrink keeps the tail of the last objects',
    'operations/resize.ts',
    ['kept < layout.objectSize &&', 'kept === 0 &&'],
    WRONG_BYTE
  ),
  mutant(
    'a new snapshot leaves the objects dirty',
    'operations/create-snapshot.ts',
    ["if (features.has('fast-diff')) await", 'if (false) await'],
    WRONG_MAP
  ),
  mutant(
    'the removal of a snapshot leaves its object map',
    'operations/delete-snapshot.ts',
    ['pool.remove(objectMapOid(header.id, id), options)', 'Promise.resolve()'],
    /no object is left/
  ),
  mutant(
    'the removal of a snapshot does not release its ID',
    'operations/delete-snapshot.ts',
    ['releaseSnapId(rados, image.data, id, options)', 'Promise.resolve()'],
    /no object is left/
  )
]

const flattenMutant: Mutant = {
  what: "a flatten removes the parent's link last",
  file: 'rbd/src/operations/flatten.ts',
  code: '{ detachesFirst = false }',
  instead: '{ detachesFirst = true }',
  tests: ['test/cuts/cuts.test.ts', 'flatten of a format 1 clone .* killed']
}

describe('Mutation tests of block images', function () {
  this.timeout(600_000).slow(60_000)

  it('the code of each mutant occurs once in the source', () => [...mutants, flattenMutant].forEach(expectCodeOnce))

  it(`the test of cuts detects that ${flattenMutant.what}`, () => {
    expect(runMutant(flattenMutant, 1)[2]).to.include('the parent is pinned')
  })

  for (const each of mutants) {
    it(`the model test detects within ${RUNS} runs that ${each.what}`, () => {
      const [, , failure] = runMutant(each, RUNS / FULL_SIZE)
      // Any other failure, such as a module that does not load, is not a finding of the model test.
      expect(failure).to.match(FAILED_RUN)
      expect(FAILED_RUN.exec(failure!)![2]).to.match(each.finding)
    })
  }
})
