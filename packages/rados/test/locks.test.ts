import { install } from '@sinonjs/fake-timers'
import { expect } from 'chai'
import { RadosError } from '../src/errors.js'
import { newLock } from '../src/locks.js'
import type { Clock } from '@sinonjs/fake-timers'

const EBUSY = 16

describe('A lock of 9 seconds whose answer comes late', () => {
  let clock: Clock
  /** When the OSD was asked. */
  let asked: number[]

  beforeEach(() => {
    clock = install({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] })
    asked = []
  })
  afterEach(() => clock.uninstall())

  /** @param later what the OSD says to each request after the first */
  function take(millis: number, later?: Error): Promise<void> {
    const call = async (): Promise<Uint8Array> => {
      if (asked.push(clock.now) === 1) await new Promise(resolve => setTimeout(resolve, millis))
      else if (later !== undefined) throw later
      return new Uint8Array(0)
    }
    return newLock(call, 'name', {}, () => undefined).take({ duration: 9000 })
  }

  it('is renewed by the time when it was asked for', async () => {
    await Promise.all([take(2000), clock.tickAsync(7000)])
    expect(asked).to.deep.equal([0, 3000, 6000])
  })

  it('is asked for again before the caller gets it, if it may have ended', async () => {
    const [before] = await Promise.all([take(10_000).then(() => [...asked]), clock.tickAsync(10_000)])
    expect(before).to.deep.equal([0, 10_000])
  })

  it('is refused if somebody else has taken it meanwhile', async () => {
    const busy = new RadosError(EBUSY, { pool: 'p', oid: 'o' })
    const [error] = await Promise.all([take(10_000, busy).catch((error: unknown) => error), clock.tickAsync(10_000)])
    expect(error).to.equal(busy)
  })
})
