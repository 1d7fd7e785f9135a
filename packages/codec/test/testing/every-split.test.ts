import { expect } from 'chai'
import { everySplit, everyTruncation, fromHex } from '@cephwire/codec/internal/testing'

describe('everySplit() and everyTruncation()', () => {
  const bytes = fromHex('01 02')

  it('everySplit() yields every two-part split of a buffer, including empty parts', () => {
    expect([...everySplit(bytes)].map(([head, tail]) => [head.length, tail.length])).to.deep.equal([
      [0, 2],
      [1, 1],
      [2, 0]
    ])
  })

  it('everyTruncation() yields every proper prefix of a buffer', () => {
    expect([...everyTruncation(bytes)]).to.deep.equal([fromHex(''), fromHex('01')])
  })
})
