import { runInNewContext } from 'node:vm'
import { parseEntityAddr, toJson } from '@cephwire/codec'
import { fieldsToJson } from '@cephwire/codec/internal'
import { expect } from 'chai'

describe('toJson()', () => {
  it('toJson() converts field names to snake_case, and omits the `encoding` property of a decoded struct', () => {
    expect(toJson({ globalId: 1n, encoding: { structV: 2 }, crushLoc: undefined })).to.deep.equal({ global_id: 1n })
  })

  it('toJson() leaves Map keys unchanged, including a key named "encoding"', () => {
    const pairs = new Map([
      ['camelCase', 'a'],
      ['encoding', 'b']
    ])
    expect(toJson({ metadata: pairs })).to.deep.equal({ metadata: { camelCase: 'a', encoding: 'b' } })
  })

  it('toJson() formats address keys of a Map as strings', () => {
    const blocklist = new Map([[parseEntityAddr('v1:10.0.0.1:0/7'), { sec: 0, nsec: 0 }]])
    expect(toJson({ blocklist })).to.deep.equal({ blocklist: { 'v1:10.0.0.1:0/7': '0.000000' } })
  })

  it('toJson() converts a Map with struct keys or colliding keys to a list of key/val pairs', () => {
    const byPg = new Map([
      [{ pool: 1n, seed: 0 }, [2]],
      [{ pool: 1n, seed: 1 }, [3]]
    ])
    expect(toJson({ byPg })).to.deep.equal({
      by_pg: [
        { key: { pool: 1n, seed: 0 }, val: [2] },
        { key: { pool: 1n, seed: 1 }, val: [3] }
      ]
    })
    const alike = new Map<unknown, string>([
      [1, 'a'],
      ['1', 'b']
    ])
    expect(toJson(alike)).to.deep.equal([
      { key: 1, val: 'a' },
      { key: '1', val: 'b' }
    ])
  })

  it('toJson() formats entity name keys of a Map as strings', () => {
    expect(toJson(new Map([[{ type: 1, num: 0n }, 5]]))).to.deep.equal({ 'mon.0': 5 })
  })

  it('toJson() preserves bigints, typed arrays, Maps and Sets, from any realm', () => {
    const value = {
      big: 2n ** 64n,
      bytes: Uint8Array.of(0xab, 1),
      view: new DataView(Uint8Array.of(0xab, 1).buffer),
      numbers: Uint32Array.of(1000, 2),
      maps: new Map([['a', new Map([[1n, new Set([2])]])]])
    }
    expect(toJson(value)).to.deep.equal({
      big: 2n ** 64n,
      bytes: 'ab01',
      view: 'ab01',
      numbers: [1000, 2],
      maps: { a: { 1: [2] } }
    })
    const foreign = runInNewContext(
      '({ set: new Set([1]), map: new Map([[1, 2]]), bytes: Uint8Array.of(1) })'
    ) as object
    expect(toJson(foreign)).to.deep.equal({ set: [1], map: { 1: 2 }, bytes: '01' })
  })

  it('toJson() does not mistake plain objects for Ceph types because of their field names', () => {
    const pools = [{ type: 'replicated', id: 1 }, { encoding: 'utf-8' }, { type: 'a', nonce: 1, host: 'b' }]
    expect(toJson(pools)).to.deep.equal(pools)
  })

  it("fieldsToJson() uses a field's own toJSON() method", () => {
    const key = { secret: 'x', toJSON: () => ({ camelCase: 1 }) }
    expect(fieldsToJson({ key })).to.deep.equal({ key: { camelCase: 1 } })
  })
})
