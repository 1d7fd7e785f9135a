import { expect } from 'chai'
import { CodecError, decode, encode, fromHex, TruncatedError, Writer } from '@cephwire/codec'
import { createParser } from '@cephwire/codec/decode-only'
import { packed } from '@cephwire/codec/packed'

const everything = packed({
  a: 'u8',
  b: 'u16',
  c: 'u32',
  d: 'u64',
  e: 's16',
  f: 's32',
  g: 's64',
  h: 'u16be',
  i: 'u32be',
  j: 'bytes:3'
})
const value = {
  a: 0xff,
  b: 0xfffe,
  c: 0xfffffffd,
  d: 2n ** 64n - 1n,
  e: -2,
  f: -3,
  g: -4n,
  h: 0x0102,
  i: 0x01020304,
  j: fromHex('aa bb cc')
}
const bytes = fromHex('ff feff fdffffff ffffffffffffffff feff fdffffff fcffffffffffffff 0102 01020304 aabbcc')

describe('packed()', () => {
  it('packed() lays out fields without padding, and reports their offsets', () => {
    expect(everything.span).to.equal(38)
    expect([everything.offsetOf('a'), everything.offsetOf('d'), everything.offsetOf('j')]).to.deep.equal([0, 7, 35])
  })

  it('packed() round-trips a struct of mixed field types, with exact 64-bit integers', () => {
    expect(everything.toBytes(value)).to.deep.equal(bytes)
    expect(everything.decodeAt(bytes)).to.deep.equal(value)
    expect(encode(everything, value)).to.deep.equal(bytes)
    expect(decode(everything, bytes)).to.deep.equal(value)
    expect(Object.keys(everything.decodeAt(bytes))).to.deep.equal(Object.keys(value))
  })

  const integers = [
    { kind: 's8', min: -0x80, max: 0x7f, hex: ['80', '7f'] },
    { kind: 's16be', min: -0x8000, max: 0x7fff, hex: ['8000', '7fff'] },
    { kind: 's32be', min: -0x80000000, max: 0x7fffffff, hex: ['80000000', '7fffffff'] },
    { kind: 's64be', min: -(2n ** 63n), max: 2n ** 63n - 1n, hex: ['8000000000000000', '7fffffffffffffff'] },
    { kind: 'u64be', min: 0n, max: 2n ** 64n - 1n, hex: ['0000000000000000', 'ffffffffffffffff'] }
  ] as const
  for (const { kind, min, max, hex } of integers) {
    it(`packed() round-trips the minimum and maximum ${kind}, and rejects values out of range`, () => {
      const codec = packed({ min: kind, max: kind })
      const encoded = fromHex(hex.join(''))
      // TypeScript cannot relate the type of the values to `kind` inside the loop.
      expect(codec.toBytes({ min, max } as never)).to.deep.equal(encoded)
      expect(codec.decodeAt(encoded)).to.deep.equal({ min, max })
      expect(createParser(codec.fields).decodeAt(encoded)).to.deep.equal({ min, max })
      const below = typeof min === 'bigint' ? min - 1n : min - 1
      const above = typeof max === 'bigint' ? max + 1n : max + 1
      for (const invalid of [below, above]) {
        expect(() => codec.toBytes({ min, max: invalid } as never)).to.throw(
          CodecError,
          new RegExp(`is not an? ${kind} \\(max\\)`)
        )
        expect(() => codec.accessors.max.set(Buffer.from(encoded), invalid as never)).to.throw(RangeError)
      }
    })
  }

  it('packed() encodes a u64be with the most significant byte first', () => {
    expect(packed({ id: 'u64be' }).toBytes({ id: 0x0102030405060708n })).to.deep.equal(fromHex('0102030405060708'))
  })

  it('a packed struct decodes at an offset within a Uint8Array subarray', () => {
    const pair = packed({ x: 'u8', y: 'u16' })
    expect(pair.decodeAt(fromHex('00 00 01 02 03 ff').subarray(1), 1)).to.deep.equal({ x: 1, y: 0x0302 })
  })

  it('decoding a packed struct copies its byte array fields', () => {
    const source = Uint8Array.from(bytes)
    const decoded = everything.decodeAt(source)
    source.fill(0)
    expect(decoded.j).to.deep.equal(fromHex('aa bb cc'))
  })

  it('decoding a truncated packed struct throws TruncatedError with the offset', () => {
    expect(() => everything.decodeAt(bytes.subarray(0, 37))).to.throw(TruncatedError, 'Need 38 bytes, have 37')
    expect(() => everything.decodeAt(bytes, 1))
      .to.throw(TruncatedError)
      .that.includes({ offset: 1 })
    expect(() => everything.decodeAt(bytes, 100)).to.throw(TruncatedError, 'have 0')
    expect(() => decode(everything, bytes.subarray(0, 37))).to.throw(TruncatedError)
  })

  it('encoding a packed struct throws for an out-of-range value, and names the field', () => {
    const wrong: Partial<Record<keyof typeof value, readonly unknown[]>> = {
      a: [-1, 256, 0.5, '1', 1n],
      b: [-1, 0x10000],
      c: [-1, 0x1_0000_0000],
      d: [-1n, 2n ** 64n, 1],
      e: [-0x8001, 0x8000],
      f: [-0x80000001, 0x80000000],
      g: [-(2n ** 63n) - 1n, 2n ** 63n],
      h: [0x10000],
      i: [0x1_0000_0000],
      j: [fromHex('aa bb'), fromHex('aa bb cc dd'), 'ab', undefined]
    }
    for (const [field, cases] of Object.entries(wrong)) {
      for (const bad of cases) {
        expect(() => everything.toBytes({ ...value, [field]: bad }), `${field}: ${String(bad)}`)
          .to.throw(CodecError)
          .with.deep.property('path', [field])
      }
    }
  })

  it('encoding a packed struct throws for a missing field instead of reusing bytes from the previous call', () => {
    const rest = Object.fromEntries(Object.entries(value).slice(1))
    expect(() => everything.toBytes(rest as typeof value)).to.throw(CodecError, 'undefined is not a u8')
  })

  it('values and buffers returned by a packed struct codec are not overwritten by later calls', () => {
    const [encoded, decoded] = [everything.toBytes(value), everything.decodeAt(bytes)]
    everything.decodeAt(new Uint8Array(everything.span))
    expect([encoded, decoded]).to.deep.equal([bytes, value])
  })

  it('a packed struct decodes from a Buffer at an offset, and copies its byte arrays', () => {
    const input = Buffer.concat([fromHex('00'), bytes])
    const decoded = everything.decodeAt(input, 1)
    input.fill(0)
    expect(decoded).to.deep.equal(value)
  })

  it('the accessor for a field of a packed struct modifies only that field, and rejects out-of-range integers', () => {
    const buffer = Buffer.from(bytes)
    const { b, d, g } = everything.accessors
    expect([b.get(buffer), d.get(buffer), g.get(buffer)]).to.deep.equal([value.b, value.d, value.g])
    d.set(buffer, 5n)
    expect(everything.decodeAt(buffer)).to.deep.equal({ ...value, d: 5n })
    expect(() => b.set(buffer, 0x10000)).to.throw(RangeError)
    expect(() => d.set(buffer, -1n)).to.throw(RangeError)
    expect(() => d.set(buffer, 2n ** 64n)).to.throw(RangeError)
    expect(() => g.set(buffer, 2n ** 63n)).to.throw(RangeError)
  })

  it('packed() throws a TypeError for an unknown wire type', () => {
    expect(() => packed({ a: 'u48' as 'u8' })).to.throw(TypeError, 'Unknown field type "u48"')
  })

  it('a packed struct codec appends to a Writer that already has content', () => {
    const w = new Writer().u8(9)
    packed({ x: 'u16' }).encode(w, { x: 1 }, 0n)
    expect(w.finish()).to.deep.equal(fromHex('09 01 00'))
  })
})
