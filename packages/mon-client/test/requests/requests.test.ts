import { TruncatedError } from '@cephwire/codec'
import { createFakeClock } from '@cephwire/messenger/testing'
import { expect } from 'chai'
import { MonClientClosedError, MonClientFullError, MonOutcomeUnknownError, MonTimeoutError } from '../../src/errors.js'
import { Requests } from '../../src/requests/requests.js'
import { rejection } from '../support/canary.js'
import { received } from '../support/monmaps.js'
import type { Message } from '@cephwire/messenger'
import type { FakeClock } from '@cephwire/messenger/testing'
import type { Request } from '../../src/requests/request.js'
import type { TimeoutCause } from '../../src/requests/silence.js'

const REPLY = 51
const reply = (tid: bigint, front: number[] = [], type = REPLY): Message =>
  received({ type, tid, front: Uint8Array.from(front) })

describe('Requests', () => {
  let clock: FakeClock
  let session: boolean
  let sent: bigint[]
  let inquiries: number
  let room: () => Promise<void> | undefined
  let requests: Requests

  beforeEach(() => {
    clock = createFakeClock()
    session = true
    sent = []
    inquiries = 0
    const send = ({ tid }: { readonly tid?: bigint }): boolean => {
      if (session) sent.push(tid!)
      return session
    }
    const explain = (): TimeoutCause | undefined =>
      session ? undefined : { reason: 'no-session', hint: 'no monitor gives a session' }
    const inquire = (): void => {
      inquiries++
    }
    room = () => undefined
    requests = new Requests({ send, untilRoom: () => room() }, { explain, inquire }, { clock, limit: 4 })
  })

  afterEach(() => {
    requests.rejectAll(new MonClientClosedError())
    expect(clock.sleepers).to.equal(0)
  })

  const run = (init: Partial<Request<string>> = {}): Promise<string> =>
    requests.run({
      what: 'command x',
      encode: tid => ({ type: 50, front: new Uint8Array(0), tid }),
      replyType: REPLY,
      decode: ({ front }) => [...front].join(),
      ...init
    })
  const settled = (promise: Promise<string>): Promise<Error> => {
    const error = rejection(promise)
    error.catch(() => undefined)
    return error
  }

  it('numbers requests from 1 and never uses a number twice', async () => {
    const [one, two] = [run(), run()]
    requests.answer(2n, reply(2n, [2]))
    requests.answer(1n, reply(1n, [1]))
    expect(await Promise.all([one, two])).to.deep.equal(['1', '2'])
    requests.sessionLost(new Error('lost'))
    requests.sessionOpened()
    const three = run()
    requests.answer(3n, reply(3n))
    await three
    expect(sent).to.deep.equal([1n, 2n, 3n])
  })

  it('sends nothing without a session, and all in their order with the next', async () => {
    session = false
    const waiting = [run(), run(), run()]
    expect(sent).to.deep.equal([])
    session = true
    requests.sessionOpened()
    expect(sent).to.deep.equal([1n, 2n, 3n])
    for (const tid of sent) requests.answer(tid, reply(tid))
    await Promise.all(waiting)
  })

  it('asks once more after five seconds, however many sessions there were before, and tells that messages are lost', async () => {
    let forgot = 0
    const owner = { explain: () => undefined, inquire: () => undefined }
    const send = ({ tid }: { readonly tid?: bigint }): boolean => sent.push(tid!) > 0
    requests = new Requests({ send }, owner, { clock, limit: 4, forgot: () => forgot++ })
    const [question, change] = [run({ readOnly: true }), run()]
    for (let i = 0; i < 4; i++) {
      requests.sessionLost(new Error('lost'))
      requests.sessionOpened()
    }
    requests.answer(2n, reply(2n))
    await change
    expect(forgot).to.equal(0)
    sent = []
    await clock.advance(6000)
    expect(sent).to.deep.equal([1n])
    requests.answer(1n, reply(1n, [1]))
    expect([await question, forgot]).to.deep.equal(['1', 1])
  })

  it('reads what has come before it gives up, when the process was busy at the deadline', async () => {
    let busy = 0
    const owner = { explain: () => undefined, inquire: () => undefined }
    const own = { ...clock, now: () => clock.now() + busy }
    requests = new Requests({ send: () => true }, owner, { clock: own, limit: 4 })
    const [answered, late] = [run({ timeout: 300 }), settled(run({ timeout: 300 }))]
    busy = 500
    const passed = clock.advance(300)
    await new Promise(resolve => setImmediate(resolve))
    requests.answer(1n, reply(1n, [1]))
    await passed
    expect(await answered).to.equal('1')
    await clock.advance(10)
    expect(await late).to.be.instanceOf(MonTimeoutError)
  })

  it('sends again in the order of tids what was not answered', async () => {
    const [, two] = [settled(run()), run(), settled(run())]
    requests.answer(2n, reply(2n))
    await two
    requests.sessionLost(new Error('lost'))
    requests.sessionOpened()
    expect(sent).to.deep.equal([1n, 2n, 3n, 1n, 3n])
  })

  it('does not know what became of a request that must not be sent twice', async () => {
    const cause = new Error('lost')
    const once = rejection(run({ resend: false }))
    requests.sessionLost(cause)
    const error = await once
    expect(error).to.be.instanceOf(MonOutcomeUnknownError)
    expect(error).to.include({ mayHaveExecuted: true, cause })
    requests.sessionOpened()
    expect(sent).to.deep.equal([1n])
  })

  it('sends with the next session what must not be sent twice and was not sent', async () => {
    session = false
    const once = run({ resend: false })
    requests.sessionLost(new Error('lost'))
    session = true
    requests.sessionOpened()
    requests.answer(1n, reply(1n, [9]))
    expect(await once).to.equal('9')
  })

  it('gives up after its time, saying whether it may have been executed', async () => {
    const [sentOne, readOnly] = [rejection(run({ timeout: 100 })), rejection(run({ timeout: 100, readOnly: true }))]
    session = false
    const unsent = rejection(run({ timeout: 100 }))
    const forever = settled(run({ timeout: 0 }))
    await clock.advance(99)
    expect(requests.size).to.equal(4)
    await clock.advance(1)
    expect(requests.size).to.equal(1)
    const hint = 'no monitor gives a session'
    expect(await sentOne).to.be.instanceOf(MonTimeoutError)
    expect(await sentOne).to.include({ mayHaveExecuted: true, retryable: false, timeout: 100, hint })
    expect(await readOnly).to.include({ mayHaveExecuted: false, retryable: true })
    expect(await unsent).to.include({ mayHaveExecuted: false, retryable: true })
    requests.rejectAll(new MonClientClosedError())
    expect(await forever).to.be.instanceOf(MonClientClosedError)
  })

  it('gives up with its signal before, during and after, and leaves no listener', async () => {
    const reason = new Error('enough')
    expect(await rejection(run({ signal: AbortSignal.abort(reason) }))).to.equal(reason)
    expect(sent).to.deep.equal([])
    const controller = new AbortController()
    let listeners = 0
    const { signal } = controller
    const [add, remove] = [signal.addEventListener.bind(signal), signal.removeEventListener.bind(signal)]
    signal.addEventListener = (...args: Parameters<typeof add>) => (listeners++, add(...args))
    signal.removeEventListener = (...args: Parameters<typeof remove>) => (listeners--, remove(...args))
    const [answered, aborted] = [run({ signal }), rejection(run({ signal }))]
    requests.answer(1n, reply(1n))
    await answered
    controller.abort(reason)
    expect(await aborted).to.equal(reason)
    expect(listeners).to.equal(0)
    expect(requests.answer(2n, reply(2n))).to.equal(false)
  })

  it('settles once when the answer, the time and the signal come together', async () => {
    const controller = new AbortController()
    const both = run({ timeout: 10, signal: controller.signal })
    requests.answer(1n, reply(1n, [1]))
    controller.abort(new Error('too late'))
    await clock.advance(10)
    expect(await both).to.equal('1')
  })

  it('gives an answer with the tid 0 to nobody', async () => {
    const one = run()
    expect(requests.answer(0n, reply(0n, [1]))).to.equal(false)
    requests.answer(1n, reply(1n, [2]))
    expect(await one).to.equal('2')
  })

  it('inquires a second before a deadline, or at half time, where a silence can be explained', async () => {
    const errors = [
      run({ timeout: 10_000, silence: { caps: 'mon r' } }),
      run({ timeout: 200 }),
      run({ timeout: 0 })
    ].map(settled)
    const short = settled(run({ timeout: 200, silence: {} }))
    await clock.advance(99)
    expect(inquiries).to.equal(0)
    await clock.advance(1)
    expect(inquiries).to.equal(1)
    await clock.advance(8899)
    expect(inquiries).to.equal(1)
    await clock.advance(1)
    expect(inquiries).to.equal(2)
    await clock.advance(1000)
    expect(await errors[0]).to.be.instanceOf(MonTimeoutError)
    expect(await short).to.be.instanceOf(MonTimeoutError)
    requests.rejectAll(new MonClientClosedError())
    await Promise.all(errors)
  })

  it('takes no stray answers: unknown, twice, of another type, of the greatest tid', async () => {
    const one = run()
    for (const tid of [2n, 0xffff_ffff_ffff_ffffn]) expect(requests.answer(tid, reply(tid))).to.equal(false)
    expect(requests.answer(1n, reply(1n, [], 20))).to.equal(false)
    expect(requests.answer(1n, reply(1n, [1]))).to.equal(true)
    expect(requests.answer(1n, reply(1n, [2]))).to.equal(false)
    expect(await one).to.equal('1')
  })

  it('rejects only the request whose answer does not decode', async () => {
    const error = new TruncatedError('need 8 bytes, have 4')
    const [bad, good] = [
      rejection(
        run({
          decode: () => {
            throw error
          }
        })
      ),
      run()
    ]
    requests.answer(1n, reply(1n))
    requests.answer(2n, reply(2n))
    expect(await bad).to.equal(error)
    expect(await good).to.equal('')
  })

  it('rejects only the request that cannot be written', async () => {
    const error = new RangeError('too large')
    const bad = run({
      encode: () => {
        throw error
      }
    })
    expect(await rejection(bad)).to.equal(error)
    expect(requests.size).to.equal(0)
  })

  it('looks at no other request when the time of one is over', async () => {
    const many = new Requests(
      { send: () => true },
      { explain: () => undefined, inquire: () => undefined },
      { clock, limit: 2000 }
    )
    const request = {
      what: 'x',
      encode: () => ({ type: 50, front: new Uint8Array(0) }),
      replyType: REPLY,
      decode: () => ''
    }
    const late = Array.from({ length: 2000 }, (_, i) => settled(many.run({ ...request, timeout: i + 1, silence: {} })))
    // Whoever goes through them all takes them out of a map.
    const each = Map.prototype[Symbol.iterator]
    let steps = 0
    Map.prototype[Symbol.iterator] = function* (this: Map<unknown, unknown>) {
      for (const entry of this.entries()) {
        steps++
        yield entry
      }
    } as typeof each
    try {
      await clock.advance(2000)
      await Promise.all(late)
    } finally {
      Map.prototype[Symbol.iterator] = each
    }
    expect(many.size).to.equal(0)
    expect(steps).to.be.lessThan(2000)
    many.rejectAll(new MonClientClosedError())
  })

  it('asks once more what has had no answer for long, and executes nothing twice', async () => {
    const [question, command] = [run({ readOnly: true }), run()]
    await clock.advance(4999)
    expect(sent).to.deep.equal([1n, 2n])
    await clock.advance(60_000)
    expect(sent).to.deep.equal([1n, 2n, 1n, 1n, 1n])
    for (const tid of [1n, 2n]) requests.answer(tid, reply(tid))
    await Promise.all([question, command])
    expect(requests.answer(1n, reply(1n))).to.equal(false)
  })

  it('needs one timer for all', async () => {
    const first = settled(run({ timeout: 1000 }))
    expect(clock.sleepers).to.equal(1)
    const answer = run({ timeout: 1000 })
    expect(clock.sleepers).to.equal(1)
    requests.answer(2n, reply(2n, [5]))
    expect(await answer).to.equal('5')
    expect(clock.sleepers).to.equal(1)
    requests.rejectAll(new MonClientClosedError())
    await first
  })

  it('takes no more than its limit', async () => {
    const waiting = Array.from({ length: 4 }, () => settled(run()))
    const full = await rejection(run())
    expect(full).to.be.instanceOf(MonClientFullError)
    expect(full).to.include({ limit: 4, retryable: true })
    requests.answer(1n, reply(1n))
    const next = run()
    requests.answer(5n, reply(5n))
    await next
    requests.rejectAll(new MonClientClosedError())
    await Promise.allSettled(waiting)
  })

  it('keeps 256 MiB of input at most, but for a single request', async () => {
    const MiB = 1024 * 1024
    const large = run({ inputBytes: 300 * MiB })
    const full = await rejection(run({ inputBytes: 1 }))
    expect(full)
      .to.be.instanceOf(MonClientFullError)
      .and.to.include({ limit: 256 * MiB })
    const none = run()
    requests.answer(1n, reply(1n))
    const [most, last] = [run({ inputBytes: 255 * MiB }), run({ inputBytes: MiB })]
    await rejection(run({ inputBytes: 1 }))
    for (const tid of [2n, 3n, 4n]) requests.answer(tid, reply(tid))
    await Promise.all([large, none, most, last])
  })

  it('sends with a new session only as much at once as the connection takes', async () => {
    session = false
    const waiting = [run(), run(), run()]
    session = true
    let written!: () => void
    room = () => (sent.length === 2 ? new Promise(resolve => (written = resolve)) : undefined)
    requests.sessionOpened()
    // Its turn comes after those that have waited longer.
    waiting.push(run())
    expect(sent).to.deep.equal([1n, 2n])
    room = () => undefined
    written()
    await clock.advance(0)
    expect(sent).to.deep.equal([1n, 2n, 3n, 4n])
    for (const tid of sent) requests.answer(tid, reply(tid))
    await Promise.all(waiting)
  })
})
