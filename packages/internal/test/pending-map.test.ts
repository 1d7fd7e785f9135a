import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { PendingMap } from '@cephwire/internal'
import { createRandom } from '@cephwire/testing/random'
import { expect } from 'chai'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as (options: { readonly type: 'minor' }) => void

describe('PendingMap', () => {
  it('PendingMap behaves like a Map under random insertions and deletions', () => {
    const random = createRandom(1)
    const outstanding = new PendingMap<number, string>()
    const expected = new Map<number, string>()
    for (let step = 0; step < 20_000; step++) {
      const key = random.below(3000)
      if (random.below(2) === 0) {
        outstanding.set(key, `${step}`)
        expected.set(key, `${step}`)
      } else expect(outstanding.delete(key)).to.equal(expected.delete(key))
      expect(outstanding.size).to.equal(expected.size)
      expect(outstanding.get(key)).to.equal(expected.get(key))
      expect(outstanding.has(key)).to.equal(expected.has(key))
      if (step % 1000 > 0) continue
      expect([...outstanding]).to.deep.equal([...expected])
      expect([...outstanding.keys()]).to.deep.equal([...expected.keys()])
      expect([...outstanding.values()]).to.deep.equal([...expected.values()])
    }
  })

  it('PendingMap releases deleted values without a major garbage collection', () => {
    const outstanding = new PendingMap<number, object>()
    const turn = (from: number, count: number): void => {
      for (let key = from; key < from + count; key++) {
        outstanding.set(key, new Array(100).fill(key))
        outstanding.delete(key - 50)
      }
      for (let i = 0; i < 3; i++) collect({ type: 'minor' })
    }
    // Warm-up: promotes the hash table to the old generation.
    turn(0, 1000)
    const before = process.memoryUsage().heapUsed
    turn(1000, 10_000)
    // Retaining all entries would take 8 MB.
    expect(process.memoryUsage().heapUsed - before).to.be.lessThan(2_000_000)
  })
})
