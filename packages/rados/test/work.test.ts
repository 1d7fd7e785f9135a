import { RadosError } from '@cephwire/rados'
import { unless } from '@cephwire/rados/work'
import { expect } from 'chai'

const failure = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'it has succeeded',
    (error: unknown) => error
  )

describe('unless()', () => {
  const missing = new RadosError(2, { pool: 'p', oid: 'o' })

  it('gives undefined for the error that it names, and the result without one', async () => {
    expect(await unless('ENOENT', Promise.reject<number>(missing))).to.equal(undefined)
    expect(await unless('ENOENT', Promise.resolve(7))).to.equal(7)
  })

  it('throws other errors', async () => {
    expect(await failure(unless('EEXIST', Promise.reject(missing)))).to.equal(missing)
  })
})
