import { RadosError } from '@cephwire/rados'
import { ignoreErrno } from '@cephwire/rados/internal'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'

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
