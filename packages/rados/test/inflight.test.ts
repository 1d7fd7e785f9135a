import { expect } from 'chai'
import { Inflight } from '../src/inflight.js'

describe('Inflight', () => {
  it('lets requests begin in their order, as far as there is room', () => {
    const inflight = new Inflight({ maxInflightOps: 2, maxInflightBytes: 100 })
    const begun: string[] = []
    for (const [name, bytes] of [
      ['a', 50],
      ['b', 60],
      ['c', 10]
    ] as const)
      inflight.enter(bytes, () => begun.push(name))
    expect(begun).to.deep.equal(['a'])
    inflight.leave(50)
    expect(begun).to.deep.equal(['a', 'b', 'c'])
  })

  it('takes a limit of 0 as no limit', () => {
    const inflight = new Inflight({ maxInflightOps: 0, maxInflightBytes: 0 })
    let begun = 0
    for (let i = 0; i < 3; i++) inflight.enter(10, () => begun++)
    expect(begun).to.equal(3)
  })

  it('forgets those that are given up, and lets others pass', () => {
    const inflight = new Inflight({ maxInflightOps: 9, maxInflightBytes: 100 })
    const begun: string[] = []
    const cancels = (
      [
        ['a', 50],
        ['b', 60],
        ['c', 10]
      ] as const
    ).map(([name, bytes]) => inflight.enter(bytes, () => begun.push(name)))
    cancels[1]!()
    expect(begun).to.deep.equal(['a', 'c'])
    for (const cancel of cancels) cancel()
    expect(begun).to.deep.equal(['a', 'c'])
  })

  it('begins nothing during a pause, and then in order', () => {
    const inflight = new Inflight({ maxInflightOps: 2, maxInflightBytes: 100 })
    const begun: string[] = []
    for (const name of ['a', 'b', 'c']) inflight.enter(1, () => begun.push(name))
    inflight.pause(() => {
      inflight.leave(1)
      inflight.leave(1)
      inflight.enter(1, () => begun.push('d'))
      expect(begun).to.deep.equal(['a', 'b'])
    })
    expect(begun).to.deep.equal(['a', 'b', 'c', 'd'])
  })
})
