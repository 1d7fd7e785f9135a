import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { DaemonMaps, SharedFetch } from '../../src/daemons/maps.js'
import { settle } from '../support/fake-client.js'
import { deferred } from '../support/targets.js'

describe('DaemonMaps', () => {
  const { signal } = new AbortController()
  let opened: ReturnType<typeof deferred<unknown>>[]
  let newest: number
  let maps: DaemonMaps

  beforeEach(() => {
    opened = []
    newest = 7
    const open = () => {
      const next = deferred<unknown>()
      opened.push(next)
      return { next: () => next.promise, end: () => undefined }
    }
    maps = new DaemonMaps({
      newestOsdMapEpoch: () => Promise.resolve(newest),
      subscriptions: { open }
    } as never)
  })

  const deliver = (fetch: number, epoch: number): void =>
    opened[fetch]!.resolve({ value: { map: { epoch } }, done: false })

  it('DaemonMaps fetches the osdmap once for concurrent callers and caches it while its epoch is current', async () => {
    const both = [maps.osdMap(signal), maps.osdMap(signal)]
    await settle()
    expect(opened).to.have.lengthOf(1)
    deliver(0, 7)
    const [first, second] = await Promise.all(both)
    expect(second).to.equal(first)
    expect(await maps.osdMap(signal)).to.equal(first)
    expect(opened).to.have.lengthOf(1)
  })

  it('DaemonMaps fetches the osdmap again when the shared fetch returns a stale epoch', async () => {
    const before = maps.osdMap(signal)
    await settle()
    newest = 8
    const after = maps.osdMap(signal)
    await settle()
    deliver(0, 7)
    expect((await before).epoch).to.equal(7)
    await settle()
    deliver(1, 8)
    expect((await after).epoch).to.equal(8)
    expect(opened).to.have.lengthOf(2)
  })

  it("DaemonMaps fetches the osdmap again when the cluster's epoch goes backwards after a reset", async () => {
    const before = maps.osdMap(signal)
    await settle()
    deliver(0, 7)
    await before
    newest = 3
    const after = maps.osdMap(signal)
    await settle()
    deliver(1, 3)
    expect((await after).epoch).to.equal(3)
  })
})

describe('SharedFetch', () => {
  const { signal: never } = new AbortController()
  let fetches: (ReturnType<typeof deferred<string>> & { readonly signal: AbortSignal })[]
  let shared: SharedFetch<string>

  beforeEach(() => {
    fetches = []
    shared = new SharedFetch(signal => {
      const fetch = { ...deferred<string>(), signal }
      fetches.push(fetch)
      return fetch.promise
    })
  })

  it('SharedFetch shares one fetch among concurrent callers and starts a new fetch for a later caller', async () => {
    const both = [shared.get(never), shared.get(never)]
    expect(shared.inFlight).to.equal(true)
    fetches[0]!.resolve('first')
    expect(await Promise.all(both)).to.deep.equal(['first', 'first'])
    expect(shared.inFlight).to.equal(false)
    const next = shared.get(never)
    fetches[1]!.resolve('second')
    expect(await next).to.equal('second')
    expect(fetches).to.have.lengthOf(2)
  })

  it('SharedFetch rejects all concurrent callers with the error of the shared fetch', async () => {
    const wrong = new Error('wrong')
    const both = [shared.get(never), shared.get(never)].map(result => rejection(result))
    fetches[0]!.reject(wrong)
    expect(await Promise.all(both)).to.deep.equal([wrong, wrong])
  })

  it('SharedFetch aborts the shared fetch only when its last caller has aborted', async () => {
    const [first, last] = [new AbortController(), new AbortController()]
    const errors = [first, last].map(({ signal }) => rejection(shared.get(signal)))
    const reasons = [new Error('first'), new Error('last')]
    first.abort(reasons[0])
    expect(await errors[0]).to.equal(reasons[0])
    expect([shared.inFlight, fetches[0]!.signal.aborted]).to.deep.equal([true, false])
    last.abort(reasons[1])
    expect(await errors[1]).to.equal(reasons[1])
    expect(shared.inFlight).to.equal(false)
    expect(fetches[0]!.signal.reason).to.equal(reasons[1])
    expect(await rejection(shared.get(last.signal))).to.equal(reasons[1])
    fetches[0]!.reject(reasons[1])
    expect(fetches).to.have.lengthOf(1)
  })
})
