import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { ProcessHold } from '@cephwire/internal'

const timers = (): number => process.getActiveResourcesInfo().filter(name => name === 'Timeout').length

/** Waits one event loop turn, so that Mocha's own timer for an async test exists before timers are counted. */
const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

describe('ProcessHold', () => {
  it('ProcessHold keeps one timer active until the last pending call has settled', async () => {
    await turn()
    const before = timers()
    const hold = new ProcessHold({ enabled: true })
    const [one, two] = [Promise.withResolvers<number>(), Promise.withResolvers<number>()]
    const both = [hold.during(() => one.promise), rejection(hold.during(() => two.promise))]
    expect(timers()).to.equal(before + 1)
    one.resolve(1)
    expect(await both[0]).to.equal(1)
    expect(timers()).to.equal(before + 1)
    two.reject(new Error('no'))
    await both[1]
    expect(timers()).to.equal(before)
  })

  it('a disabled ProcessHold creates no timer', async () => {
    await turn()
    const before = timers()
    const one = Promise.withResolvers<number>()
    const held = new ProcessHold({ enabled: false }).during(() => one.promise)
    expect(timers()).to.equal(before)
    one.resolve(2)
    expect(await held).to.equal(2)
  })
})
