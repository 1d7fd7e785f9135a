import { expect } from 'chai'
import { CodecError, decode, encode, fromHex, parseUuid, uuidCodec } from '@cephwire/codec'
import { NIL_UUID } from '@cephwire/codec/internal'

const text = '01234567-89ab-cdef-0123-456789abcdef'

describe('uuid_d', () => {
  it('uuidCodec encodes the bytes in the order of the text form', () => {
    expect(encode(uuidCodec, text)).to.deep.equal(fromHex('0123456789abcdef0123456789abcdef'))
    expect(decode(uuidCodec, fromHex('0123456789abcdef0123456789abcdef'))).to.equal(text)
    expect(decode(uuidCodec, new Uint8Array(16))).to.equal(NIL_UUID)
  })

  it('parseUuid() and uuidCodec normalize an uppercase UUID to lowercase', () => {
    expect(parseUuid(text.toUpperCase())).to.equal(text)
    expect(decode(uuidCodec, encode(uuidCodec, text.toUpperCase()))).to.equal(text)
  })

  it('parseUuid() and uuidCodec reject malformed UUIDs', () => {
    for (const bad of ['', text.slice(1), `${text}0`, text.replaceAll('-', ''), text.replace('a', 'g'), ` ${text}`]) {
      expect(() => parseUuid(bad), bad).to.throw(CodecError, 'Not a UUID')
      expect(() => encode(uuidCodec, bad), bad).to.throw(CodecError)
    }
  })
})
