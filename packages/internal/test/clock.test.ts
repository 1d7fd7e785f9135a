import { getEventListeners } from 'node:events'
import { rejection } from '@cephwire/testing/async'
import { useSimulatedTime } from '@cephwire/testing/time'
import { expect } from 'chai'
import {
  abortable,
  createSystemClock,
  systemClock,
  onAbort,
  closeOrDestroy,
  setCallTimeout,
  setDeadline,
  setTimer,
  withDeadline
} from '@cephwire/internal'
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

const listeners = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length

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

describe('onAbort()', () => {
  let controller: AbortController
  let calls: string[]

  beforeEach(() => {
    controller = new AbortController()
    calls = []
  })

  const wait = (name: string): (() => void) => onAbort(controller.signal, () => calls.push(name))

  it('onAbort() calls each callback once, in registration order', () => {
    for (const name of ['a', 'b', 'c']) wait(name)
    controller.abort()
    controller.abort()
    expect(calls).to.deep.equal(['a', 'b', 'c'])
    expect(listeners(controller.signal)).to.equal(0)
  })

  it('onAbort() shares one event listener among callbacks and removes it with the last', () => {
    const stop = Array.from({ length: 20 }, () => wait('x'))
    expect(listeners(controller.signal)).to.equal(1)
    for (const each of stop.slice(1)) each()
    expect(listeners(controller.signal)).to.equal(1)
    stop[0]!()
    stop[0]!()
    expect(listeners(controller.signal)).to.equal(0)
    const again = wait('again')
    stop[0]!()
    expect(listeners(controller.signal)).to.equal(1)
    again()
    controller.abort()
    expect(calls).to.deep.equal([])
  })

  it('onAbort() skips a callback that is unsubscribed during the abort or registered after it', () => {
    onAbort(controller.signal, () => stopSecond())
    const stopSecond = wait('second')
    controller.abort()
    wait('too late')()
    expect(calls).to.deep.equal([])
    expect(listeners(controller.signal)).to.equal(0)
  })

  it('onAbort() does nothing without a signal', () => {
    onAbort(undefined, () => calls.push('never'))()
    expect(calls).to.deep.equal([])
  })
})

describe('abortable()', () => {
  const reason = new Error('enough')

  it('abortable() settles with the operation and removes its abort listener', async () => {
    const { signal } = new AbortController()
    const never = (): void => expect.fail('unexpected cancellation')
    const start = <T>(settle: (resolve: (value: T) => void, reject: (error: Error) => void) => void): Promise<T> =>
      abortable(signal, (resolve, reject) => {
        setImmediate(() => settle(resolve, reject))
        return never
      })
    expect(await start(resolve => resolve(7))).to.equal(7)
    expect(await rejection(start((_resolve, reject) => reject(reason)))).to.equal(reason)
    expect(listeners(signal)).to.equal(0)
  })

  it('abortable() cancels the operation and rejects with the abort reason', async () => {
    const controller = new AbortController()
    let cancellations = 0
    const waiting = rejection(abortable(controller.signal, () => () => (cancellations += 1)))
    controller.abort(reason)
    expect(await waiting).to.equal(reason)
    expect(cancellations).to.equal(1)
  })

  it('abortable() does not start the operation if the signal is already aborted', async () => {
    const start = (): never => expect.fail('it started')
    expect(await rejection(abortable(AbortSignal.abort(reason), start))).to.equal(reason)
  })
})

describe('withDeadline()', () => {
  const onTimeout = (): Error => new Error('timed out')
  const untilAborted = (signal: AbortSignal): Promise<never> => abortable(signal, () => () => undefined)

  it('withDeadline() returns the result and leaves no timer or listener behind', async () => {
    const clock = createFakeClock()
    const { signal } = new AbortController()
    expect(
      await withDeadline({ clock, timeout: 100, onTimeout, signals: [signal] }, () => Promise.resolve(7))
    ).to.equal(7)
    await clock.advance(0)
    expect([clock.sleepers, listeners(signal)]).to.deep.equal([0, 0])
  })

  it('withDeadline() rejects with the error from onTimeout() when the timeout expires', async () => {
    const clock = createFakeClock()
    const waiting = rejection(withDeadline({ clock, timeout: 100, onTimeout }, untilAborted))
    await clock.advance(99)
    expect(clock.sleepers).to.equal(1)
    await clock.advance(1)
    expect(await waiting).to.have.property('message', 'timed out')
  })

  it('withDeadline() rejects with the abort reason of any signal, not the error that the abort causes', async () => {
    const clock = createFakeClock()
    for (const i of [0, 1]) {
      const controllers = [new AbortController(), new AbortController()]
      const signals = [undefined, ...controllers.map(({ signal }) => signal)]
      const run = (signal: AbortSignal): Promise<never> =>
        untilAborted(signal).catch(() => Promise.reject(new Error('read ECONNRESET')))
      const waiting = rejection(withDeadline({ clock, onTimeout, signals }, run))
      const reason = new Error(`enough ${i}`)
      controllers[i]!.abort(reason)
      expect(await waiting).to.equal(reason)
    }
    expect(clock.sleepers).to.equal(0)
  })

  it('withDeadline() does not start the operation if a signal is already aborted', async () => {
    const reason = new Error('enough')
    const run = (): never => expect.fail('it ran')
    const signals = [AbortSignal.abort(reason)]
    expect(await rejection(withDeadline({ clock: createFakeClock(), onTimeout, signals }, run))).to.equal(reason)
  })
})

describe('setCallTimeout()', () => {
  const time = useSimulatedTime()
  const timeout = (): Promise<void> => new Promise(resolve => setCallTimeout(systemClock, 1000, resolve))

  it('setCallTimeout() calls back after the timeout', async () => {
    expect(await time.measure(timeout())).to.equal(1000)
  })

  it('setCallTimeout() leaves half of the timeout after an early pause that ends just when the timeout is due', async () => {
    const expired = timeout()
    time.pause(1000)
    expect(await time.measure(expired)).to.equal(500)
  })

  it('setCallTimeout() waits for at most another timeout after a late pause', async () => {
    const expired = timeout()
    await time.advance(900)
    time.pause(60_000)
    expect(await time.measure(expired)).to.equal(1000)
  })

  it('closeOrDestroy() does not destroy a client whose replies have waited unread during a pause', async () => {
    let isDestroyed = false
    const steps = { clock: systemClock, close: () => systemClock.sleep(10), destroy: () => (isDestroyed = true) }
    const closed = closeOrDestroy({ timeout: 1000 }, steps)
    time.pause(60_000)
    await time.run(closed)
    expect(isDestroyed).to.equal(false)
  })
})

describe('setDeadline()', () => {
  /** Fires a deadline of 100 ms with the given lag, and returns the calls of its callback and the delays of its timers. */
  function fire(lag: number, graceMs?: number): { calls: number[][]; delays: number[] } {
    let now = 0
    const [calls, delays, timers]: [number[][], number[], (() => void)[]] = [[], [], []]
    const setTimer = (millis: number, callback: () => void): (() => void) => {
      delays.push(millis)
      timers.push(callback)
      return () => undefined
    }
    setDeadline({ ...systemClock, now: () => now, setTimer }, 100, (...args) => calls.push(args), graceMs)
    for (const timer of timers) {
      now += delays.at(-1)! + lag
      timer()
    }
    return { calls, delays }
  }

  it('setDeadline() calls back at once if its timer is on time', () => {
    expect(fire(50)).to.deep.equal({ calls: [[150, 0]], delays: [100] })
  })

  it('setDeadline() lets input be read once if its timer is late, even if the next timer is late too', () => {
    expect(fire(400)).to.deep.equal({ calls: [[500, 400]], delays: [100, 1] })
  })

  it('setDeadline() waits for the lag again, up to the grace period', () => {
    expect([fire(400, 750).delays, fire(4000, 750).delays]).to.deep.equal([
      [100, 400],
      [100, 750]
    ])
  })
})
