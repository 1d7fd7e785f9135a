import { expect } from 'chai'
import {
  CodecError,
  decode,
  encode,
  fromHex,
  IncompatibleVersionError,
  Reader,
  TruncatedError,
  Writer
} from '@cephwire/codec'
import type { Codec } from '@cephwire/codec'

const reader = (hex: string): Reader => new Reader(fromHex(hex))

/** Test struct whose second field was added in struct_v 2. */
interface Pair {
  readonly a: number
  readonly b: number
}
const pairCodec: Codec<Pair> = {
  encode: (w, { a, b }) => void w.versioned(2, 1, w => w.u8(a).u8(b)),
  decode: r => r.versioned(2, (r, structV) => ({ a: r.u8(), b: structV >= 2 ? r.u8() : 0 }))
}

describe('versioned structs', () => {
  describe('Reader#versioned()', () => {
    it('Reader#versioned() reads struct_v, struct_compat, the length and the body', () => {
      expect(encode(pairCodec, { a: 1, b: 2 })).to.deep.equal(fromHex('02 01 02 00 00 00 01 02'))
      expect(decode(pairCodec, fromHex('02 01 02 00 00 00 01 02'))).to.deep.equal({ a: 1, b: 2 })
    })

    it('Reader#versioned() decodes an older struct_v', () => {
      expect(decode(pairCodec, fromHex('01 01 01 00 00 00 05'))).to.deep.equal({ a: 5, b: 0 })
    })

    it('Reader#versioned() skips bytes that a newer encoder appended', () => {
      const r = reader('09 02 05 00 00 00 01 02 aa bb cc 77')
      expect(pairCodec.decode(r)).to.deep.equal({ a: 1, b: 2 })
      expect(r.u8()).to.equal(0x77)
    })

    it('Reader#versioned() rejects a struct_compat that is newer than the decoder', () => {
      expect(() => decode(pairCodec, fromHex('09 03 02 00 00 00 01 02')))
        .to.throw(IncompatibleVersionError)
        .that.includes({ structV: 9, structCompat: 3, supported: 2, offset: 2 })
    })

    it('Reader#versioned() rejects a length that exceeds the input', () => {
      expect(() => decode(pairCodec, fromHex('02 01 03 00 00 00 01 02'))).to.throw(TruncatedError)
      expect(() => decode(pairCodec, fromHex('02 01 ff ff ff ff 01 02'))).to.throw(TruncatedError)
    })

    it('Reader#versioned() does not read past the declared length, even if more bytes follow', () => {
      expect(() => pairCodec.decode(reader('02 01 01 00 00 00 01 02 03'))).to.throw(
        TruncatedError,
        'Need 1 bytes, have 0'
      )
    })

    it('Reader#versioned() does not let a nested struct extend past the end of the enclosing struct', () => {
      const parent = (r: Reader): Pair => r.versioned(1, pairCodec.decode)
      const good = '01 01 08 00 00 00  02 01 02 00 00 00 01 02'
      expect(parent(reader(good))).to.deep.equal({ a: 1, b: 2 })
      const childLies = '01 01 08 00 00 00  02 01 03 00 00 00 01 02  ff ff ff ff'
      expect(() => parent(reader(childLies))).to.throw(TruncatedError)
      const parentLies = '01 01 07 00 00 00  02 01 02 00 00 00 01 02  ff ff ff ff'
      expect(() => parent(reader(parentLies))).to.throw(TruncatedError)
    })
  })

  describe('Reader#versionedLegacy()', () => {
    const read = (hex: string, { wide = false } = {}): (number | Uint8Array)[] => {
      const r = reader(hex)
      const result = r.versionedLegacy(5, { compatV: 3, lenV: 3, wide }, (r, structV) => [structV, r.u8()])
      return [...result, r.rest()]
    }

    it('Reader#versionedLegacy() reads only struct_v for an old version whose header has no struct_compat or length', () => {
      expect(read('02 aa bb')).to.deep.equal([2, 0xaa, fromHex('bb')])
    })

    it('Reader#versionedLegacy() skips the high byte of a legacy u16 struct_v', () => {
      expect(read('02 00 aa bb', { wide: true })).to.deep.equal([2, 0xaa, fromHex('bb')])
      expect(read('05 01 01 00 00 00 aa bb', { wide: true })).to.deep.equal([5, 0xaa, fromHex('bb')])
      expect(() => read('02', { wide: true })).to.throw(TruncatedError)
    })

    it('Reader#versionedLegacy() reads the full header of a newer struct_v, and skips appended bytes', () => {
      expect(read('06 05 03 00 00 00 aa bb cc dd')).to.deep.equal([6, 0xaa, fromHex('dd')])
    })

    it('Reader#versionedLegacy() reads a header that has struct_compat but no length field', () => {
      const r = reader('02 01 aa bb')
      expect(r.versionedLegacy(5, { compatV: 2, lenV: 3 }, r => r.u8())).to.equal(0xaa)
      expect(r.u8()).to.equal(0xbb)
    })

    it('Reader#versionedLegacy() rejects a struct_compat that is too new, and an excessive length', () => {
      expect(() => read('09 06 01 00 00 00 aa')).to.throw(IncompatibleVersionError)
      expect(() => read('05 01 02 00 00 00 aa')).to.throw(TruncatedError)
    })

    it('Reader#versionedLegacy() does not let a struct without a length field read past the end of the enclosing struct', () => {
      const parent = (r: Reader): number =>
        r.within(2, r => r.versionedLegacy(5, { compatV: 3, lenV: 3 }, r => r.u16()))
      expect(() => parent(reader('02 aa bb cc'))).to.throw(TruncatedError)
    })
  })

  it('decoding a versioned struct throws CodecError for every truncation', () => {
    const bytes = new Writer().versioned(2, 1, w => w.u8(1).u8(2)).finish()
    for (let length = 0; length < bytes.length; length++) {
      expect(() => decode(pairCodec, bytes.subarray(0, length)), `${length}`).to.throw(CodecError)
    }
  })
})
