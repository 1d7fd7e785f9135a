import { runInNewContext } from 'node:vm'
import { compareBytes, concatBytes, toBytes } from '@cephwire/codec/internal'
import { expect } from 'chai'

describe('toBytes()', () => {
  it('toBytes() encodes a string as UTF-8', () => {
    expect([...toBytes('é')]).to.deep.equal([0xc3, 0xa9])
    expect(toBytes('')).to.have.length(0)
  })

  it('toBytes() returns a Uint8Array from any realm unchanged, and wraps other views', () => {
    const bytes = Uint8Array.of(1, 2)
    expect(toBytes(bytes)).to.equal(bytes)
    const foreign = runInNewContext('Uint8Array.of(3, 4)') as Uint8Array
    expect(foreign instanceof Uint8Array).to.equal(false)
    expect([...toBytes(foreign)]).to.deep.equal([3, 4])
    expect([...toBytes(new DataView(Uint8Array.of(5, 6, 7).buffer, 1))]).to.deep.equal([6, 7])
  })

  it('toBytes() wraps an ArrayBuffer without copying it', () => {
    const { buffer } = Uint8Array.of(1, 2)
    expect(toBytes(buffer)).to.include({ buffer, length: 2 })
  })

  for (const value of [5, null, undefined, {}, [1, 2]]) {
    it(`toBytes() throws a TypeError for ${JSON.stringify(value)}`, () => {
      expect(() => toBytes(value as never, 'The value')).to.throw(
        TypeError,
        /^The value must be a string or a Uint8Array/
      )
    })
  }
})

describe('concatBytes()', () => {
  it('concatBytes() returns its own ArrayBuffer, not a slice of the Buffer pool', () => {
    const bytes = concatBytes([Uint8Array.of(1, 2), Buffer.from([3])])
    expect(bytes).to.deep.equal(Uint8Array.of(1, 2, 3))
    expect(bytes.buffer.byteLength).to.equal(3)
  })
})

describe('compareBytes()', () => {
  it('compareBytes() orders byte arrays like Buffer.compare()', () => {
    const values = [[], [1], [1, 0], [1, 255], [2], [255]].map(bytes => Uint8Array.from(bytes))
    for (const a of values) {
      for (const b of values) expect(Math.sign(compareBytes(a, b))).to.equal(Buffer.compare(a, b))
    }
  })
})
