import * as rados from '@cephwire/rados'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/rados', () => {
  it('exports these names and no others', () => {
    expect(Object.keys(rados).sort()).to.deep.equal([
      'BlocklistedError',
      'ExtentMismatchError',
      'ObjectLock',
      'Pool',
      'Rados',
      'RadosClosedError',
      'RadosError',
      'RadosOutcomeUnknownError',
      'RadosTimeoutError',
      'ReadOp',
      'Watch',
      'WriteOp',
      'checkOptions',
      'connect'
    ])
  })
})

// test/real/objects.test.ts runs them: they need OSDs.
describeExamples(import.meta.url)
