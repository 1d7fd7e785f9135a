import { expect } from 'chai'
import { Throttle } from '../../src/objecter/throttle.js'
import type { Budget } from '../../src/objecter/throttle.js'

const MiB = 2 ** 20
const sized = (bytes: number): Budget => ({ bytes, isUnsized: false })

/** Makes a burst of reads without a length, and returns the number of reads that are sent in each round trip. */
function roundsOf(throttle: Throttle, count: number, replyBytes: number): number[] {
  const budget = { bytes: 0, isUnsized: true }
  const rounds: number[] = []
  let sent = 0
  for (let i = 0; i < count; i++) throttle.acquire(budget, () => sent++)
  while (sent > 0) {
    const replies = sent
    sent = 0
    rounds.push(replies)
    for (let i = 0; i < replies; i++) {
      throttle.recordReply(budget, replyBytes)
      throttle.release(budget)
    }
  }
  return rounds
}

describe('Throttle', () => {
  it('the throttle admits ops in FIFO order as capacity is released', () => {
    const throttle = new Throttle({ maxInflightOps: 2, maxInflightBytes: 100 })
    const admitted: string[] = []
    for (const [name, bytes] of [
      ['a', 50],
      ['b', 60],
      ['c', 10]
    ] as const)
      throttle.acquire(sized(bytes), () => admitted.push(name))
    expect(admitted).to.deep.equal(['a'])
    throttle.release(sized(50))
    expect(admitted).to.deep.equal(['a', 'b', 'c'])
  })

  it('a burst of 1,000 small reads without a length takes three round trips', () => {
    expect(roundsOf(new Throttle({ maxInflightOps: 1024, maxInflightBytes: 100 * MiB }), 1000, 4096)).to.have.lengthOf(
      3
    )
  })

  it('large reads without a length keep to the byte limit from their first reply on, also after many small ones', () => {
    const throttle = new Throttle({ maxInflightOps: 1024, maxInflightBytes: 100 * MiB })
    roundsOf(throttle, 5000, 4096)
    expect(roundsOf(throttle, 139, 4 * MiB)).to.deep.equal([64, 25, 25, 25])
  })

  it('the throttle treats a limit of 0 as unlimited', () => {
    const throttle = new Throttle({ maxInflightOps: 0, maxInflightBytes: 0 })
    let admitted = 0
    for (let i = 0; i < 3; i++) throttle.acquire(sized(10), () => admitted++)
    expect(admitted).to.equal(3)
  })

  it('the throttle admits the next op when a queued op is cancelled', () => {
    const throttle = new Throttle({ maxInflightOps: 9, maxInflightBytes: 100 })
    const admitted: string[] = []
    const cancels = (
      [
        ['a', 50],
        ['b', 60],
        ['c', 10]
      ] as const
    ).map(([name, bytes]) => throttle.acquire(sized(bytes), () => admitted.push(name)))
    cancels[1]!()
    expect(admitted).to.deep.equal(['a', 'c'])
    for (const cancel of cancels) cancel()
    expect(admitted).to.deep.equal(['a', 'c'])
  })

  it('the throttle admits nothing while paused, and then admits queued ops in order', () => {
    const throttle = new Throttle({ maxInflightOps: 2, maxInflightBytes: 100 })
    const admitted: string[] = []
    for (const name of ['a', 'b', 'c']) throttle.acquire(sized(1), () => admitted.push(name))
    throttle.pause(() => {
      throttle.release(sized(1))
      throttle.release(sized(1))
      throttle.acquire(sized(1), () => admitted.push('d'))
      expect(admitted).to.deep.equal(['a', 'b'])
    })
    expect(admitted).to.deep.equal(['a', 'b', 'c', 'd'])
  })
})
