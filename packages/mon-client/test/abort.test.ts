import { onAbort } from '@cephwire/internal'
import { getEventListeners } from 'node:events'
import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import { Waiters, inTime, within } from '../src/abort.js'
import { MonTimeoutError } from '../src/errors.js'
import { rejection } from './support/canary.js'
import { deferred } from './support/targets.js'
import type { FakeClock } from '@cephwire/messenger/testing'

describe('onAbort()', () => {
  let controller: AbortController
  let calls: string[]

  beforeEach(() => {
    controller = new AbortController()
    calls = []
  })

  const listeners = (): number => getEventListeners(controller.signal, 'abort').length
  const wait = (name: string): (() => void) => onAbort(controller.signal, () => calls.push(name))

  it('calls all who wait, in their order, once', () => {
    for (const name of ['a', 'b', 'c']) wait(name)
    controller.abort()
    controller.abort()
    expect(calls).to.deep.equal(['a', 'b', 'c'])
    expect(listeners()).to.equal(0)
  })

  it('has one listener for all, and none when all have let go', () => {
    const letGo = Array.from({ length: 20 }, () => wait('x'))
    expect(listeners()).to.equal(1)
    for (const go of letGo.slice(1)) go()
    expect(listeners()).to.equal(1)
    letGo[0]!()
    letGo[0]!()
    expect(listeners()).to.equal(0)
    const again = wait('again')
    expect(listeners()).to.equal(1)
    again()
    controller.abort()
    expect(calls).to.deep.equal([])
  })

  it('counts the same callback for each who waits with it', () => {
    const callback = (): void => void calls.push('same')
    const first = onAbort(controller.signal, callback)
    onAbort(controller.signal, callback)
    first()
    controller.abort()
    expect(calls).to.deep.equal(['same'])
  })

  it('does not call who has been let go of by another, and can be waited with anew', () => {
    onAbort(controller.signal, () => second())
    const second = wait('second')
    controller.abort()
    expect(calls).to.deep.equal([])
    wait('too late')()
    expect(listeners()).to.equal(0)
  })

  it('does nothing without a signal', () => {
    onAbort(undefined, () => calls.push('never'))()
    expect(calls).to.deep.equal([])
  })
})

describe('Waiters', () => {
  it('wakes all who wait, once', async () => {
    const { signal } = new AbortController()
    const waiters = new Waiters()
    const woken: string[] = []
    const waits = ['a', 'b'].map(name => waiters.next(signal).then(() => woken.push(name)))
    expect(waiters.size).to.equal(2)
    waiters.wake()
    await Promise.all(waits)
    expect(woken).to.deep.equal(['a', 'b'])
    expect([waiters.size, getEventListeners(signal, 'abort').length]).to.deep.equal([0, 0])
  })

  it('lets go of those whose signal is aborted, and of no other', async () => {
    const waiters = new Waiters()
    const giveUp = new AbortController()
    const reason = new Error('enough')
    const stays = waiters.next(new AbortController().signal)
    const error = rejection(waiters.next(giveUp.signal))
    giveUp.abort(reason)
    expect(await error).to.equal(reason)
    expect(await rejection(waiters.next(giveUp.signal))).to.equal(reason)
    expect(waiters.size).to.equal(1)
    waiters.wake()
    await stays
  })
})

/** Runs until its signal is aborted. */
const untilAborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_resolve, reject) =>
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true })
  )

describe('within()', () => {
  it('does not wait for what never comes: not with a signal that is aborted later, nor with one that is aborted already', async () => {
    const controller = new AbortController()
    const reason = new Error('late')
    const waiting = within(new Promise<never>(() => undefined), controller.signal)
    controller.abort(reason)
    expect(await rejection(waiting)).to.equal(reason)
    expect(await rejection(within(new Promise<never>(() => undefined), controller.signal))).to.equal(reason)
  })
})

describe('inTime()', () => {
  let clock: FakeClock

  beforeEach(() => {
    clock = createFakeClock()
  })
  afterEach(() => expect(clock.sleepers).to.equal(0))

  it('gives what comes in time', async () => {
    const { promise, resolve } = deferred<string>()
    const result = inTime('x', { timeout: 100 }, clock, () => promise)
    await clock.advance(99)
    resolve('done')
    expect(await result).to.equal('done')
  })

  it('aborts with the reason of a client that closes, and lets go of it', async () => {
    const closing = new AbortController()
    const result = rejection(inTime('x', { timeout: 100, closing: closing.signal }, clock, untilAborted))
    closing.abort(new Error('closed'))
    expect((await result).message).to.equal('closed')
  })

  it('throws what is thrown in time', async () => {
    const error = await rejection(inTime('x', { timeout: 100 }, clock, () => Promise.reject(new Error('no'))))
    expect(error.message).to.equal('no')
  })

  it('begins the time anew while there is a reason to wait', async () => {
    let left = 2
    const facts = (): 'wait' | undefined => (left-- > 0 ? 'wait' : undefined)
    const result = rejection(inTime('x', { timeout: 100 }, clock, untilAborted, facts), MonTimeoutError)
    await clock.advance(299)
    expect(left).to.equal(0)
    await clock.advance(1)
    expect(await result).to.include({ timeout: 100 })
  })

  it('aborts with a MonTimeoutError when the time is over, with what is known by then', async () => {
    let asked = 0
    const facts = (): { readonly mayHaveExecuted: boolean; readonly reason: 'caps'; readonly hint: string } => {
      asked++
      return { mayHaveExecuted: true, reason: 'caps', hint: 'no caps' }
    }
    const result = rejection(inTime('x', { timeout: 100 }, clock, untilAborted, facts), MonTimeoutError)
    await clock.advance(99)
    expect(asked).to.equal(0)
    await clock.advance(1)
    const { operation, timeout, mayHaveExecuted, reason, hint, message } = await result
    expect({ operation, timeout, mayHaveExecuted, reason, hint, message }).to.deep.equal({
      operation: 'x',
      timeout: 100,
      mayHaveExecuted: true,
      reason: 'caps',
      hint: 'no caps',
      message: 'No answer to x within 100 ms, it may have been executed: no caps'
    })
    expect(asked).to.equal(1)
  })

  it('says what it was when nothing more is known', async () => {
    const result = rejection(inTime('x', { timeout: 100 }, clock, untilAborted))
    await clock.advance(100)
    expect(await result).to.include({ message: 'No answer to x within 100 ms', reason: undefined })
  })

  it('waits for ever with 0', async () => {
    const { promise, resolve } = deferred<string>()
    const result = inTime('x', { timeout: 0 }, clock, () => promise)
    expect(clock.sleepers).to.equal(0)
    await clock.advance(1_000_000_000)
    resolve('done')
    expect(await result).to.equal('done')
  })

  it('aborts with the reason of the signal, and lets go of it afterwards', async () => {
    const controller = new AbortController()
    const { signal } = controller
    const listeners = new Set<unknown>()
    const [add, remove] = [signal.addEventListener.bind(signal), signal.removeEventListener.bind(signal)]
    signal.addEventListener = (type: string, listener: never) => (listeners.add(listener), add(type, listener))
    signal.removeEventListener = (type: string, listener: never) => (listeners.delete(listener), remove(type, listener))
    await inTime('x', { timeout: 100, signal }, clock, () => Promise.resolve())
    expect(listeners.size).to.equal(0)
    const reason = new Error('enough')
    const result = rejection(inTime('x', { timeout: 100, signal }, clock, untilAborted))
    controller.abort(reason)
    expect(await result).to.equal(reason)
    expect(listeners.size).to.equal(0)
  })

  it('runs nothing for a signal that is aborted already', async () => {
    const reason = new Error('enough')
    let runs = 0
    const run = (): Promise<number> => Promise.resolve(++runs)
    expect(await rejection(inTime('x', { timeout: 100, signal: AbortSignal.abort(reason) }, clock, run))).to.equal(
      reason
    )
    expect(runs).to.equal(0)
  })
})
