import { CodecError, decode, encode, Writer } from '@cephwire/codec'
import { list, u32 } from '@cephwire/codec/struct'
import { expect } from 'chai'

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => 0xffffffff - i * 0x10001)

describe('a list of u32', () => {
  it('encodes to the bytes of its single elements, whatever its length and its offset in the output', () => {
    for (const length of [0, 1, 63, 64, 65, 10_000]) {
      const items = numbers(length)
      const w = new Writer().u8(7)
      list(u32).encode(w, items, 0n)
      const expected = new Writer().u8(7).list(items, (w, item) => w.u32(item))
      expect(w.u8(8).finish()).to.deep.equal(expected.u8(8).finish())
      expect(decode(list(u32), encode(list(u32), items))).to.deep.equal(items)
    }
  })

  it('a long list with an element that is no u32 is refused with the index of that element', () => {
    for (const invalid of [-1, 2 ** 32, 1.5, NaN, '1', 1n, null, undefined]) {
      const items = numbers(100).with(70, invalid as number)
      expect(() => encode(list(u32), items), String(invalid)).to.throw(CodecError, '[70]')
    }
  })
})
