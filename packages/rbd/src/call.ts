/*
  Common handling of public calls: each is traced, counts as one call in flight for `Rados#close()`, and fails with errors that
  name the image.
*/
import { AsyncResource } from 'node:async_hooks'
import { createTracer } from '@cephwire/internal'
import { withSubject } from './errors.js'
import { formatSpec } from './spec.js'
import type { Rados } from '@cephwire/rados'
import type { ParsedImage } from './spec.js'

/** Context of the events on the tracing channel `ceph:rbd:op`. */
export interface RbdOpTrace {
  /** The client that was passed to `new Rbd()`. */
  readonly client: Rados
  /** Name of the method, such as `read` or `createSnapshot`. */
  readonly operation: string
  /** Name of the pool, or its id if the caller gave that. */
  readonly pool: string
  readonly namespace: string
  /** `pool/[namespace/]image[@snapshot]`; absent for a listing. */
  readonly image?: string
  /** Start of the requested range, for `read` and `createReadStream`. */
  readonly offset?: number
  /** Length of that range, up to the end of the image. */
  readonly length?: number
  /** Set by Node when the call has succeeded. */
  readonly result?: unknown
  /** Set by Node when the call has failed. */
  readonly error?: unknown
}

const trace = createTracer<RbdOpTrace>('ceph:rbd:op')

/** Returns the context of a call on an image that is not open yet. */
export function contextOf(client: Rados, operation: string, image: ParsedImage): RbdOpTrace {
  const { poolLabel: pool, namespace, name, snapshot } = image
  return { client, operation, pool, namespace, image: formatSpec(pool, namespace, name, snapshot) }
}

const subjectOf = ({ pool, namespace, image }: RbdOpTrace): string =>
  image ?? `pool ${pool}${namespace === '' ? '' : `, namespace ${namespace}`}`

/** Runs a call that returns a promise. `work` makes its ops through the client that it is given. */
export function runCall<T>(client: Rados, context: () => RbdOpTrace, work: (rados: Rados) => Promise<T>): Promise<T> {
  return trace(context, async () => {
    try {
      return await client.keepOpen(work)
    } catch (error) {
      throw withSubject(error, subjectOf(context()))
    }
  })
}

/** Runs a call that returns an iterator or a stream. The call and its trace last from the first `next()` to the end. */
export async function* runIteration<T>(
  client: Rados,
  context: () => RbdOpTrace,
  signal: AbortSignal | undefined,
  items: (rados: Rados) => AsyncIterable<T>
): AsyncGenerator<T, void, undefined> {
  const span = startSpan(context)
  try {
    const iterator = client.iterate(items, { signal })
    yield* span?.bind(iterator) ?? iterator
  } catch (error) {
    withSubject(error, subjectOf(context()))
    span?.fail(error)
    throw error
  } finally {
    // A stream ends its iterator without an error, also after an abort.
    if (signal?.aborted === true) span?.fail(signal.reason)
    else span?.end()
  }
}

/** The trace of an iteration. The first of `end()` and `fail()` counts. */
interface Span {
  /** Runs the steps of an iterator in the trace's async context, so that its ops are children of the trace. */
  bind<T>(iterator: AsyncGenerator<T, void, undefined>): AsyncIterable<T>
  end(): void
  fail(error: unknown): void
}

/** Returns undefined if the channel has no subscriber. */
function startSpan(context: () => RbdOpTrace): Span | undefined {
  let isTraced = false
  let span: Span | undefined
  const tracedContext = (): RbdOpTrace => {
    isTraced = true
    return context()
  }
  const untilEnded = (): Promise<void> =>
    new Promise((end, fail) => {
      if (!isTraced) return end()
      const scope = new AsyncResource('ceph:rbd:op')
      const bind: Span['bind'] = iterator => ({
        [Symbol.asyncIterator]: () => ({
          next: () => scope.runInAsyncScope(() => iterator.next()),
          return: () => iterator.return(),
          throw: (error: unknown) => iterator.throw(error)
        })
      })
      span = { bind, end, fail }
    })
  // The iterator reports the error to the caller.
  trace(tracedContext, untilEnded).catch(() => undefined)
  return span
}
