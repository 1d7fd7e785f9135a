import * as api from '@cephwire/codec'
import { decode, fromHex } from '@cephwire/codec'
import { createParser } from '@cephwire/codec/decode-only'
import * as types from '@cephwire/codec/struct'
import { withOwnJson } from '@cephwire/codec/internal'
import { itReadsArgumentsAtTheCall, sharedMutable } from '@cephwire/testing/api-rules'
import { expect } from 'chai'
import type { WireType } from '@cephwire/codec/struct'

const { blob, convert, hashMap, hashSet, like, list, map, record, set, since, trailing, u8, versioned } = types
const VERSION_1 = fromHex('01 01 00000000')

describe('default values', () => {
  const kinds: Readonly<Record<string, WireType<unknown>>> = {
    'a map': map(u8, u8),
    'a set': set(u8),
    'an unordered map': hashMap(u8, u8),
    'an unordered set': hashSet(u8),
    'a struct of collections': record({ tags: map(u8, u8), inner: record({ ids: set(u8) }) }),
    'a converted list': convert(
      list(u8),
      items => [...items],
      items => items
    ),
    'a list with a default of its own': like(list(list(u8)), { zero: [[1]] }),
    'a struct with bytes': record({ key: like(blob, { zero: Uint8Array.of(1) }) })
  } as Readonly<Record<string, object>> as Readonly<Record<string, WireType<unknown>>>

  for (const [kind, type] of Object.entries(kinds)) {
    it(`two decoded structs that lack ${kind} get its default, and share nothing that can be changed`, () => {
      const table = versioned({ v: 2, compat: 1 }, { added: since(2, type), last: trailing(type) })
      const [first, second] = [decode(table, VERSION_1), decode(table, VERSION_1)]
      expect(first).to.deep.equal({ added: type.zero, last: type.zero })
      expect(sharedMutable(first, second)).to.deep.equal([])
    })
  }

  it('a change to an empty map or set, which decoded values share, throws a TypeError', () => {
    const { tags, ids } = decode(record({ tags: map(u8, u8), ids: set(u8) }), new Uint8Array(8))
    expect(() => (tags as Map<number, number>).set(1, 1)).to.throw(TypeError, 'change a copy')
    expect(() => (ids as Set<number>).add(1)).to.throw(TypeError, 'change a copy')
  })

  it('withOwnJson() adds toJSON() to an empty map without changing other empty maps', () => {
    expect(JSON.stringify(decode(withOwnJson(map(u8, u8)), new Uint8Array(4)))).to.equal('{}')
    expect(decode(map(u8, u8), new Uint8Array(4))).not.to.have.property('toJSON')
  })

  it('the default of each exported wire type cannot be changed', () => {
    const zeros = Object.entries({ ...api, ...types }).map(([name, each]) => [name, (each as { zero?: unknown }).zero])
    expect(sharedMutable(Object.fromEntries(zeros), Object.fromEntries(zeros))).to.deep.equal([])
  })

  it('a later change to the default that was given to since() does not reach a decoded struct', () => {
    const ids = [1]
    const table = versioned({ v: 2, compat: 1 }, { ids: since(2, list(u8), ids) })
    ids.push(2)
    expect(decode(table, VERSION_1).ids).to.deep.equal([1])
  })

  itReadsArgumentsAtTheCall(['codec', 'codec-struct', 'codec-packed', 'codec-decode-only'], {
    createParser: watch => watch(createParser)({ a: 'u8' }).decodeAt(Uint8Array.of(1)),
    struct: watch => decode(watch(types.struct)({ v: 2, compat: 1 }, { added: since(2, u8) }), VERSION_1)
  })
})
