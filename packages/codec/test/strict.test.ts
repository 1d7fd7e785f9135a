import { TrailingBytesError, decode, fromHex } from '@cephwire/codec'
import { nested, record, rest, struct, u32, u8, versioned } from '@cephwire/codec/struct'
import { expect } from 'chai'
import type { Reader } from '@cephwire/codec'

const strict = { strict: true }
const head = { v: 2, compat: 1 }

describe('strict decoding', () => {
  /** Returns an encoded struct with a single u64 field. */
  const withU64 = (structV: number): Uint8Array => fromHex(`0${structV} 01 08000000 0500000000000000`)
  const declaredAsU32: Readonly<Record<string, { decode: (r: Reader) => { size: number } }>> = {
    'versioned()': versioned(head, { size: u32 }),
    'struct()': struct(head, { size: u32 }),
    'a hand-written codec': { decode: r => r.versioned(2, r => ({ size: r.u32() })) }
  }

  for (const [name, codec] of Object.entries(declaredAsU32)) {
    it(`decoding with ${name} reports a u64 field that is misdeclared as u32 only in strict mode`, () => {
      for (const structV of [1, 2]) {
        expect(decode(codec, withU64(structV))).to.include({ size: 5 })
        expect(() => decode(codec, withU64(structV), strict)).to.throw(
          TrailingBytesError,
          '4 bytes left over in a struct of a known version at offset 10'
        )
      }
    })

    it(`strict decoding with ${name} accepts extra fields if struct_v is newer than the decoder`, () => {
      expect(decode(codec, withU64(3), strict)).to.deep.equal(decode(codec, withU64(3)))
    })
  }

  it('strict decoding allows trailing bytes in a nested struct only if the struct_v of that struct is newer than the decoder', () => {
    const codec = versioned(head, { inner: versioned(head, { a: u8 }) })
    expect(() => decode(codec, fromHex('03 01 08000000  02 01 02000000 07 ff'), strict)).to.throw('offset 13 (inner)')
    expect(() => decode(codec, fromHex('02 01 09000000  03 01 02000000 07 ff  ee'), strict)).to.throw(/offset 14$/)
    expect(decode(codec, fromHex('03 01 08000000  02 01 01000000 07  ee'), strict)).to.deep.equal({ inner: { a: 7 } })
  })

  it('strict decoding rejects unread bytes in a bufferlist, unless the enclosing struct is newer than the decoder', () => {
    const codec = versioned(head, { inner: nested(record({ a: u8 })) })
    expect(() => decode(codec, fromHex('02 01 06000000 02000000 07 ff'), strict)).to.throw(TrailingBytesError)
    expect(decode(codec, fromHex('03 01 06000000 02000000 07 ff'), strict)).to.deep.equal({ inner: { a: 7 } })
  })

  it('strict decoding accepts a struct whose last field consumes all remaining bytes', () => {
    expect(decode(versioned(head, { size: u32, more: rest }), withU64(2), strict).more).to.have.lengthOf(4)
  })
})
