import { expect } from 'chai'
import {
  CodecError,
  Writer,
  authEntityCodec,
  decode,
  encode,
  entityAddrCodec,
  entityAddrvecCodec,
  entityNameCodec,
  pgIdCodec,
  utimeCodec,
  uuidCodec
} from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import {
  blob,
  bool,
  byteString,
  f32,
  f64,
  hashMap,
  hashSet,
  list,
  map,
  named,
  nested,
  optional,
  record,
  rest,
  s16,
  s32,
  s64,
  s8,
  set,
  string,
  struct,
  text,
  u16,
  u32,
  u64,
  u8,
  versioned
} from '@cephwire/codec/struct'
import type { Codec, Encode } from '@cephwire/codec'

/** Sample values of every JavaScript type, keyed by label. */
const values: Readonly<Record<string, unknown>> = {
  undefined,
  null: null,
  true: true,
  '5': 5,
  '-1': -1,
  '0.5': 0.5,
  '1e300': 1e300,
  NaN: NaN,
  Infinity: Infinity,
  '5n': 5n,
  '-1n': -1n,
  '2n ** 64n': 2n ** 64n,
  text: 'ab',
  bytes: Uint8Array.of(1, 2),
  list: [5],
  set: new Set([5]),
  map: new Map([[5, 5]]),
  object: {},
  function: () => 5,
  symbol: Symbol('s')
}

const unsigned = ['5']
const signed = ['5', '-1']
/** Wire types, each with the labels of the sample values that it must accept. */
const types: Readonly<Record<string, readonly [{ readonly encode: Encode<never> }, readonly string[]]>> = {
  u8: [u8, unsigned],
  u16: [u16, unsigned],
  u32: [u32, unsigned],
  u64: [u64, ['5n']],
  s8: [s8, signed],
  s16: [s16, signed],
  s32: [s32, signed],
  s64: [s64, ['5n', '-1n']],
  f32: [f32, ['5', '-1', '0.5', 'NaN', 'Infinity']],
  f64: [f64, ['5', '-1', '0.5', '1e300', 'NaN', 'Infinity']],
  bool: [bool, ['true']],
  string: [string, ['text']],
  byteString: [byteString, ['text']],
  text: [text, ['text']],
  blob: [blob, ['text', 'bytes']],
  rest: [rest, ['text', 'bytes']],
  'list(u8)': [list(u8), ['bytes', 'list', 'set']],
  'list(string)': [list(string), []],
  'set(u8)': [set(u8), ['set']],
  'hashSet(u8)': [hashSet(u8), ['set']],
  'map(u8, u8)': [map(u8, u8), ['map']],
  'hashMap(u8, u8)': [hashMap(u8, u8), ['map']],
  'optional(u8)': [optional(u8), ['undefined', '5']],
  'nested(u8)': [nested(u8), unsigned],
  'record()': [record({ a: u8, b: u8 }), []],
  'record() with only optional fields': [record({ a: optional(u8) }), ['bytes', 'list', 'set', 'map', 'object']],
  'struct()': [struct({ v: 1, compat: 1 }, { a: string }), []],
  'versioned()': [versioned({ v: 1, compat: 1 }, { a: bool, b: bool }), []],
  'packed()': [packed({ a: 'u8' }), []],
  "packed() with 'bytes:2'": [packed({ a: 'bytes:2' }), []],
  uuidCodec: [uuidCodec, []],
  utimeCodec: [utimeCodec, []],
  pgIdCodec: [pgIdCodec, []],
  entityNameCodec: [entityNameCodec, []],
  authEntityCodec: [authEntityCodec, []],
  entityAddrCodec: [entityAddrCodec, []],
  entityAddrvecCodec: [entityAddrvecCodec, []]
}

describe('runtime type checks of encode()', () => {
  for (const [name, [codec, expected]] of Object.entries(types)) {
    it(`encode() with ${name} accepts ${expected.length === 0 ? 'no value of a wrong type' : `only these samples: ${expected.join(', ')}`}`, () => {
      const accepted = Object.entries(values).filter(([, value]) => {
        try {
          encode(codec, value as never)
          return true
        } catch (error) {
          expect(error).to.be.instanceOf(CodecError)
          return false
        }
      })
      expect(accepted.map(([name]) => name)).to.have.members(expected)
    })
  }

  it('encode() accepts a string as UTF-8 for every bytes field', () => {
    const both = record({ a: blob, b: rest })
    const value = { a: 'é', b: 'ab' } as unknown as { a: Uint8Array; b: Uint8Array }
    expect(decode(both, encode(both, value))).to.deep.equal({ a: Uint8Array.of(0xc3, 0xa9), b: Uint8Array.of(97, 98) })
    expect([...new Writer().bytes('é').finish()]).to.deep.equal([0xc3, 0xa9])
    expect([...packed({ magic: 'bytes:2' }).toBytes({ magic: 'é' as unknown as Uint8Array })]).to.deep.equal([
      0xc3, 0xa9
    ])
  })
})

describe('errors of encode()', () => {
  const mon = record({ rank: u8, weight: u16, name: string, pgBytes: map(u32, u64), isUp: named('up', bool) })
  const mons = versioned({ v: 1, compat: 1 }, { fsid: uuidCodec, mons: list(mon) })
  const good = { rank: 0, weight: 0, name: 'a', pgBytes: new Map<number, bigint>(), isUp: true }
  const fsid = '00112233-4455-6677-8899-aabbccddeeff'
  const thrown = (wrong: object): CodecError => {
    try {
      encode(mons, { fsid, mons: [good, { ...good, ...wrong }] })
    } catch (error) {
      return error as CodecError
    }
    throw new Error('nothing was thrown')
  }

  it('encoding errors and decoding errors use the same field names in their `path` property', () => {
    const cases: readonly (readonly [object, string])[] = [
      [{ weight: 0.5 }, '0.5 is not a u16 (mons[1].weight)'],
      [{ weight: undefined }, 'undefined is not a u16 (mons[1].weight)'],
      [{ rank: 5n }, '5n is not a u8 (mons[1].rank)'],
      [{ isUp: 1 }, '1 is not a boolean (mons[1].up)'],
      [{ pgBytes: { 7: 1n } }, 'An object is not a map (mons[1].pg_bytes)'],
      [{ pgBytes: new Map([[7, 4096]]) }, '4096 is not a u64: expected a bigint (mons[1].pg_bytes[7])']
    ]
    for (const [wrong, message] of cases) expect(thrown(wrong).message).to.equal(message)
    expect(thrown({ pgBytes: new Map([[7, 1]]) }).path).to.deep.equal(['mons', '[1]', 'pg_bytes', '[7]'])
  })

  it('an encoding error does not quote a string value, which may be secret', () => {
    expect(thrown({ weight: 'secret' }).message).to.equal('A string is not a u16 (mons[1].weight)')
  })

  it('encode() wraps a TypeError from a custom codec in a CodecError that names the field and has the TypeError as its cause', () => {
    const error = thrown({ name: undefined })
    expect(error.message).to.equal('undefined is not a string (mons[1].name)')
    const handWritten: Codec<{ readonly inner: { readonly id: number } }> = {
      encode: (w, { inner }) => void w.u8(inner.id),
      decode: r => ({ inner: { id: r.u8() } })
    }
    const outer = record({
      hand: { ...u8, ...handWritten, json: () => null, zero: { inner: { id: 0 } }, compare: undefined }
    })
    expect(() => encode(outer, { hand: {} as never }))
      .to.throw(CodecError, /undefined.*\(hand\)$/)
      .that.has.property('cause')
      .that.is.instanceOf(TypeError)
  })

  it('encode() rethrows a RangeError from a codec unchanged', () => {
    const mine = new RangeError('mine')
    const codec: Codec<number> = {
      encode() {
        throw mine
      },
      decode: r => r.u8()
    }
    expect(() => encode(record({ a: { ...u8, ...codec } }), { a: 1 })).to.throw(mine)
  })
})
