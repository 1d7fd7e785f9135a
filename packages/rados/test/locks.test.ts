import { install } from '@sinonjs/fake-timers'
import { expect } from 'chai'
import { LockLostError, RadosError, RadosTimeoutError } from '../src/errors.js'
import { takeLock } from '../src/object-lock.js'
import { rejectionOf } from './support/errors.js'
import type { Clock } from '@sinonjs/fake-timers'
import type { Resource } from '../src/lifecycle.js'
import type { LockHost, ObjectLock } from '../src/object-lock.js'

const ref = { pool: 'p', oid: 'o' }
const busy = new RadosError(16, ref)
const missing = new RadosError(2, ref)
const timeout = (wasSent: boolean): Error =>
  new RadosTimeoutError(ref, 1, { reason: 'slow', pg: '', osds: [], hint: '' }, wasSent)

describe('ObjectLock', () => {
  let clock: Clock
  /** The methods that the OSD was asked for, and when. */
  let asked: { readonly method: string; readonly at: number }[]
  /** The replies to the next requests: an error, or the milliseconds until success. Then all succeed at once. */
  let replies: (Error | number)[]
  let mon: { globalId: bigint }
  let held: Set<Resource>

  beforeEach(() => {
    clock = install({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] })
    asked = []
    replies = []
    mon = { globalId: 7n }
    held = new Set()
  })
  afterEach(() => clock.uninstall())

  function listener(
    duration: number,
    { key = 'o', ...options }: { cookie?: string; key?: string } = {}
  ): Promise<ObjectLock> {
    const host: LockHost = {
      ref,
      key,
      mon,
      run: async ([step]) => {
        const [, method = ''] = /^lock(lock|unlock|break_lock)/.exec(Buffer.from(step!.input).toString())!
        asked.push({ method, at: clock.now })
        const reply = replies.shift()
        if (reply instanceof Error) throw reply
        if (reply !== undefined) await new Promise(resolve => setTimeout(resolve, reply))
        return { bytesReceived: 0, version: 0n, outputs: [], globalId: mon.globalId }
      },
      hold: resource => {
        held.add(resource)
        return () => void held.delete(resource)
      }
    }
    return takeLock(host, 'name', { duration, ...options })
  }
  const times = (): readonly number[] => asked.map(({ at }) => at)
  const methods = (): readonly string[] => asked.map(({ method }) => method)

  it('schedules renewals from the time of the request, not of a late reply', async () => {
    replies = [2000]
    await Promise.all([listener(9000), clock.tickAsync(7000)])
    expect(times()).to.deep.equal([0, 3000, 6000])
  })

  it('requests the lock again before returning it, if it may have expired', async () => {
    replies = [10_000]
    const [before] = await Promise.all([listener(9000).then(times), clock.tickAsync(10_000)])
    expect(before).to.deep.equal([0, 10_000])
  })

  it('rejects if another client has taken the lock during a late reply', async () => {
    replies = [10_000, new RadosError(16, ref)]
    const [error] = await Promise.all([rejectionOf(listener(9000)), clock.tickAsync(10_000)])
    expect(error).to.include({ code: 'EBUSY' })
  })

  it('unlocks after a failed request only if the request was sent', async () => {
    replies = [timeout(false), busy, timeout(true)]
    for (let i = 0; i < 3; i++) await rejectionOf(listener(0))
    await clock.tickAsync(0)
    expect(methods()).to.deep.equal(['lock', 'lock', 'lock', 'unlock'])
    expect(held.size).to.equal(0)
  })

  it('aborts its signal when the lock expires while a renewal has no reply', async () => {
    const lock = await listener(9000)
    replies = [60_000]
    await clock.tickAsync(8999)
    expect(lock.signal.aborted).to.equal(false)
    await clock.tickAsync(1)
    expect(lock.signal.reason).to.be.instanceOf(LockLostError)
  })

  it('rejects release() and disposal of a lock that was no longer held', async () => {
    const lock = await listener(0)
    replies = [missing]
    expect(await rejectionOf(lock.release())).to.be.instanceOf(LockLostError)
    expect(await rejectionOf(lock[Symbol.asyncDispose]())).to.be.instanceOf(LockLostError)
  })

  it('sends no unlock for a lock that a renewal found missing', async () => {
    const lock = await listener(9000)
    replies = [missing]
    await clock.tickAsync(3000)
    expect(await rejectionOf(lock.release())).to.equal(lock.signal.reason)
    expect(methods()).to.deep.equal(['lock', 'lock'])
  })

  it('does not unlock a held lock after a failed request with the same cookie', async () => {
    const lock = await listener(0, { cookie: 'c' })
    replies = [timeout(true)]
    await rejectionOf(listener(0, { cookie: 'c' }))
    await clock.tickAsync(0)
    expect(methods()).to.deep.equal(['lock', 'lock'])
    await lock.release()
    expect(methods()).to.deep.equal(['lock', 'lock', 'unlock'])
  })

  it('is lost when a later request with the same cookie is granted, and does not unlock that lock', async () => {
    const first = await listener(0, { cookie: 'c' })
    const second = await listener(0, { cookie: 'c' })
    expect(first.signal.reason).to.be.instanceOf(LockLostError)
    expect(await rejectionOf(first.release())).to.be.instanceOf(LockLostError)
    replies = [100]
    const third = listener(0, { cookie: 'c' })
    const [error] = await Promise.all([rejectionOf(second.release()), third, clock.tickAsync(100)])
    expect(error).to.be.instanceOf(LockLostError)
    expect(methods()).to.deep.equal(['lock', 'lock', 'lock'])
  })

  it('is released after a request in flight with the same cookie is refused', async () => {
    const lock = await listener(0, { cookie: 'c' })
    replies = [new RadosError(17, ref)]
    await Promise.all([rejectionOf(listener(0, { cookie: 'c' })), lock.release()])
    expect(methods()).to.deep.equal(['lock', 'lock', 'unlock'])
  })

  it('is independent of a lock with the same cookie on another object', async () => {
    const lock = await listener(0, { cookie: 'c' })
    await listener(0, { cookie: 'c', key: 'other' })
    await lock.release()
  })

  it('releases a lock of an earlier global_id by breaking it', async () => {
    const lock = await listener(0)
    mon.globalId = 8n
    await lock.release()
    expect(methods()).to.deep.equal(['lock', 'break_lock'])
  })

  it('breaks its lock if the global_id changes while the unlock waits', async () => {
    const lock = await listener(0)
    replies = [missing]
    const released = lock.release()
    mon.globalId = 8n
    await released
    expect(methods()).to.deep.equal(['lock', 'unlock', 'break_lock'])
  })

  it('tries again at close() after a release() that timed out, and reports a lock that remains', async () => {
    const lock = await listener(0)
    replies = [timeout(true), timeout(true), missing]
    expect(await rejectionOf(lock.release())).to.be.instanceOf(RadosTimeoutError)
    expect(await rejectionOf([...held][0]!.release())).to.be.instanceOf(RadosTimeoutError)
    // One of the earlier attempts has released it.
    await lock.release()
    expect(held.size).to.equal(0)
  })
})
