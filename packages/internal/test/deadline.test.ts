import { getEventListeners } from 'node:events'
import { rejection } from '@cephwire/testing/async'
import { useSimulatedTime } from '@cephwire/testing/time'
import { expect } from 'chai'
import { abortable, closeOrDestroy, setCallTimeout, setDeadline, systemClock, withDeadline } from '@cephwire/internal'
import { createFakeClock } from '@cephwire/internal/testing'

const reason = new Error('aborted')

const listeners = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length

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

describe('closeOrDestroy()', () => {
  it('closeOrDestroy() destroys on a timeout and resolves, and on an abort and rejects with the reason', async () => {
    const hanging = (): Parameters<typeof closeOrDestroy>[1] => {
      let destroy!: () => void
      const closed = new Promise<void>(resolve => (destroy = resolve))
      return { clock: systemClock, close: () => closed, destroy }
    }
    await closeOrDestroy({ timeout: 1 }, hanging())
    expect(await rejection(closeOrDestroy({ signal: AbortSignal.abort(reason) }, hanging()))).to.equal(reason)
  })
})
