import * as codec from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import * as struct from '@cephwire/codec/struct'
import { withOwnJson } from '@cephwire/codec/internal'
import { expect } from 'chai'
import type { Codec } from '@cephwire/codec'

const { u8, u32, string } = struct
const HEAD = { v: 1, compat: 1 }
const fields = { id: u32, name: string }
const kind = struct.openEnumeration(u8, { user: 0 })

const isCodec = (entry: [string, unknown]): entry is [string, Codec<never>] =>
  typeof entry[1] === 'object' && entry[1] !== null && 'encode' in entry[1] && 'decode' in entry[1]

/** The codecs of Ceph's types, and a codec from each function that declares one. */
const codecs = Object.entries<unknown>({
  ...codec,
  struct: struct.struct(HEAD, fields),
  versioned: struct.versioned(HEAD, fields),
  record: struct.record(fields),
  list: struct.list(u32),
  array: struct.array(u32, 1),
  fixedBytes: struct.fixedBytes(4),
  set: struct.set(u32),
  map: struct.map(u32, string),
  hashSet: struct.hashSet(u32),
  hashMap: struct.hashMap(u32, string),
  optional: struct.optional(u32),
  nested: struct.nested(u32),
  trailing: struct.trailing(struct.list(u32)),
  padded: struct.padded([1], u32),
  like: struct.like(struct.record(fields), { check: () => undefined }),
  convert: struct.convert(u32, BigInt, Number),
  withOwnJson: withOwnJson(struct.record(fields)),
  openEnumeration: struct.openEnumeration(u8, { user: 0 }),
  union: struct.union(kind, { user: u32 }),
  packed: packed({ id: 'u32' })
}).filter(isCodec)

describe('calling encode() or decode() with the wrong kind of argument', () => {
  it('swapped arguments throw a TypeError that shows their order', () => {
    expect(() => codec.encode(1 as never, u32)).to.throw(TypeError, 'encode(codec, value)')
    expect(() => codec.decode(new Uint8Array(4) as never, u32 as never)).to.throw(TypeError, 'decode(codec, bytes)')
  })

  it('a Date as a utime_t, or a string as an address, throws a CodecError that names the conversion', () => {
    expect(() => codec.encode(codec.utimeCodec, new Date(0) as never)).to.throw(codec.CodecError, 'utimeFromMillis()')
    const text = 'v2:10.0.0.1:3300/0' as never
    expect(() => codec.encode(codec.entityAddrCodec, text)).to.throw(codec.CodecError, 'parseEntityAddr()')
  })
})

describe('calling a codec without a Writer or Reader', () => {
  it('codec.encode(value) throws a TypeError that shows encode(codec, value), for every composite codec', () => {
    expect(codecs.length).to.be.at.least(25)
    for (const [name, each] of codecs) {
      for (const value of [{ id: 1, name: 'a' }, 1, 'a', [1], null, undefined]) {
        const call = (): unknown => Reflect.apply(each.encode, each, [value])
        expect(call, name).to.throw(TypeError, 'call encode(codec, value)')
      }
    }
  })

  it('codec.decode(bytes) throws a TypeError that shows decode(codec, bytes), for every composite codec', () => {
    for (const [name, each] of codecs) {
      for (const bytes of [new Uint8Array(16), Buffer.alloc(16), new ArrayBuffer(16), '00', undefined]) {
        const call = (): unknown => Reflect.apply(each.decode, each, [bytes])
        expect(call, name).to.throw(TypeError, 'call decode(codec, bytes)')
      }
    }
  })
})
