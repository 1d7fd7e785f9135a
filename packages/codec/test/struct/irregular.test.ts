import { CodecError, decode, encode, fromHex, toHex, TruncatedError } from '@cephwire/codec'
import { array, list, onlySince, record, s8, since, u64, u8, versioned } from '@cephwire/codec/struct'
import { expect } from 'chai'

describe('irregular fields', () => {
  const entry = versioned(
    {
      v: 2,
      compat: 1,
      irregular: () => ({ a: ({ op }) => op === 5, b: ({ op }) => op === 5, c: ({ op }) => op === 5 })
    },
    { op: u8, a: u8, b: since(2, u8, 9), c: onlySince(2, u8) }
  )

  it('a field whose selector returns false is not on the wire, and has its default', () => {
    for (const [hex, value] of [
      ['02010400000005010203', { op: 5, a: 1, b: 2, c: 3 }],
      ['02010100000001', { op: 1, a: 0, b: 9 }]
    ] as const) {
      expect(decode(entry, fromHex(hex), { strict: true })).to.deep.equal(value)
      expect(toHex(encode(entry, value))).to.equal(hex)
    }
  })

  it('a selector that returns neither a boolean nor a wire type fails the decoding', () => {
    const types = [u8]
    const type = record({ kind: u8, value: u8 }, { irregular: () => ({ value: ({ kind }) => types[kind]! }) })
    expect(() => decode(type, Uint8Array.of(1, 0))).to.throw('The preceding fields select no encoding')
  })

  it('a selector does not add a field to a version that lacks it', () => {
    expect(decode(entry, fromHex('0101 02000000 05 01'))).to.deep.equal({ op: 5, a: 1, b: 9 })
  })

  it('a list accepts structs from which a step leaves a field out, also in an old version alone', () => {
    const extra = { decode: () => 0n, encode: () => undefined }
    const type = versioned(
      { v: 2, compat: 1, irregular: structV => (structV === 1 ? { extra } : undefined) },
      { op: u8, extra: u64 }
    )
    expect(decode(list(type), fromHex('01000000 0101 01000000 07'))).to.deep.equal([{ op: 7, extra: 0n }])
  })

  it('an invalid count in an earlier field is a CodecError that names the dependent field', () => {
    const type = record(
      { count: s8, items: list(u8) },
      { irregular: () => ({ items: ({ count }) => array(u8, count) }) }
    )
    expect(decode(type, fromHex('02 0709'))).to.deep.equal({ count: 2, items: [7, 9] })
    expect(() => decode(type, fromHex('ff'))).to.throw(CodecError, '(items)')
    expect(() => decode(type, fromHex('7f 07'))).to.throw(TruncatedError, '(items)')
    expect(() => encode(type, { count: 1, items: [] })).to.throw(CodecError, 'Expected 1 elements, got 0 (items)')
  })

  it('a misspelled key of irregular is refused when the struct is declared, in whichever version it occurs', () => {
    const irregular = (structV: number): object | undefined => (structV === 1 ? { ops: () => false } : undefined)
    expect(() => versioned({ v: 3, compat: 1, irregular }, { op: u8 })).to.throw(TypeError, '"ops", expected one of op')
    expect(() => record({ op: u8 }, { irregular: () => irregular(1) })).to.throw(TypeError, '"ops"')
  })
})
