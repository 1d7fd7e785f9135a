import { tracingChannel } from 'node:diagnostics_channel'

/**
 * Runs a request and publishes its events. `context` is called only while the channel has a subscriber.
 *
 * @returns a promise that settles as the request does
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
