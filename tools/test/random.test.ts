import { createRandom } from '@cephwire/testing/random'
import { expect } from 'chai'

describe('createRandom()', () => {
  it('createRandom() is deterministic for a seed, and differs between seeds', () => {
    expect(createRandom(1).bytes(16)).to.deep.equal(createRandom(1).bytes(16))
    expect(createRandom(1).bytes(16)).not.to.deep.equal(createRandom(2).bytes(16))
    expect(createRandom(7).seed).to.equal(7)
  })

  it('Random#below() returns every integer below the bound, and no other', () => {
    const random = createRandom(3)
    const seen = new Set(Array.from({ length: 200 }, () => random.below(4)))
    expect([...seen].sort()).to.deep.equal([0, 1, 2, 3])
  })
})
