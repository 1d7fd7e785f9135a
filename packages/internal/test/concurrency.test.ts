import { setImmediate as turn } from 'node:timers/promises'
import { forEachConcurrent, mapConcurrent } from '@cephwire/internal'
import { expect } from 'chai'
import { failure } from './failure.js'

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i)

describe('forEachConcurrent()', () => {
  it('works on each item, on sixteen at a time, and counts them', async () => {
    const done: number[] = []
    let [running, most] = [0, 0]
    const count = await forEachConcurrent(numbers(50), async item => {
      most = Math.max(most, ++running)
      await turn()
      running--
      done.push(item)
    })
    expect({ count, most, done }).to.deep.equal({ count: 50, most: 16, done: numbers(50) })
  })

  it('begins no more after an error, also when the items come slower than they are done', async () => {
    async function* slowly(): AsyncGenerator<number> {
      for (const item of numbers(50)) yield await turn(item)
    }
    const error = new Error('the third')
    const begun: number[] = []
    const ending = forEachConcurrent(slowly(), item =>
      begun.push(item) === 3 ? Promise.reject(error) : Promise.resolve()
    )
    expect(await failure(ending)).to.equal(error)
    expect(begun).to.deep.equal([0, 1, 2])
  })

  it('waits for what has begun before it throws the first error', async () => {
    const ended: number[] = []
    const ending = forEachConcurrent(numbers(3), async item => {
      for (let i = 0; i <= item; i++) await turn()
      ended.push(item)
      throw new Error(String(item))
    })
    expect(await failure(ending)).to.include({ message: '0' })
    expect(ended).to.deep.equal([0, 1, 2])
  })

  it('waits in the same way when the items fail', async () => {
    const error = new Error('no more')
    function* breaking(): Generator<number> {
      yield 0
      throw error
    }
    const ended: number[] = []
    expect(await failure(forEachConcurrent(breaking(), async item => ended.push(await turn(item))))).to.equal(error)
    expect(ended).to.deep.equal([0])
  })
})

describe('mapConcurrent()', () => {
  it('gives the results in the order of the items, however they end', async () => {
    const lastFirst = async (item: number): Promise<number> => {
      for (let i = item; i < 5; i++) await turn()
      return item
    }
    const results: number[] = []
    for await (const result of mapConcurrent(numbers(5), lastFirst)) results.push(result)
    expect(results).to.deep.equal(numbers(5))
  })

  it('begins no more while nobody takes a result', async () => {
    const begun: number[] = []
    await mapConcurrent(numbers(50), item => Promise.resolve(begun.push(item)), 4).next()
    await turn()
    expect(begun).to.deep.equal(numbers(4))
  })

  it('throws an error in the place of its result', async () => {
    const error = new Error('the second')
    const results = mapConcurrent(numbers(3), item => (item === 1 ? Promise.reject(error) : turn(item)))
    expect(await results.next()).to.include({ value: 0 })
    expect(await failure(results.next())).to.equal(error)
  })
})
