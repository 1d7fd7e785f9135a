import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { createFakeClock, createVirtualClock } from '@cephwire/internal/testing'

describe('createFakeClock()', () => {
  it('a fake clock changes its time only through advance()', async () => {
    const clock = createFakeClock(100)
    expect(clock.now()).to.equal(100)
    await clock.advance(5)
    expect(clock.now()).to.equal(105)
  })

  it('a fake clock fires timers in order, each at its due time', async () => {
    const clock = createFakeClock()
    const woken: [string, number][] = []
    const sleep = (name: string, millis: number): Promise<number> =>
      clock.sleep(millis).then(() => woken.push([name, clock.now()]))
    const all = [sleep('c', 30), sleep('a', 10), sleep('b', 20)]
    expect(clock.sleepers).to.equal(3)
    await clock.advance(20)
    expect(woken).to.deep.equal([
      ['a', 10],
      ['b', 20]
    ])
    await clock.advance(100)
    await Promise.all(all)
    expect(woken.at(-1)).to.deep.equal(['c', 30])
    expect(clock.sleepers).to.equal(0)
  })

  it('a fake clock fires timers that are set during advance()', async () => {
    const clock = createFakeClock()
    const woken: number[] = []
    const naps = (async () => {
      for (let i = 0; i < 3; i++) {
        await clock.sleep(10)
        woken.push(clock.now())
      }
    })()
    await clock.advance(30)
    await naps
    expect(woken).to.deep.equal([10, 20, 30])
  })

  it('sleep() on a fake clock rejects with the abort reason', async () => {
    const clock = createFakeClock()
    const abort = new AbortController()
    const sleeping = rejection(clock.sleep(10, { signal: abort.signal }))
    const reason = new Error('up')
    abort.abort(reason)
    expect(await sleeping).to.equal(reason)
    expect(await rejection(clock.sleep(10, { signal: abort.signal }))).to.equal(reason)
    expect(clock.sleepers).to.equal(0)
  })
})

/** Awaits a chain of `layers` microtasks. */
const deep = async (layers: number): Promise<void> => {
  for (let i = 0; i < layers; i++) await Promise.resolve()
}

describe('createVirtualClock()', () => {
  it('a virtual clock jumps from timer to timer until the promise settles', async () => {
    const clock = createVirtualClock(100)
    const naps = async (): Promise<number[]> => {
      const woken: number[] = []
      for (const millis of [5, 3_600_000, 0, 0.25]) {
        await clock.sleep(millis)
        woken.push(clock.now())
      }
      return woken
    }
    expect(await clock.run(naps())).to.deep.equal([105, 3_600_105, 3_600_105, 3_600_105.25])
    expect(clock.now()).to.equal(3_600_105.25)
  })

  it('a virtual clock fires timers in order of due time, and simultaneous timers in order of creation', async () => {
    const clock = createVirtualClock()
    const woken: string[] = []
    const sleep = (name: string, millis: number): Promise<unknown> => clock.sleep(millis).then(() => woken.push(name))
    const millis = [30, 10, 20, 10, 30, 0, 20, 10]
    await clock.run(Promise.all(millis.map((each, i) => sleep(`${each} ${i}`, each))))
    expect(woken).to.deep.equal(['0 5', '10 1', '10 3', '10 7', '20 2', '20 6', '30 0', '30 4'])
  })

  it('a virtual clock does not fire the next timer while microtasks are pending', async () => {
    const clock = createVirtualClock()
    const seen: number[] = []
    const slow = clock.sleep(1).then(async () => {
      await deep(1000)
      seen.push(clock.now())
    })
    const next = clock.sleep(1.5).then(() => void seen.push(clock.now()))
    await clock.run(Promise.all([slow, next]))
    expect(seen).to.deep.equal([1, 1.5])
  })

  it('VirtualClock.run() propagates the rejection of the promise', async () => {
    const clock = createVirtualClock()
    const error = new Error('no')
    expect(await rejection(clock.run(clock.sleep(1).then(() => Promise.reject(error))))).to.equal(error)
  })

  it('VirtualClock.run() rejects when no timers are left or the time limit is reached', async () => {
    const clock = createVirtualClock()
    const never = new Promise(() => undefined)
    expect(await rejection(clock.run(never))).to.have.property(
      'message',
      'The promise does not settle: no timers are pending'
    )
    const tick = async (signal: AbortSignal): Promise<void> => {
      for (;;) await clock.sleep(10, { signal })
    }
    const stop = new AbortController()
    const ticking = rejection(tick(stop.signal))
    expect(await rejection(clock.run(never, 1005))).to.have.property(
      'message',
      'The promise does not settle: 1005 ms have passed'
    )
    expect(clock.now()).to.equal(1000)
    stop.abort(new Error('enough'))
    expect(await ticking).to.have.property('message', 'enough')
    expect(clock.sleepers).to.equal(0)
  })

  it('a virtual clock can also be advanced manually', async () => {
    const clock = createVirtualClock()
    const woken: number[] = []
    const sleeping = [10, 20, 30].map(millis => clock.sleep(millis).then(() => void woken.push(clock.now())))
    await clock.advance(25)
    expect({ woken, now: clock.now(), sleepers: clock.sleepers }).to.deep.equal({
      woken: [10, 20],
      now: 25,
      sleepers: 1
    })
    await clock.run(Promise.all(sleeping))
  })

  it('a virtual clock removes a timer whose signal is aborted', async () => {
    const clock = createVirtualClock()
    const abort = new AbortController()
    const reason = new Error('up')
    const sleeping = Promise.all([10, 20].map(millis => rejection(clock.sleep(millis, { signal: abort.signal }))))
    const other = clock.sleep(30)
    abort.abort(reason)
    expect(await sleeping).to.deep.equal([reason, reason])
    expect(await rejection(clock.sleep(10, { signal: abort.signal }))).to.equal(reason)
    expect(clock.sleepers).to.equal(1)
    await clock.run(other)
    expect({ now: clock.now(), sleepers: clock.sleepers }).to.deep.equal({ now: 30, sleepers: 0 })
  })
})
