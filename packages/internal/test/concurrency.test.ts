import { setImmediate as turn } from 'node:timers/promises'
import { forEachConcurrent, mapConcurrent, settleAll } from '@cephwire/internal'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i)

describe('forEachConcurrent()', () => {
  it('forEachConcurrent() runs 16 tasks at a time by default and returns the number of items', async () => {
    const done: number[] = []
    let [running, peak] = [0, 0]
    const count = await forEachConcurrent(numbers(50), async item => {
      peak = Math.max(peak, ++running)
      await turn()
      running--
      done.push(item)
    })
    expect({ count, peak, done }).to.deep.equal({ count: 50, peak: 16, done: numbers(50) })
  })

  it('forEachConcurrent() starts no task after an error, even when the iterable is slower than the tasks', async () => {
    async function* slowly(): AsyncGenerator<number> {
      for (const item of numbers(50)) yield await turn(item)
    }
    const error = new Error('the third')
    const begun: number[] = []
    const ending = forEachConcurrent(slowly(), item =>
      begun.push(item) === 3 ? Promise.reject(error) : Promise.resolve()
    )
    expect(await rejection(ending)).to.equal(error)
    expect(begun).to.deep.equal([0, 1, 2])
  })

  it('forEachConcurrent() waits for the tasks in flight before it throws the first error', async () => {
    const ended: number[] = []
    const ending = forEachConcurrent(numbers(3), async item => {
      for (let i = 0; i <= item; i++) await turn()
      ended.push(item)
      throw new Error(String(item))
    })
    expect(await rejection(ending)).to.include({ message: '0' })
    expect(ended).to.deep.equal([0, 1, 2])
  })

  it('forEachConcurrent() waits for the tasks in flight when the iterable throws', async () => {
    const error = new Error('no more')
    function* breaking(): Generator<number> {
      yield 0
      throw error
    }
    const ended: number[] = []
    expect(await rejection(forEachConcurrent(breaking(), async item => ended.push(await turn(item))))).to.equal(error)
    expect(ended).to.deep.equal([0])
  })
})

describe('mapConcurrent()', () => {
  it('mapConcurrent() yields results in input order, regardless of completion order', async () => {
    const lastFirst = async (item: number): Promise<number> => {
      for (let i = item; i < 5; i++) await turn()
      return item
    }
    const results: number[] = []
    for await (const result of mapConcurrent(numbers(5), lastFirst)) results.push(result)
    expect(results).to.deep.equal(numbers(5))
  })

  it('mapConcurrent() applies backpressure: no task starts while results are unread', async () => {
    const begun: number[] = []
    await mapConcurrent(numbers(50), item => Promise.resolve(begun.push(item)), 4).next()
    await turn()
    expect(begun).to.deep.equal(numbers(4))
  })

  it('mapConcurrent() throws the error of a task in place of its result', async () => {
    const error = new Error('the second')
    const results = mapConcurrent(numbers(3), item => (item === 1 ? Promise.reject(error) : turn(item)))
    expect(await results.next()).to.include({ value: 0 })
    expect(await rejection(results.next())).to.equal(error)
  })
})

describe('settleAll()', () => {
  it('settleAll() waits for the other promises before it throws the error of a rejected promise', async () => {
    const error = new Error('first')
    let isDone = false
    const slow = turn().then(() => (isDone = true))
    expect(await rejection(settleAll([Promise.reject(error), slow]))).to.equal(error)
    expect(isDone).to.equal(true)
  })
})
