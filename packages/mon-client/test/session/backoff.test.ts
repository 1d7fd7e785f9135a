import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import { defaultMonClientOptions, kernelHuntingOptions as KERNEL } from '../../src/options.js'
import { Backoff } from '../../src/session/backoff.js'

const { hunting } = defaultMonClientOptions

const rounds = (backoff: Backoff, count: number): number[] =>
  Array.from({ length: count }, () => {
    backoff.round()
    return backoff.interval
  })

describe('Backoff', () => {
  it('does not grow before the first session', () => {
    expect(rounds(new Backoff(hunting, createFakeClock(), 10_000), 5)).to.deep.equal([3000, 3000, 3000, 3000, 3000])
  })

  it('grows by 1.5 up to 10 times with the constants of MonClient', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(hunting, clock, 10_000)
    backoff.sessionOpened()
    await clock.advance(5000)
    backoff.sessionLost()
    expect(rounds(backoff, 8)).to.deep.equal([4500, 6750, 10_125, 15_187.5, 22_781.25, 30_000, 30_000, 30_000])
  })

  it('doubles up to 10 times with the constants of the kernel', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(KERNEL, clock, 10_000)
    backoff.sessionOpened()
    await clock.advance(5000)
    backoff.sessionLost()
    expect(rounds(backoff, 6)).to.deep.equal([6000, 12_000, 24_000, 30_000, 30_000, 30_000])
  })

  it('shrinks once for a session and once for each ten seconds of it', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(KERNEL, clock, 10_000)
    backoff.sessionOpened()
    rounds(backoff, 5)
    backoff.sessionOpened()
    await clock.advance(10_000)
    backoff.sessionLost()
    expect(backoff.interval).to.equal(7500)
    backoff.sessionOpened()
    await clock.advance(86_400_000)
    backoff.sessionLost()
    expect(backoff.interval).to.equal(3000)
  })

  it('rests when sessions come and go, longer each time, and not after one that lasted', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(hunting, clock, 10_000)
    const rests = [backoff.rest]
    for (let i = 0; i < 8; i++) {
      await clock.advance(backoff.rest)
      backoff.sessionOpened()
      backoff.sessionLost()
      rests.push(backoff.rest)
    }
    expect(rests).to.deep.equal([0, 0, 200, 200, 400, 800, 1600, 3000, 3000])
    backoff.sessionOpened()
    await clock.advance(3000)
    backoff.sessionLost()
    expect(backoff.rest).to.equal(0)
  })

  it('does not rest after one session without an answer, but after the second in a row', () => {
    const backoff = new Backoff(hunting, createFakeClock(), 10_000)
    const rests = [true, true, false, true, false, false].map(answered => {
      backoff.sessionOpened()
      backoff.sessionLost(answered)
      return backoff.rest
    })
    expect(rests).to.deep.equal([0, 0, 0, 0, 0, 200])
  })

  it('opens some 40 sessions in the first five seconds in which they break as their handshakes do', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(hunting, clock, 10_000)
    let sessions = 0
    for (; clock.now() < 5000; sessions++) {
      await clock.advance(backoff.rest + 10)
      backoff.sessionOpened(false)
      backoff.sessionLost()
    }
    expect(sessions).to.be.within(35, 45)
  })

  it('rests for a moment, and only after many short sessions in a row, when these have brought answers', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(hunting, clock, 10_000)
    for (let i = 1; i < 40; i++) {
      backoff.round()
      await clock.advance(1000)
      backoff.sessionOpened()
      await clock.advance(10)
      backoff.sessionLost(true)
      expect(backoff.rest).to.equal(i <= 20 ? 0 : 50)
      expect(backoff.interval).to.equal(3000)
    }
  })

  it('pauses between tries of what breaks, from 25 ms to half a second, and spreads clients by as much again', async () => {
    const pauses = async (random: number): Promise<number[]> => {
      const clock = createFakeClock()
      const backoff = new Backoff(hunting, clock, 10_000, () => random)
      expect(backoff.pause).to.equal(250 * (0.5 + random))
      backoff.sessionOpened()
      const pauses: number[] = []
      for (const millis of [0, 250, 750, 3000, 3000, 60_000]) {
        await clock.advance(millis)
        pauses.push(backoff.pause)
      }
      return pauses
    }
    expect(await pauses(0.5)).to.deep.equal([25, 25, 100, 400, 500, 500])
    expect(await pauses(0)).to.deep.equal([12.5, 12.5, 50, 200, 250, 250])
  })

  it('tries 40 times in the first five seconds in which all connections break, and twice a second later', async () => {
    const clock = createFakeClock()
    const backoff = new Backoff(hunting, clock, 10_000)
    backoff.sessionOpened()
    backoff.sessionLost(true)
    const tries = async (millis: number): Promise<number> => {
      const end = clock.now() + millis
      let count = 0
      for (; clock.now() < end; count++) await clock.advance(backoff.pause)
      return count
    }
    expect(await tries(5000)).to.be.within(38, 42)
    expect(await tries(60_000)).to.be.within(119, 121)
  })

  it('grows with silence alone', () => {
    const backoff = new Backoff(hunting, createFakeClock(), 10_000)
    backoff.sessionOpened()
    backoff.round()
    for (let i = 0; i < 10; i++) backoff.round(false)
    expect(backoff.interval).to.equal(4500)
  })

  it('varies by its jitter, both ways, anew with each round', () => {
    const random = [0, 0.5, 0.75]
    const backoff = new Backoff({ ...hunting, jitter: 0.5 }, createFakeClock(), 10_000, () => random.shift()!)
    expect(rounds(backoff, 3)).to.deep.equal([1500, 3000, 3750])
  })

  it('never has rounds of no length', () => {
    const backoff = new Backoff({ ...hunting, minMultiple: 0 }, createFakeClock(), 10_000)
    expect(rounds(backoff, 2)).to.deep.equal([300, 300])
  })
})
