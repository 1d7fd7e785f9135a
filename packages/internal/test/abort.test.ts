import { getEventListeners, once } from 'node:events'
import { PassThrough } from 'node:stream'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { abortable, destroyOnAbort, onAbort, raceSignal } from '@cephwire/internal'

const reason = new Error('aborted')

const listeners = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length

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

describe('raceSignal()', () => {
  it('raceSignal() settles like the promise, or rejects with the reason, and leaves no listener', async () => {
    const stop = new AbortController()
    expect(await raceSignal(Promise.resolve(1), stop.signal)).to.equal(1)
    expect(getEventListeners(stop.signal, 'abort')).to.deep.equal([])
    const waiting = rejection(raceSignal(new Promise(() => undefined), stop.signal))
    stop.abort(reason)
    expect([await waiting, await rejection(raceSignal(Promise.resolve(1), stop.signal))]).to.deep.equal([
      reason,
      reason
    ])
  })
})

describe('destroyOnAbort()', () => {
  it('destroyOnAbort() destroys a stream with the reason of a signal that aborts later or has already aborted', async () => {
    const stop = new AbortController()
    const early = once(destroyOnAbort(new PassThrough(), stop.signal), 'error')
    stop.abort(reason)
    const late = once(destroyOnAbort(new PassThrough(), stop.signal), 'error')
    expect(await Promise.all([early, late])).to.deep.equal([[reason], [reason]])
  })
})
