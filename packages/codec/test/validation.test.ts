import { decode, explain, fromHex } from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import {
  array,
  blob,
  fixedBytes,
  openEnumeration,
  list,
  map,
  optional,
  record,
  rest,
  sameAs,
  set,
  since,
  u32,
  u64,
  union,
  versioned
} from '@cephwire/codec/struct'
import { expect } from 'chai'

/** Bypasses type checking, to pass a value as a JavaScript caller could. */
const untyped = (value: unknown): never => value as never

describe('invalid declarations', () => {
  const head = { v: 1, compat: 1 }
  const mistakes: readonly (readonly [declare: () => unknown, message: string])[] = [
    [() => record({ a: untyped('u32') }), 'The field "a" must be a wire type'],
    [() => record({ a: untyped(undefined) }), 'The field "a" must be a wire type'],
    [
      () => record({ a: untyped(packed({ b: 'u8' })) }),
      'The field "a" is a Codec, not a wire type. Add json, min and zero'
    ],
    [() => record({ b: u32, 1: u32 }), 'The field name "1" must not be an integer'],
    [() => list(untyped(undefined)), 'The element of a list must be a wire type'],
    [() => set(untyped('u8')), 'The element of a set must be a wire type'],
    [() => map(u32, untyped(undefined)), 'The value of a map must be a wire type'],
    [() => optional(untyped(list)), 'The argument of optional() must be a wire type'],
    [() => since(untyped(u32), untyped(2)), 'The type of the field must be a wire type'],
    [() => versioned(untyped({ v: 1 }), {}), 'The first argument must be { v, compat }'],
    [() => versioned({ v: 1, compat: 2 }, {}), 'compat 2 is greater than v 1'],
    [() => versioned(head, { a: since(2, u32) }), 'The field "a" exists since version 2, but v is 1'],
    [() => openEnumeration(untyped(u64), { a: 0 }), 'The integer of an enum must have at most 32 bits'],
    [() => openEnumeration(u32, untyped(['a'])), 'The members of an enum must map names to integers'],
    [() => union(u32, {}), 'The tag of a union must be an openEnumeration()'],
    [() => union(openEnumeration(u32, { a: 0 }), { a: untyped({}) }), 'The variant "a" must be a wire type'],
    [() => list(union(openEnumeration(u32, { a: 0 }), { a: rest })), 'The element of a list ends with rest'],
    [() => versioned(head, { a: u32, b: since(1, u32, sameAs('typo')) }), `The field "b" has sameAs('typo')`],
    [() => versioned(head, { a: since(1, u32, sameAs('b')), b: u32 }), 'no preceding field has that name'],
    [() => versioned(untyped({ ...head, compatv: 1 }), {}), 'Unknown option "compatv"'],
    [() => array(u32, -1), 'The length of array() must be'],
    [() => fixedBytes(untyped(4n)), 'The length of fixedBytes() must be'],
    [() => packed({ a: untyped(u32) }), 'The field types of a packed struct are strings']
  ]

  it('an invalid struct or field declaration throws a descriptive error at declaration time', () => {
    for (const [declare, message] of mistakes) expect(declare).to.throw(message)
  })
})

describe('the arguments of decode() and explain()', () => {
  const bytes = fromHex('02000000 aabb')

  it('decode() and explain() accept an ArrayBuffer or any view of one', () => {
    const { buffer } = Uint8Array.from(bytes)
    for (const input of [buffer, new DataView(buffer), new Uint16Array(buffer)]) {
      expect(decode(blob, input)).to.deep.equal(fromHex('aabb'))
      expect(explain(u32, input).remaining).to.deep.equal(fromHex('aabb'))
    }
  })

  it('decode() and explain() throw a TypeError for non-binary input or an unknown option', () => {
    for (const run of [decode, explain]) {
      expect(() => run(blob, untyped('02000000aabb'))).to.throw(TypeError, 'fromHex()')
      expect(() => run(blob, bytes, untyped(true))).to.throw(TypeError, '{ strict: true }')
      expect(() => run(blob, bytes, untyped({ stict: true }))).to.throw(TypeError, 'Unknown option "stict"')
    }
  })
})
