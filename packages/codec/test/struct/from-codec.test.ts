import { CodecError, TruncatedError, decode, encode, fromHex } from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import { fromCodec, list, record, since, versioned } from '@cephwire/codec/struct'
import { expect } from 'chai'
import type { Codec } from '@cephwire/codec'

describe('fromCodec()', () => {
  const portCodec: Codec<number> = {
    encode: (w, port) => void w.u8(port >> 8).u8(port & 0xff),
    decode: r => 256 * r.u8() + r.u8()
  }
  const port = fromCodec(portCodec, { zero: 3300, min: 2, json: port => `:${port}` })
  const listener = versioned({ v: 2, compat: 1 }, { port: since(2, port) })

  it('fromCodec() makes a hand-written codec usable as a struct field, with JSON and a default value', () => {
    const bytes = fromHex('02 01 02000000 1a85')
    expect(encode(listener, { port: 6789 })).to.deep.equal(bytes)
    expect(listener.json(decode(listener, bytes))).to.deep.equal({ port: ':6789' })
    expect(decode(listener, fromHex('01 01 00000000'))).to.deep.equal({ port: 3300 })
  })

  it('fromCodec() without options throws a TypeError that names the zero option', () => {
    expect(() => fromCodec(portCodec, undefined as never)).to.throw(TypeError, 'fromCodec(codec, { zero })')
  })

  it("a struct's decode() method throws a TypeError that names decode(codec, bytes) if it is given bytes", () => {
    expect(() => listener.decode(fromHex('01 01 00000000') as never)).to.throw(TypeError, 'decode(codec, bytes)')
  })

  it('an error from a custom codec that is wrapped with fromCodec() includes the field name', () => {
    expect(() => encode(listener, { port: 0x10000 })).to.throw(CodecError, '(port)')
    expect(() => decode(listener, fromHex('02 01 01000000 1a'))).to.throw(TruncatedError, '(port)')
  })

  it('a list of fromCodec() elements is rejected if its count times the minimum element size exceeds the input', () => {
    expect(() => decode(list(port), fromHex('02000000 1a85 1a'))).to.throw('2 elements of at least 2 bytes')
  })

  it('fromCodec() accepts a packed struct codec, and uses toJson() for its JSON form by default', () => {
    const codec = record({ head: fromCodec(packed({ dataOff: 'u16' }), { zero: { dataOff: 0 } }) })
    expect(codec.json(decode(codec, fromHex('0700')))).to.deep.equal({ head: { data_off: 7 } })
  })
})
