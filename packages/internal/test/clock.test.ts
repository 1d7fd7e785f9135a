import { getEventListeners } from 'node:events'
import { expect } from 'chai'
import { abortable, createSystemClock, systemClock, onAbort, setTimer, withDeadline } from '@cephwire/internal'
import { createFakeClock } from '@cephwire/internal/testing'
import { failure } from './failure.js'

describe('systemClock', () => {
  it('never goes back', () => {
    let last = systemClock.now()
    for (let i = 0; i < 1000; i++) {
      const now = systemClock.now()
      expect(now).to.be.at.least(last)
      last = now
    }
  })

  it('sleeps for as long as it is told', async () => {
    const start = systemClock.now()
    await systemClock.sleep(5)
    expect(systemClock.now() - start).to.be.greaterThan(3)
  })

  it('takes times in the past for now', () => systemClock.sleep(-5))

  it('does not fire at once for more than setTimeout can', async () => {
    const abort = new AbortController()
    let woke = false
    const sleeping = systemClock.sleep(2 ** 40, { signal: abort.signal }).then(() => (woke = true))
    await systemClock.sleep(2)
    expect(woke).to.equal(false)
    abort.abort()
    await failure(sleeping)
  })

  it('wakes with the reason of its signal, before and while it sleeps', async () => {
    const abort = new AbortController()
    const sleeping = failure(systemClock.sleep(10_000, { signal: abort.signal }))
    const reason = new Error('up')
    abort.abort(reason)
    expect(await sleeping).to.equal(reason)
    expect(await failure(systemClock.sleep(10_000, { signal: abort.signal }))).to.equal(reason)
  })

  it('keeps the process alive while somebody sleeps, unless it is told not to', async () => {
    const timers = (): number => process.getActiveResourcesInfo().filter(name => name === 'Timeout').length
    const abort = new AbortController()
    const before = timers()
    const sleeping = [createSystemClock({ ref: false }), createSystemClock()].map(async (clock, i) => {
      const slept = failure(clock.sleep(10_000, { signal: abort.signal }))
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
    'the clock of the system': systemClock,
    'a clock that only sleeps': fake
  })) {
    it(`calls back with ${name}, unless it is cancelled`, async () => {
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

  it('calls back everybody who waits, in order, once', () => {
    for (const name of ['a', 'b', 'c']) wait(name)
    controller.abort()
    controller.abort()
    expect(calls).to.deep.equal(['a', 'b', 'c'])
    expect(listeners(controller.signal)).to.equal(0)
  })

  it('has one listener for all, and none when nobody waits', () => {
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

  it('does not call back whom another callback has stopped, nor after the abort', () => {
    onAbort(controller.signal, () => stopSecond())
    const stopSecond = wait('second')
    controller.abort()
    wait('too late')()
    expect(calls).to.deep.equal([])
    expect(listeners(controller.signal)).to.equal(0)
  })

  it('does nothing without a signal', () => {
    onAbort(undefined, () => calls.push('never'))()
    expect(calls).to.deep.equal([])
  })
})

describe('abortable()', () => {
  const reason = new Error('enough')

  it('settles as it is told, and then forgets its signal', async () => {
    const { signal } = new AbortController()
    const never = (): void => expect.fail('nobody gave up')
    const start = <T>(settle: (resolve: (value: T) => void, reject: (error: Error) => void) => void): Promise<T> =>
      abortable(signal, (resolve, reject) => {
        setImmediate(() => settle(resolve, reject))
        return never
      })
    expect(await start(resolve => resolve(7))).to.equal(7)
    expect(await failure(start((_resolve, reject) => reject(reason)))).to.equal(reason)
    expect(listeners(signal)).to.equal(0)
  })

  it('gives up with the reason of its signal', async () => {
    const controller = new AbortController()
    let givenUp = 0
    const waiting = failure(abortable(controller.signal, () => () => (givenUp += 1)))
    controller.abort(reason)
    expect(await waiting).to.equal(reason)
    expect(givenUp).to.equal(1)
  })

  it('does not start if its signal is aborted', async () => {
    const start = (): never => expect.fail('it started')
    expect(await failure(abortable(AbortSignal.abort(reason), start))).to.equal(reason)
  })
})

describe('withDeadline()', () => {
  const late = (): Error => new Error('late')
  const untilAborted = (signal: AbortSignal): Promise<never> => abortable(signal, () => () => undefined)

  it('returns the result, and leaves no timer and no listener', async () => {
    const clock = createFakeClock()
    const { signal } = new AbortController()
    expect(await withDeadline({ clock, timeout: 100, late, signals: [signal] }, () => Promise.resolve(7))).to.equal(7)
    await clock.advance(0)
    expect([clock.sleepers, listeners(signal)]).to.deep.equal([0, 0])
  })

  it('aborts with the error for the end of the time', async () => {
    const clock = createFakeClock()
    const waiting = failure(withDeadline({ clock, timeout: 100, late }, untilAborted))
    await clock.advance(99)
    expect(clock.sleepers).to.equal(1)
    await clock.advance(1)
    expect(await waiting).to.have.property('message', 'late')
  })

  it('aborts with the reason of any signal, whatever that causes', async () => {
    const clock = createFakeClock()
    for (const i of [0, 1]) {
      const controllers = [new AbortController(), new AbortController()]
      const signals = [undefined, ...controllers.map(({ signal }) => signal)]
      const run = (signal: AbortSignal): Promise<never> =>
        untilAborted(signal).catch(() => Promise.reject(new Error('read ECONNRESET')))
      const waiting = failure(withDeadline({ clock, late, signals }, run))
      const reason = new Error(`enough ${i}`)
      controllers[i]!.abort(reason)
      expect(await waiting).to.equal(reason)
    }
    expect(clock.sleepers).to.equal(0)
  })

  it('does not run for a signal that is aborted', async () => {
    const reason = new Error('enough')
    const run = (): never => expect.fail('it ran')
    const signals = [AbortSignal.abort(reason)]
    expect(await failure(withDeadline({ clock: createFakeClock(), late, signals }, run))).to.equal(reason)
  })
})
