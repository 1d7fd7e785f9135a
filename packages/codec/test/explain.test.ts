import { CodecError, TrailingBytesError, TruncatedError, decode, explain, fromHex } from '@cephwire/codec'
import { record, string, u16, u8, versioned } from '@cephwire/codec/struct'
import { expect } from 'chai'

describe('explain()', () => {
  const codec = versioned({ v: 1, compat: 1 }, { id: u8, point: record({ x: u8, y: u16 }) })
  const bytes = fromHex('01 01 04000000 07 01 0200')

  it('explain() returns the offset, length and value of each field of a valid input', () => {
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

  it('explain() returns the decoded fields, the error and the remaining bytes of a truncated input', () => {
    const user = record({ id: u8, names: record({ short: string, long: string }) })
    const { fields, error, offset, remaining } = explain(user, fromHex('07 01000000 61 09000000 6263'))
    expect(fields.map(({ path }) => path.join('.'))).to.deep.equal(['id', 'names.short'])
    expect(error)
      .to.be.instanceOf(TruncatedError)
      .and.deep.include({ path: ['names', 'long'], offset: 10 })
    expect([offset, remaining]).to.deep.equal([6, fromHex('09000000 6263')])
  })

  it('explain() returns the fields of a versioned struct that precede the cut', () => {
    for (const strict of [false, true]) {
      const { fields, error, remaining } = explain(codec, bytes.subarray(0, -1), { strict })
      expect(fields.map(({ path }) => path.join('.'))).to.deep.equal(['id', 'point.x'])
      expect(error).to.be.instanceOf(TruncatedError)
      expect(remaining).to.deep.equal(fromHex('02'))
    }
  })

  it('explain() reports bytes after a complete value with a TrailingBytesError', () => {
    const { error, offset, remaining } = explain(u16, fromHex('0100 aabb'))
    expect(error).to.be.instanceOf(TrailingBytesError)
    expect([offset, remaining]).to.deep.equal([2, fromHex('aabb')])
  })

  it('explain() reports the same error as decode() for every truncation', () => {
    for (let end = 0; end < bytes.length; end++) {
      const cut = bytes.subarray(0, end)
      expect(() => decode(codec, cut)).to.throw(CodecError, explain(codec, cut).error!.message)
    }
  })

  it('explain() in strict mode returns the unread bytes of a struct', () => {
    const { fields, remaining } = explain(versioned({ v: 1, compat: 1 }, { id: u8 }), bytes, { strict: true })
    expect([fields.length, remaining]).to.deep.equal([1, fromHex('01 0200')])
  })

  it('explain() rethrows a decoder error that is not a CodecError', () => {
    expect(() => explain({ decode: () => BigInt('x') }, bytes)).to.throw(SyntaxError)
  })
})
