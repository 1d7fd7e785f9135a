import { countObjects, toImage, toObjects } from '@cephwire/rados/layout'
import { expect } from 'chai'

describe('Striping arithmetic', () => {
  it('toObjects() maps a range to consecutive objects when the stripe count is 1', () => {
    const layout = { objectSize: 8, stripeUnit: 8, stripeCount: 1 }
    expect([...toObjects(layout, { offset: 6, length: 12 })]).to.deep.equal([
      { object: 0, offset: 6, length: 2, logicalOffset: 6 },
      { object: 1, offset: 0, length: 8, logicalOffset: 8 },
      { object: 2, offset: 0, length: 2, logicalOffset: 16 }
    ])
  })

  it('toObjects() distributes stripe units round-robin, and toImage() inverts the mapping', () => {
    const layout = { objectSize: 8, stripeUnit: 2, stripeCount: 3 }
    const parts = [...toObjects(layout, { offset: 0, length: 60 })]
    expect(parts.slice(0, 4).map(({ object, offset }) => [object, offset])).to.deep.equal([
      [0, 0],
      [1, 0],
      [2, 0],
      [0, 2]
    ])
    // The second object set starts when the first is full.
    expect(parts[12]).to.deep.equal({ object: 3, offset: 0, length: 2, logicalOffset: 24 })
    const back = parts.flatMap(part => [...toImage(layout, part.object, part)])
    expect(back).to.deep.equal(parts.map(({ logicalOffset, length }) => ({ offset: logicalOffset, length })))
  })

  it('countObjects() excludes the objects that a partial last stripe does not reach', () => {
    const layout = { objectSize: 8, stripeUnit: 2, stripeCount: 3 }
    expect([0, 1, 2, 3, 5, 24, 25, 28].map(size => countObjects(layout, size))).to.deep.equal([0, 1, 1, 2, 3, 3, 4, 5])
    expect(countObjects({ objectSize: 8, stripeUnit: 8, stripeCount: 1 }, 17)).to.equal(3)
  })
})
