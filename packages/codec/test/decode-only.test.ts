import { SEED } from '@cephwire/tools/sweep'
import { expect } from 'chai'
import fc from 'fast-check'
import { TrailingBytesError, TruncatedError } from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import { createParser, createView } from '@cephwire/codec/decode-only'
import { fromHex } from '@cephwire/codec/testing'
import type { PackedFields, PackedKind } from '@cephwire/codec/decode-only'

describe('createParser()', () => {
  const parser = createParser({ tag: 'u8', port: 'u16be', id: 's64', raw: 'bytes:2' })
  const bytes = fromHex('ff 01 0ce4 feffffffffffffff aabb ff')

  it('createParser() decodes a struct at an offset, and copies its byte arrays', () => {
    const input = Buffer.from(bytes)
    const value = parser.decodeAt(input, 1)
    input.fill(0)
    expect(parser.span).to.equal(13)
    expect(value).to.deep.equal({ tag: 1, port: 3300, id: -2n, raw: fromHex('aa bb') })
  })

  it('createParser() throws TruncatedError for every truncation, including inside a byte array', () => {
    for (let end = 0; end <= parser.span; end++) {
      expect(() => parser.decodeAt(bytes.subarray(0, end), 1), String(end)).to.throw(TruncatedError)
    }
  })

  it('createParser() rejects an unknown field type, and a field name that could inject code', () => {
    for (const name of ['a; process.exit()', '__proto__', 'a.b', '']) {
      expect(() => createParser({ [name]: 'u8' }), name).to.throw(TypeError, 'Invalid field name')
    }
    expect(() => createParser({ a: 'bytes:1; process.exit()' as PackedKind })).to.throw(TypeError, 'Unknown field type')
  })
})

describe('createView()', () => {
  const view = createView({ tag: 'u8', length: 'u32', align: 'u16', port: 'u16be', raw: 'bytes:2', id: 'u64' })
  const bytes = fromHex('01 02000000 0300 0cE4 aabb ffffffffffffffff')

  it('createView() returns the name, offset, length and value of each field', () => {
    expect(view(bytes)).to.deep.equal([
      { name: 'tag', offset: 0, length: 1, value: 1 },
      { name: 'length', offset: 1, length: 4, value: 2 },
      { name: 'align', offset: 5, length: 2, value: 3 },
      { name: 'port', offset: 7, length: 2, value: 3300 },
      { name: 'raw', offset: 9, length: 2, value: fromHex('aa bb') },
      { name: 'id', offset: 11, length: 8, value: 0xffffffffffffffffn }
    ])
  })

  it('createView() rejects input that is shorter or longer than the struct', () => {
    expect(() => view(bytes.subarray(0, 18))).to.throw(TruncatedError)
    expect(() => view(new Uint8Array(20)))
      .to.throw(TrailingBytesError)
      .that.includes({ offset: 19 })
  })

  it('createView() reads from a subarray of a larger buffer, and copies byte fields', () => {
    const outer = Uint8Array.from([9, ...bytes, 9])
    const raw = view(outer.subarray(1, 20)).find(field => field.name === 'raw')
    outer.fill(0)
    expect(raw?.value).to.deep.equal(fromHex('aa bb'))
  })

  it('createView() accepts field names such as __proto__ and constructor', () => {
    const fields = JSON.parse('{"__proto__": "u8", "constructor": "u8"}') as Record<string, PackedKind>
    expect(createView(fields)(fromHex('01 02')).map(field => field.name)).to.deep.equal(['__proto__', 'constructor'])
  })

  it(`createView() and packed() decode random structs identically (seed ${SEED})`, () => {
    const kinds: readonly PackedKind[] = [
      'u8',
      'u16',
      'u32',
      'u64',
      's8',
      's16',
      's32',
      's64',
      'u16be',
      'u32be',
      'u64be',
      's16be',
      's32be',
      's64be',
      'bytes:1',
      'bytes:5'
    ]
    const struct = fc.array(fc.constantFrom(...kinds), { minLength: 1, maxLength: 8 })
    const property = fc.property(struct, fc.uint8Array({ minLength: 64, maxLength: 64 }), (list, random) => {
      const fields = Object.fromEntries(list.map((kind, i) => [`f${i}`, kind])) satisfies PackedFields
      const codec = packed(fields)
      const slice = random.subarray(0, codec.span)
      const seen = createView(fields)(slice)
      expect(Object.fromEntries(seen.map(field => [field.name, field.value]))).to.deep.equal(codec.decodeAt(slice))
      for (const { name, offset } of seen) expect(codec.offsetOf(name)).to.equal(offset)
      expect(codec.toBytes(codec.decodeAt(slice))).to.deep.equal(slice)
    })
    fc.assert(property, { seed: SEED, numRuns: 150 })
  })
})
