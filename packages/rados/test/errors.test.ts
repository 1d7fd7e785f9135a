import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { ignoreErrno, LockLostError, RadosError, withMayHaveExecuted } from '../src/errors.js'

describe('ignoreErrno()', () => {
  const missing = new RadosError(2, { pool: 'p', oid: 'o' })

  it('ignoreErrno() resolves to undefined for the given errno, and to the result on success', async () => {
    expect(await ignoreErrno('ENOENT', Promise.reject<number>(missing))).to.equal(undefined)
    expect(await ignoreErrno('ENOENT', Promise.resolve(7))).to.equal(7)
  })

  it('ignoreErrno() rethrows errors with another errno', async () => {
    expect(await rejection(ignoreErrno('EEXIST', Promise.reject(missing)))).to.equal(missing)
  })
})

describe('withMayHaveExecuted()', () => {
  it('withMayHaveExecuted() returns a copy, and leaves an error that other ops share as it is', () => {
    const shared = new LockLostError({ pool: 'p', oid: 'o' }, 'lock', 'it has expired', { cause: 'why' })
    const copy = withMayHaveExecuted(shared)
    const { code, message, description, stack } = shared
    expect(copy)
      .to.be.instanceOf(LockLostError)
      .and.to.satisfy((value: unknown) => Error.isError(value))
    expect(copy).to.include({ code, message, description, stack, cause: 'why', mayHaveExecuted: true })
    expect(shared.mayHaveExecuted).to.equal(false)
  })
})
