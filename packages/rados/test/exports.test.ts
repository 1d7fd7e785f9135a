import * as rados from '@cephwire/rados'
import * as layout from '@cephwire/rados/layout'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/rados', () => {
  it('@cephwire/rados exports exactly the documented names', () => {
    expect(Object.keys(rados).sort()).to.deep.equal([
      'BlocklistedError',
      'ExtentMismatchError',
      'LockLostError',
      'ObjectLock',
      'Pool',
      'PoolDeletedError',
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
      'connect',
      'ignoreErrno',
      'isErrno',
      'stringifyJson'
    ])
  })

  it('@cephwire/rados/layout exports exactly the striping functions', () => {
    expect(Object.keys(layout).sort()).to.deep.equal([
      'NEVER_TRUNCATED',
      'countObjects',
      'objectSizeAt',
      'objectTruncation',
      'periodOf',
      'toImage',
      'toObjects'
    ])
  })
})

// test/real/objects.test.ts runs the examples, since they need real OSDs.
describeExamples(import.meta.url)
