import * as rados from '@cephwire/rados'
import * as layout from '@cephwire/rados/layout'
import * as work from '@cephwire/rados/work'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/rados', () => {
  it('exports these names and no others', () => {
    expect(Object.keys(rados).sort()).to.deep.equal([
      'BlocklistedError',
      'ExtentMismatchError',
      'LockLostError',
      'ObjectLock',
      'Pool',
      'PoolFullError',
      'PoolNotFoundError',
      'Rados',
      'RadosClosedError',
      'RadosError',
      'RadosOutcomeUnknownError',
      'RadosTimeoutError',
      'ReadOp',
      'Striper',
      'StriperFormatError',
      'Watch',
      'WriteOp',
      'checkOptions',
      'connect'
    ])
  })

  it('exports these names from /layout', () => {
    expect(Object.keys(layout).sort()).to.deep.equal(['countObjects', 'periodOf', 'toImage', 'toObjects'])
  })

  it('exports these names from /work', () => {
    expect(Object.keys(work).sort()).to.deep.equal(['isErrno', 'unless'])
  })
})

// test/real/objects.test.ts runs them: they need OSDs.
describeExamples(import.meta.url)
