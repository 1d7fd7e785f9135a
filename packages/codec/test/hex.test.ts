import { expect } from 'chai'
import { CodecError, fromHex, toHex } from '@cephwire/codec'

describe('fromHex() and toHex()', () => {
  it('fromHex() ignores whitespace and comments, and toHex() prints lowercase digits', () => {
    expect(fromHex('0A ff # 11\n 00')).to.deep.equal(Uint8Array.of(10, 255, 0))
    expect(toHex(Uint8Array.of(10, 255, 0))).to.equal('0aff00')
  })

  it('fromHex() and toHex() agree with Buffer for every byte', () => {
    const bytes = Uint8Array.from({ length: 256 }, (_, i) => i)
    const hex = Buffer.from(bytes).toString('hex')
    expect([toHex(bytes), fromHex(hex), fromHex(hex.toUpperCase())]).to.deep.equal([hex, bytes, bytes])
  })

  it('fromHex() rejects an odd number of digits and non-hex characters', () => {
    for (const text of ['0', '0x00', 'gg', '00 0', 'ä', '0\u0131'])
      expect(() => fromHex(text), text).to.throw(CodecError, 'Invalid hex')
  })
})
