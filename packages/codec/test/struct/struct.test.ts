import {
  CodecError,
  decode,
  encode,
  entityNameCodec,
  fromHex,
  IncompatibleVersionError,
  LimitError,
  toHex,
  TruncatedError
} from '@cephwire/codec'
import { defined, pick, withOwnJson } from '@cephwire/codec/internal'
import {
  array,
  before,
  convert,
  fixedBytes,
  hashMap,
  hashSet,
  like,
  list,
  derivedFrom,
  map,
  named,
  nested,
  onlySince,
  optional,
  padded,
  record,
  sameAs,
  set,
  since,
  string,
  struct,
  trailing,
  u16,
  u32,
  u64,
  u8,
  unused,
  versioned
} from '@cephwire/codec/struct'
import { expect } from 'chai'
import type { Codec } from '@cephwire/codec'
import type { Irregular, Json, Value } from '@cephwire/codec/struct'

const poolCodec = struct(
  { v: 3, compat: 1 },
  {
    pgNum: u32,
    /** Target pg_num, added in struct_v 2. */
    pgNumTarget: since(2, u32, sameAs('pgNum')),
    mode: since(3, u8, 7),
    name: string
  }
)

const sumOf = ({ a, b }: { readonly a: number; readonly b: number }): number => a + b

describe('record()', () => {
  const point = record({ x: u8, farAway: u16 })

  it('record() encodes and decodes its fields in declaration order', () => {
    expect(decode(point, fromHex('01 0200'))).to.deep.equal({ x: 1, farAway: 2 })
    expect(toHex(encode(point, { farAway: 2, x: 1 }))).to.equal('010200')
  })

  it('record() converts field names to snake_case in JSON', () => {
    const json: Json<typeof point> = point.json({ x: 1, farAway: 2 })
    expect(json).to.deep.equal({ x: 1, far_away: 2 })
  })

  it('record() computes its minimum size and default value from its fields', () => {
    expect(point).to.deep.include({ min: 3, zero: { x: 0, farAway: 0 } })
  })

  it('a struct declaration compiles the decoder for each version lazily and only once', () => {
    const versions: number[] = []
    const irregular = (version: number): undefined => void versions.push(version)
    const type = struct({ v: 2, compat: 1, irregular }, { a: u8, b: since(2, u8) })
    const outer = record({ type })
    // The declaration has validated the keys of each version.
    expect(versions.splice(0)).to.deep.equal([1, 2])
    for (const structV of [2, 2, 1, 2, 1]) decode(outer, Uint8Array.of(structV, 1, 2, 0, 0, 0, 7, 8))
    expect(versions).to.deep.equal([2, 1])
  })

  it('record() includes the field name in decoding errors', () => {
    const codec = record({ points: list(point), last: named('lastOne', u32) })
    const read = (hex: string): unknown => decode(codec, fromHex(hex))
    expect(() => read('01000000 01 02'))
      .to.throw(TruncatedError)
      .that.deep.includes({ path: ['points'] })
    expect(() => read('00000000 01'))
      .to.throw(TruncatedError)
      .that.deep.includes({ path: ['lastOne'] })
  })
})

describe('struct()', () => {
  const pool: Value<typeof poolCodec> = { pgNum: 8, pgNumTarget: 16, mode: 1, name: 'p' }
  const bytes = '03 01 0e000000 08000000 10000000 01 01000000 70'

  it('struct() encodes a header and the fields of the newest struct_v', () => {
    expect(toHex(encode(poolCodec, pool))).to.equal(bytes.replaceAll(' ', ''))
  })

  it('struct() round-trips a newer struct_v and its unknown trailing bytes', () => {
    const newer = '09 01 10000000 08000000 10000000 01 01000000 70 beef'
    const value = decode(poolCodec, fromHex(newer))
    expect(value).to.deep.equal({ ...pool, encoding: { structV: 9, tail: fromHex('beef') } })
    expect(toHex(encode(poolCodec, value))).to.equal(newer.replaceAll(' ', ''))
  })

  it('struct() fills in defaults for fields that an older struct_v lacks', () => {
    const old = '01 01 09000000 08000000 01000000 70'
    const value = decode(poolCodec, fromHex(old))
    expect(value).to.deep.include({ pgNum: 8, pgNumTarget: 8, mode: 7, name: 'p' })
    expect(toHex(encode(poolCodec, value))).to.equal(old.replaceAll(' ', ''))
  })

  it('struct() throws IncompatibleVersionError when struct_compat is too new', () => {
    expect(() => decode(poolCodec, fromHex('09 04 00000000'))).to.throw(IncompatibleVersionError)
  })

  it("struct() selects the encoded struct_v from the peer's features", () => {
    const codec = struct(
      { v: 2, compat: 1, vFor: features => (features === 0n ? { structV: 1, newest: 1 } : { structV: 2 }) },
      { a: u8, b: since(2, u8) }
    )
    const value = decode(codec, fromHex('02 01 02000000 01 02'))
    expect(toHex(encode(codec, value, 0n))).to.equal('01010100000001')
    expect(toHex(encode(codec, value, 1n))).to.equal('0201020000000102')
  })

  it('struct() round-trips legacy headers without struct_compat or length', () => {
    const codec = struct({ v: 3, compat: 2, compatV: 2, lenV: 3 }, { a: u8 })
    for (const hex of ['0105', '020205', '03020100000005']) {
      expect(toHex(encode(codec, decode(codec, fromHex(hex))))).to.equal(hex)
    }
  })

  it('struct() round-trips a legacy header whose struct_v is a u32', () => {
    const codec = struct({ v: 3, compat: 3, compatV: 3, lenV: 3, wide: 32 }, { a: u8 })
    for (const hex of ['0200000005', '03030100000005']) {
      expect(decode(codec, fromHex(hex)).a).to.equal(5)
      expect(toHex(encode(codec, decode(codec, fromHex(hex))))).to.equal(hex)
    }
  })

  it('struct() rejects a struct_v below the oldest supported version', () => {
    const codec = struct({ v: 3, compat: 2, oldest: 2 }, { a: u8 })
    expect(() => decode(codec, fromHex('01 01 01000000 05'))).to.throw(
      CodecError,
      'struct_v 1 is older than the oldest supported version, 2'
    )
    const dated = struct({ v: 3, compat: 2, oldest: 2, oldestRelease: 'Jewel' }, { a: u8 })
    expect(() => decode(dated, fromHex('01 01 01000000 05'))).to.throw(CodecError, '2 (Jewel)')
  })

  it('derivedFrom() computes a missing field from the preceding fields when an older struct version is decoded', () => {
    const codec = struct({ v: 2, compat: 1 }, { a: u8, b: u8, sum: since(2, u8, derivedFrom(sumOf)) })
    expect(decode(codec, fromHex('01 01 02000000 0304'))).to.deep.include({ a: 3, b: 4, sum: 7 })
    expect(decode(codec, fromHex('02 01 03000000 030409'))).to.deep.include({ sum: 9 })
  })
})

describe('versioned()', () => {
  it('versioned() skips and discards bytes that a newer encoder appended', () => {
    const codec = versioned({ v: 1, compat: 1 }, { a: u8 })
    expect(decode(codec, fromHex('02 01 02000000 05 06'))).to.deep.equal({ a: 5 })
  })

  it('versioned() uses custom field decoders for an old struct version that has a different field order', () => {
    const swapped: Irregular<{ a: number; b: number }> = version =>
      version > 1
        ? undefined
        : {
            a: {
              decode(r, value) {
                value['b'] = r.u8()
                return r.u8()
              },
              encode: () => undefined
            },
            b: { decode: (_r, value) => value['b'], encode: () => undefined }
          }
    const codec = versioned({ v: 2, compat: 1, irregular: swapped }, { a: u8, b: u8 })
    expect(decode(codec, fromHex('01 01 02000000 05 06'))).to.deep.equal({ a: 6, b: 5 })
    expect(decode(codec, fromHex('02 01 02000000 05 06'))).to.deep.equal({ a: 5, b: 6 })
  })
})

describe('fields', () => {
  it('a field declared with before() is decoded with its previous type in older struct versions', () => {
    const codec = versioned({ v: 2, compat: 1 }, { pool: before(2, convert(u32, BigInt, Number), u64) })
    expect(decode(codec, fromHex('01 01 04000000 05000000'))).to.deep.equal({ pool: 5n })
    expect(decode(codec, fromHex('02 01 08000000 0500000000000000'))).to.deep.equal({ pool: 5n })
  })

  it('a field declared with onlySince() is absent when an older struct version is decoded', () => {
    const codec = versioned({ v: 2, compat: 1 }, { a: u8, flags: onlySince(2, u8) })
    const old: Value<typeof codec> = decode(codec, fromHex('01 01 01000000 05'))
    expect(old).to.deep.equal({ a: 5 })
    expect(toHex(encode(codec, old))).to.equal('0201020000000500')
  })

  it('a field declared with unused() is skipped by the decoder and encoded as its default value', () => {
    const codec = record({ old: unused(list(u8)), a: u8 })
    expect(decode(codec, fromHex('01000000 07 05'))).to.deep.equal({ a: 5 })
    expect(toHex(encode(codec, { a: 5 }))).to.equal('0000000005')
  })
})

describe('wire types', () => {
  const roundTrip = <T>(codec: Codec<T>, hex: string): T => {
    const value = decode(codec, fromHex(hex))
    expect(toHex(encode(codec, value))).to.equal(hex.replaceAll(' ', ''))
    return value
  }

  it('set() and map() encode in the sorted order of std::set and std::map', () => {
    expect(toHex(encode(set(u8), new Set([3, 1, 2])))).to.equal('03000000010203')
    const values = new Map([
      ['b', 1],
      ['a', 2]
    ])
    expect(toHex(encode(map(string, u8), values))).to.equal('02000000010000006102010000006201')
  })

  it('hashSet() and hashMap() encode in insertion order', () => {
    expect([...roundTrip(hashSet(u8), '03000000 030102')]).to.deep.equal([3, 1, 2])
    expect([...roundTrip(hashMap(u8, u8), '02000000 02ff 01fe').keys()]).to.deep.equal([2, 1])
    expect(hashSet(u8).json(new Set([2, 1]))).to.deep.equal([2, 1])
  })

  it('the map() codec converts a Map to a JSON object', () => {
    expect(map(u64, u8).json(new Map([[7n, 1]]))).to.deep.equal({ 7: 1 })
  })

  it('a map with struct keys advises a list of pairs, and a hashMap() of them keeps every entry in JSON', () => {
    expect(() => map(entityNameCodec as never, u8)).to.throw(TypeError, 'list(record({ key, value }))')
    const codec = hashMap(record({ id: u8 }) as never, u8)
    expect(codec.json(decode(codec, fromHex('02000000 0107 0209')))).to.deep.equal({ '{"id":1}': 7, '{"id":2}': 9 })
  })

  it('array() and fixedBytes() have no length on the wire, and refuse a value of another length', () => {
    expect(roundTrip(array(u16, 2), '0100 0200')).to.deep.equal([1, 2])
    expect(roundTrip(fixedBytes(2), 'aabb')).to.deep.equal(fromHex('aabb'))
    expect(() => encode(array(u16, 2), [1])).to.throw(CodecError, 'Expected 2 elements, got 1')
    expect(() => encode(array(u8, 2), [1, 256])).to.throw(CodecError, '([1])')
    expect(() => encode(fixedBytes(2), fromHex('aa'))).to.throw(CodecError, 'Expected 2 bytes, got 1')
  })

  it('an array() of empty elements is bounded by the count limit of the Reader', () => {
    expect(() => decode(array(record({}), 2 ** 32), new Uint8Array(0))).to.throw(LimitError)
  })

  it('list() throws TruncatedError for a count that exceeds the input', () => {
    const wide = record({ a: u64, b: u64 })
    expect(() => decode(list(wide), fromHex('02000000 0000000000000000'))).to.throw(TruncatedError, 'at least 16 bytes')
  })

  it('list() throws LimitError for a count over its declared limit', () => {
    const codec = list(u8, { max: 1, noun: 'hit sets' })
    expect(() => decode(codec, fromHex('02000000 0102'))).to.throw(LimitError, '2 hit sets are over the limit of 1')
  })

  it('list(), set() and map() check their count limit before decoding any element', () => {
    const unread = like(u8, { check: () => expect.fail('An element was read') })
    const limit = { max: 1, noun: 'things' }
    for (const codec of [list(unread, limit), set(unread, limit), map(unread, unread, limit)]) {
      expect(() => decode<unknown>(codec, fromHex('02000000 01020304'))).to.throw(LimitError, '2 things')
    }
  })

  it('map() names the element type and the key in a duplicate key error', () => {
    const codec = map(string, u8, { max: 9, noun: 'classes' })
    expect(() => decode(codec, fromHex('02000000 01000000 61 01 01000000 61 02'))).to.throw(
      'Duplicate key "a" among the classes'
    )
  })

  it('list(), set() and map() reuse one shared instance for empty containers', () => {
    for (const codec of [list(u8), set(u8), map(u8, u8)]) {
      expect(decode<unknown>(codec, new Uint8Array(4))).to.equal(decode<unknown>(codec, new Uint8Array(4)))
    }
  })

  it('JSON.stringify() accepts decoded values with bigints if their codec is wrapped with withOwnJson()', () => {
    const codec = withOwnJson(record({ a: u64, b: u8 }))
    const value = decode(codec, fromHex('ffffffffffffffff 02'))
    expect(value).to.deep.equal({ a: 2n ** 64n - 1n, b: 2 })
    for (const json of [value, codec.json(value)]) {
      expect(JSON.stringify(json)).to.equal('{"a":"18446744073709551615","b":2}')
    }
  })

  it('optional(), nested(), padded() and trailing() each encode and decode their value in the expected bytes', () => {
    expect(roundTrip(optional(u8), '01 05')).to.equal(5)
    expect(roundTrip(optional(u8), '00')).to.equal(undefined)
    expect(roundTrip(nested(u8), '01000000 05')).to.equal(5)
    expect(roundTrip(padded([0, 0], u8, [0xff]), '0000 05 ff')).to.equal(5)
    expect(decode(trailing(u8), new Uint8Array(0))).to.equal(0)
  })

  it('like() overrides the JSON form, default value and validation of a codec', () => {
    const even = like(u8, {
      json: (value: number) => `${value}!`,
      zero: 2,
      check: (value, r) => value % 2 === 0 || r.fail(`${value} is odd`)
    })
    expect(even.json(4)).to.equal('4!')
    expect(even.zero).to.equal(2)
    expect(() => decode(even, Uint8Array.of(3))).to.throw(CodecError, '3 is odd')
  })

  it('pick() returns properties in the given order, and skips missing ones', () => {
    const json: { readonly a: number; readonly b: number; readonly c?: number } = { a: 1, b: 2 }
    expect(JSON.stringify(pick(json, 'c', 'b', 'a'))).to.equal('{"b":2,"a":1}')
  })

  it('defined() removes undefined properties', () => {
    const json: { readonly a: number; readonly b?: number } = defined({ b: undefined as number | undefined, a: 1 })
    expect(Object.keys(json)).to.deep.equal(['a'])
  })
})
