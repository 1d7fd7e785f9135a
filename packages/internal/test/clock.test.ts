import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { createSystemClock, setTimer, systemClock } from '@cephwire/internal'
import { createFakeClock } from '@cephwire/internal/testing'

describe('systemClock', () => {
  it('now() is monotonic', () => {
    let last = systemClock.now()
    for (let i = 0; i < 1000; i++) {
      const now = systemClock.now()
      expect(now).to.be.at.least(last)
      last = now
    }
  })

  it('sleep() resolves after the given delay', async () => {
    const start = systemClock.now()
    await systemClock.sleep(5)
    expect(systemClock.now() - start).to.be.greaterThan(3)
  })

  it('sleep() treats a negative delay as zero', () => systemClock.sleep(-5))

  it('sleep() does not resolve early when the delay exceeds the maximum of setTimeout()', async () => {
    const abort = new AbortController()
    let woke = false
    const sleeping = systemClock.sleep(2 ** 40, { signal: abort.signal }).then(() => (woke = true))
    await systemClock.sleep(2)
    expect(woke).to.equal(false)
    abort.abort()
    await rejection(sleeping)
  })

  it('sleep() rejects with the abort reason, whether the signal is aborted before or during the call', async () => {
    const abort = new AbortController()
    const sleeping = rejection(systemClock.sleep(10_000, { signal: abort.signal }))
    const reason = new Error('up')
    abort.abort(reason)
    expect(await sleeping).to.equal(reason)
    expect(await rejection(systemClock.sleep(10_000, { signal: abort.signal }))).to.equal(reason)
  })

  it('a pending sleep() keeps the process alive unless the clock has ref: false', async () => {
    const timers = (): number => process.getActiveResourcesInfo().filter(name => name === 'Timeout').length
    const abort = new AbortController()
    const before = timers()
    const sleeping = [createSystemClock({ ref: false }), createSystemClock()].map(async (clock, i) => {
      const slept = rejection(clock.sleep(10_000, { signal: abort.signal }))
      expect(timers() - before).to.equal(i)
      await slept
    })
    abort.abort(new Error('up'))
    await Promise.all(sleeping)
  })
})

describe('setTimer()', () => {
  const fake = createFakeClock()

  for (const [name, clock] of Object.entries({
    'the system clock': systemClock,
    'a clock that implements only sleep()': fake
  })) {
    it(`setTimer() fires unless it is cancelled, with ${name}`, async () => {
      const calls: string[] = []
      setTimer(clock, 1, () => void calls.push('cancelled'))()
      await new Promise<void>(resolve => {
        setTimer(clock, 2, resolve)
        void fake.advance(2)
      })
      expect(calls).to.deep.equal([])
    })
  }
})
