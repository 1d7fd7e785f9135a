import { tracingChannel } from 'node:diagnostics_channel'

/**
 * Runs a request and publishes its start and end on a tracing channel. The `context` function is called only if the
 * channel has a subscriber.
 *
 * @returns A promise that settles with the result of the request.
 */
export type Tracer<Context extends object> = <T>(context: () => Context, request: () => Promise<T>) => Promise<T>

/** Creates the tracer of a `diagnostics_channel` tracing channel, such as `ceph:rados:op`. */
export function createTracer<Context extends object>(name: string): Tracer<Context> {
  const channel = tracingChannel<unknown, Context>(name)
  const { start, end, asyncStart, asyncEnd, error } = channel
  // Not every runtime has TracingChannel.hasSubscribers.
  const hasSubscribers = (): boolean =>
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  return (context, request) => (hasSubscribers() ? channel.tracePromise(request, context()) : request())
}
