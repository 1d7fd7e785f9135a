import { decode, stringifyJson, toJson } from '@cephwire/codec'
import { dumpInt, dumpUnsigned, fieldsToJson, jsonDecorator, withBigintJson, withJson } from '@cephwire/codec/internal'
import { parseJson } from '@cephwire/testing/encoding'
import { expect } from 'chai'
import type { Codec } from '@cephwire/codec'

const MAX = 2n ** 64n - 1n

describe('dumpInt() and dumpUnsigned()', () => {
  it('dumpUnsigned() returns a number for a safe integer, otherwise a bigint', () => {
    expect([2n ** 53n - 1n, 2n ** 53n, 2n ** 60n].map(dumpUnsigned)).to.deep.equal([2 ** 53 - 1, 2n ** 53n, 2n ** 60n])
  })

  it('dumpInt() interprets 64 bits as signed, and dumpUnsigned() as unsigned', () => {
    expect([MAX, -1n, -(2n ** 63n)].map(dumpInt)).to.deep.equal([-1, -1, -(2n ** 63n)])
    expect([MAX, -1n, 0n].map(dumpUnsigned)).to.deep.equal([MAX, MAX, 0])
  })
})

describe('stringifyJson()', () => {
  it('stringifyJson() serializes a Buffer and a Uint8Array as base64', () => {
    expect(stringifyJson([Buffer.from('hi'), Uint8Array.of(255)])).to.equal('["aGk=","/w=="]')
  })

  it('stringifyJson() omits methods, like JSON.stringify()', () => {
    expect(stringifyJson({ code: 0, text: () => '' })).to.equal('{"code":0}')
  })

  it('stringifyJson() prints all digits of a bigint, and omits undefined properties', () => {
    expect(stringifyJson({ a: MAX, b: undefined, c: [null, true, 1.5, {}] })).to.equal(
      '{"a":18446744073709551615,"c":[null,true,1.5,{}]}'
    )
  })

  it('stringifyJson() keeps a string of digits beside a bigint a string, and keeps the key __proto__', () => {
    const value = { a: `bigint0:${MAX}`, b: -MAX, ['__proto__']: MAX }
    expect(stringifyJson(value)).to.equal(`{"a":"bigint0:${MAX}","b":-${MAX},"__proto__":${MAX}}`)
  })

  it('stringifyJson() keeps many strings, short and long, that look like its marks for a bigint', () => {
    const texts = Array.from({ length: 14 }, (_, i) => [`${'bigint:'.repeat(2 ** i)}1`, `"bigint${i}:1`]).flat()
    expect(stringifyJson([texts, MAX])).to.equal(`[${JSON.stringify(texts)},${MAX}]`)
  })

  it('stringifyJson() serializes the contents of a Map and a Set', () => {
    expect(stringifyJson({ a: new Map([[1n, new Set([MAX])]]) })).to.equal('{"a":{"1":[18446744073709551615]}}')
    expect(stringifyJson(new Map([[{ b: 1 }, 2]]))).to.equal('[{"key":{"b":1},"val":2}]')
  })

  for (const indent of [0, 2, 4]) {
    it(`stringifyJson() matches JSON.stringify() for values without bigints, with indent ${indent}`, () => {
      const values = [{ 'a"': [], b: [1, { c: 'x\n', d: {} }], e: [undefined, NaN], f: new Date(0) }, 'text', null, []]
      for (const value of values) {
        expect(stringifyJson(value, indent)).to.equal(JSON.stringify(value, undefined, indent))
      }
    })
  }
})

describe('jsonDecorator()', () => {
  const addToJson = jsonDecorator<{ readonly pools: ReadonlyMap<bigint, bigint> }>(fieldsToJson)
  const pools = new Map([
    [1n, MAX],
    [2n, 3n]
  ])
  const value = addToJson({ pools })

  it('jsonDecorator() lets JSON.stringify() serialize Maps and bigints, with unsafe integers as strings', () => {
    expect(JSON.stringify({ value })).to.equal('{"value":{"pools":{"1":"18446744073709551615","2":3}}}')
    const map = jsonDecorator<ReadonlyMap<bigint, bigint>>(toJson)(new Map([[1n, MAX]]))
    expect(JSON.stringify([map])).to.equal('[{"1":"18446744073709551615"}]')
  })

  it('stringifyJson() prints bigints in full even if jsonDecorator() has added a toJSON() method to the object', () => {
    const print = jsonDecorator<{ readonly gid: bigint }>(({ gid }) => ({ gid }))
    expect(stringifyJson({ in: [print({ gid: MAX })] })).to.equal('{"in":[{"gid":18446744073709551615}]}')
    expect(stringifyJson(withBigintJson({ gid: MAX }))).to.equal('{"gid":18446744073709551615}')
  })

  it('jsonDecorator() adds a non-enumerable toJSON() that a spread copy does not inherit', () => {
    expect(value).to.deep.equal({ pools })
    expect(Object.keys({ ...value })).to.deep.equal(['pools'])
    expect('toJSON' in { ...value }).to.equal(false)
  })

  it('JSON.stringify() serializes nested objects that each have a toJSON() method from jsonDecorator()', () => {
    const outer = jsonDecorator<{ readonly inner: object }>(({ inner }) => ({ inner }))
    expect(JSON.stringify(outer({ inner: withBigintJson({ gid: MAX }) }))).to.equal(
      '{"inner":{"gid":"18446744073709551615"}}'
    )
  })

  it('withJson() adds toJSON() to each decoded value', () => {
    const codec: Codec<{ readonly gid: bigint }> = withJson(({ gid }) => ({ id: gid }), {
      encode: (w, { gid }) => void w.u64(gid),
      decode: r => ({ gid: r.u64() })
    })
    const bytes = new Uint8Array(8).fill(255)
    expect(JSON.stringify(decode(codec, bytes))).to.equal('{"id":"18446744073709551615"}')
  })
})

describe('parseJson() of ./testing', () => {
  it('parseJson() parses like JSON.parse(), but returns unsafe integers as bigints', () => {
    const text =
      '{"a 9007199254740993":[9007199254740993,-1,1.5e3,0.94999998807907104,"9007199254740993, \\"2"],"b":18446744073709551615}'
    expect(parseJson(text)).to.deep.equal({
      'a 9007199254740993': [9007199254740993n, -1, 1500, 0.949999988079071, '9007199254740993, "2'],
      b: MAX
    })
  })
})
