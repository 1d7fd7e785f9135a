import { expect } from 'chai'
import { CodecError, decode, encode, fromHex, toHex } from '@cephwire/codec'
import { roundTripChecks } from '@cephwire/testing/encoding'
import type { Codec } from '@cephwire/codec'

const { acceptedTruncations, checkRoundTrip } = roundTripChecks({ CodecError, decode, encode, toHex })
const u16Codec: Codec<number> = { encode: (w, value) => void w.u16(value), decode: r => r.u16() }

describe('checkRoundTrip()', () => {
  it('checkRoundTrip() returns the decoded value when the bytes round-trip', () => {
    expect(checkRoundTrip(u16Codec, fromHex('01 02'))).to.equal(0x0201)
  })

  it('checkRoundTrip() throws when the re-encoded bytes differ', () => {
    const forgetful = { ...u16Codec, encode: (w: { u16(value: number): unknown }) => void w.u16(0) }
    expect(() => checkRoundTrip(forgetful, fromHex('01 02'))).to.throw(CodecError, 'Encodes to 0000, was 0102')
  })
})

describe('acceptedTruncations()', () => {
  it('acceptedTruncations() returns each length at which a truncated input still decodes', () => {
    expect(acceptedTruncations(u16Codec, fromHex('01 02'))).to.deep.equal([])
    const tail = { decode: (r: { u8(): number; rest(): Uint8Array }) => [r.u8(), r.rest()] }
    expect(acceptedTruncations(tail, fromHex('01 02 03'))).to.deep.equal([1, 2])
  })

  it('acceptedTruncations() rethrows an error that is not a CodecError', () => {
    const broken = {
      decode: (): never => {
        throw new RangeError('bug')
      }
    }
    expect(() => acceptedTruncations(broken, fromHex('01'))).to.throw(RangeError)
  })
})
