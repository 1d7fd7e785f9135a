import { RadosError } from '@cephwire/rados'
import { ignoreErrno } from '@cephwire/rados/internal'
import { expect } from 'chai'

const failure = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'it has succeeded',
    (error: unknown) => error
  )

describe('ignoreErrno()', () => {
  const missing = new RadosError(2, { pool: 'p', oid: 'o' })

  it('ignoreErrno() resolves to undefined for the given errno, and to the result on success', async () => {
    expect(await ignoreErrno('ENOENT', Promise.reject<number>(missing))).to.equal(undefined)
    expect(await ignoreErrno('ENOENT', Promise.resolve(7))).to.equal(7)
  })

  it('ignoreErrno() rethrows errors with another errno', async () => {
    expect(await failure(ignoreErrno('EEXIST', Promise.reject(missing)))).to.equal(missing)
  })
})
