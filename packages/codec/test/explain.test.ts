import { CodecError, TrailingBytesError, TruncatedError, decode, explain, fromHex } from '@cephwire/codec'
import { record, string, u16, u8, versioned } from '@cephwire/codec/struct'
import { expect } from 'chai'

describe('explain()', () => {
  const codec = versioned({ v: 1, compat: 1 }, { id: u8, point: record({ x: u8, y: u16 }) })
  const bytes = fromHex('01 01 04000000 07 01 0200')

  it('returns the offset, length and value of each field of a valid input', () => {
    expect(explain(codec, bytes)).to.deep.equal({
      fields: [
        { path: ['id'], offset: 6, length: 1, value: 7 },
        { path: ['point'], offset: 7, length: 3, value: { x: 1, y: 2 } },
        { path: ['point', 'x'], offset: 7, length: 1, value: 1 },
        { path: ['point', 'y'], offset: 8, length: 2, value: 2 }
      ],
      error: undefined,
      offset: 10,
      remaining: new Uint8Array(0)
    })
  })

  it('returns the fields up to a fault, the error, and the bytes from the start of the faulty field', () => {
    const user = record({ id: u8, names: record({ short: string, long: string }) })
    const { fields, error, offset, remaining } = explain(user, fromHex('07 01000000 61 09000000 6263'))
    expect(fields.map(({ path }) => path.join('.'))).to.deep.equal(['id', 'names.short'])
    expect(error)
      .to.be.instanceOf(TruncatedError)
      .and.deep.include({ path: ['names', 'long'], offset: 10 })
    expect([offset, remaining]).to.deep.equal([6, fromHex('09000000 6263')])
  })

  it('returns the bytes after a complete value as remaining, with a TrailingBytesError', () => {
    const { error, offset, remaining } = explain(u16, fromHex('0100 aabb'))
    expect(error).to.be.instanceOf(TrailingBytesError)
    expect([offset, remaining]).to.deep.equal([2, fromHex('aabb')])
  })

  it('reports the error that decode() throws, wherever the input is cut', () => {
    for (let end = 0; end < bytes.length; end++) {
      const cut = bytes.subarray(0, end)
      expect(() => decode(codec, cut)).to.throw(CodecError, explain(codec, cut).error!.message)
    }
  })

  it('shows the unread bytes of a struct in strict mode', () => {
    const { fields, remaining } = explain(versioned({ v: 1, compat: 1 }, { id: u8 }), bytes, { strict: true })
    expect([fields.length, remaining]).to.deep.equal([1, fromHex('01 0200')])
  })

  it('rethrows an error of a hand-written decoder that is not a CodecError', () => {
    expect(() => explain({ decode: () => BigInt('x') }, bytes)).to.throw(SyntaxError)
  })
})
