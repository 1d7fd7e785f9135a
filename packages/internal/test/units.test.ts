import { expect } from 'chai'
import { parseWithUnit } from '../src/units.js'

describe('parseWithUnit()', () => {
  it('parseWithUnit() multiplies by the power of the base that the prefix names, and refuses other text', () => {
    expect(['7', '4K', '-2MiB', '16E'].map(text => parseWithUnit(text, 1024))).to.deep.equal([
      7n,
      4096n,
      -(2n ** 21n),
      2n ** 64n
    ])
    expect(parseWithUnit('3M', 1000)).to.equal(3_000_000n)
    for (const text of ['', 'K', '1.5K', '1k', '1 K', '1i']) expect(parseWithUnit(text, 1024), text).to.equal(undefined)
  })
})
