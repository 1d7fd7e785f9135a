import { fromHex } from '@cephwire/codec'
import { everySplit, everyTruncation } from '@cephwire/testing/encoding'
import { expect } from 'chai'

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
