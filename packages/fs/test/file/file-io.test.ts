import { expect } from 'chai'
import { dataOf } from '../../src/file/file-io.js'

describe('sparse reads', () => {
  it('a sparse read omits aligned blocks of zeros, and keeps the zeros beside data', () => {
    const block = 65_536
    const data = Buffer.alloc(4 * block)
    data[0] = data[3 * block] = 1
    const parts = dataOf({ offset: 10, length: data.length, extents: [{ offset: 10, data }], isShort: false })
    expect(Array.from(parts, part => [part.offset, part.data.length])).to.deep.equal([
      [10, block - 10],
      [3 * block, block]
    ])
  })
})
