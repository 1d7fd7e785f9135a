import { expect } from 'chai'
import { emptyContent, ObjectStore } from '../../src/state/object-store.ts'

describe('ObjectStore', () => {
  it('the usage of a pool follows its writes, clones, removals and trimmed snapshots', () => {
    const store = new ObjectStore()
    const put = (pool: bigint, oid: string, size: number | undefined, snaps: readonly bigint[] = []): void => {
      const content = emptyContent({ sec: 0, nsec: 0 })
      const head = size === undefined ? undefined : { ...content, data: Buffer.alloc(size) }
      store.put(store.get({ pool, nspace: '', key: '', oid }), head, { seq: snaps[0] ?? 0n, snaps })
    }
    put(1n, 'a', 100)
    put(1n, 'a', 10)
    put(1n, 'b', 5)
    put(2n, 'a', 1000)
    expect(store.usageOf(1n)).to.deep.equal({ objects: 2, bytes: 15 })
    put(1n, 'a', 20, [1n])
    expect(store.usageOf(1n)).to.deep.equal({ objects: 3, bytes: 35 })
    put(1n, 'a', undefined, [1n])
    expect(store.usageOf(1n)).to.deep.equal({ objects: 2, bytes: 15 })
    store.trimSnapshot(1n, 1n)
    expect(store.usageOf(1n)).to.deep.equal({ objects: 1, bytes: 5 })
    store.retain(new Map([[2n, undefined]]))
    expect([store.usageOf(1n).objects, store.usageOf(2n).objects]).to.deep.equal([0, 1])
  })
})
