import { getEventListeners, once } from 'node:events'
import { PassThrough } from 'node:stream'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { closeOrDestroy, destroyOnAbort, raceSignal, systemClock } from '../src/clock.js'

const reason = new Error('aborted')

describe('cancellation', () => {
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

  it('destroyOnAbort() destroys a stream with the reason of a signal that aborts later or has already aborted', async () => {
    const stop = new AbortController()
    const early = once(destroyOnAbort(new PassThrough(), stop.signal), 'error')
    stop.abort(reason)
    const late = once(destroyOnAbort(new PassThrough(), stop.signal), 'error')
    expect(await Promise.all([early, late])).to.deep.equal([[reason], [reason]])
  })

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
