import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { createTracer } from '@cephwire/internal'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'

describe('createTracer()', () => {
  const trace = createTracer<{ oid: string }>('ceph:test', ({ oid }) => oid)

  it("a tracer without subscribers does not create a trace context, and returns the request's own promise", () => {
    const promise = Promise.resolve(1)
    expect(
      trace(
        () => expect.fail('built a context'),
        () => promise
      )
    ).to.equal(promise)
  })

  it('a tracer publishes results and errors even if only one event of its channel has a subscriber', async () => {
    const seen: unknown[] = []
    const listener = (context: unknown): void => void seen.push(context)
    const asyncEnd = 'tracing:ceph:test:asyncEnd'
    const error = new Error('refused')
    subscribe(asyncEnd, listener)
    try {
      expect(
        await trace(
          () => ({ oid: 'a' }),
          () => Promise.resolve(1)
        )
      ).to.equal(1)
      expect(
        await rejection(
          trace(
            () => ({ oid: 'b' }),
            () => Promise.reject(error)
          )
        )
      ).to.equal(error)
    } finally {
      unsubscribe(asyncEnd, listener)
    }
    expect(seen).to.deep.equal([
      { oid: 'a', result: 1 },
      { oid: 'b', error }
    ])
  })
})
