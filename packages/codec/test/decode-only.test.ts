import { SEED } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import * as fc from 'fast-check'
import { fromHex, TruncatedError } from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import { createParser } from '@cephwire/codec/decode-only'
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

  it(`createParser() and packed() decode random structs identically (seed ${SEED})`, async () => {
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
      expect(createParser(fields).decodeAt(slice)).to.deep.equal(codec.decodeAt(slice))
      expect(codec.toBytes(codec.decodeAt(slice))).to.deep.equal(slice)
    })
    await fc.assert(property, { seed: SEED, numRuns: 150 })
  })
})
