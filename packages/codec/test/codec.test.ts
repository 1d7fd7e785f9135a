import { expect } from 'chai'
import {
  CEPH_FEATURES_ALL,
  decode,
  encode,
  fromHex,
  LimitError,
  TrailingBytesError,
  TruncatedError
} from '@cephwire/codec'
import type { Codec, Features } from '@cephwire/codec'

const u16Codec: Codec<number> = { encode: (w, value) => void w.u16(value), decode: r => r.u16() }

describe('encode() and decode()', () => {
  it('encode() and decode() round-trip a value', () => {
    expect(encode(u16Codec, 0x0102)).to.deep.equal(fromHex('02 01'))
    expect(decode(u16Codec, fromHex('02 01'))).to.equal(0x0102)
  })

  it('decode() throws TrailingBytesError when bytes are left over', () => {
    expect(() => decode(u16Codec, fromHex('02 01 00')))
      .to.throw(TrailingBytesError, '1 bytes left over at offset 2')
      .that.includes({ offset: 2 })
  })

  it('decode() throws TruncatedError when the input is too short', () => {
    expect(() => decode(u16Codec, fromHex('02'))).to.throw(TruncatedError)
  })

  it("encode() passes the peer's features to the codec, by default CEPH_FEATURES_ALL", () => {
    const seen: Features[] = []
    const spy = { encode: (_w: unknown, _value: null, features: Features) => void seen.push(features) }
    encode(spy, null)
    encode(spy, null, 5n)
    expect(seen).to.deep.equal([CEPH_FEATURES_ALL, 5n])
  })

  for (const length of [5, 500, 5000]) {
    it(`encode() returns ${length} bytes in an unshared, transferable ArrayBuffer`, () => {
      const codec: Codec<number> = {
        encode: (w, value) => void w.bytes(new Uint8Array(length).fill(value)),
        decode: r => r.u8()
      }
      const [one, other] = [encode(codec, 1), encode(codec, 2)]
      expect(one.buffer.byteLength).to.equal(length)
      expect(structuredClone(one, { transfer: [one.buffer as ArrayBuffer] })).to.deep.equal(
        new Uint8Array(length).fill(1)
      )
      expect(other).to.deep.equal(new Uint8Array(length).fill(2))
    })
  }

  it('decode() passes its limits to the Reader', () => {
    const codec = { decode: (r: { string(): string }) => r.string() }
    expect(() => decode(codec, fromHex('01 00 00 00 61'), { maxStringBytes: 0 })).to.throw(LimitError)
  })
})
