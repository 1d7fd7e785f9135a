import { raceSignal, systemClock, withDeadline } from '@cephwire/internal'
import { RadosTimeoutError } from '@cephwire/rados'
import type { ObjectRef, OpOptions, TimeoutCause } from '@cephwire/rados'

const STILL_IN_FLIGHT: TimeoutCause = {
  reason: 'slow',
  pg: '',
  osds: [],
  hint: 'an OSD has not replied, or another client has not released the exclusive lock'
}

/**
 * Waits for work that cannot be cancelled, such as a write that has already been sent. A timeout or an abort cancels
 * only the wait.
 *
 * @param options if `timeout` is omitted, waits indefinitely
 * @throws RadosTimeoutError; the signal's reason; any error from `work`
 */
export function waitFor<T>(
  work: Promise<T>,
  { signal, timeout = 0 }: OpOptions,
  subject: ObjectRef & { readonly writes?: boolean }
): Promise<T> {
  if (signal === undefined && timeout === 0) return work
  const { pool, oid, writes = false } = subject
  const onTimeout = (): Error => new RadosTimeoutError({ pool, oid }, timeout, STILL_IN_FLIGHT, writes)
  work.catch(() => undefined)
  const deadline = { clock: systemClock, timeout: timeout || undefined, onTimeout, signals: [signal] }
  return withDeadline(deadline, signal => raceSignal(work, signal))
}

/** Adds a promise to a set for as long as it is pending, and returns it. */
export function track<T>(pending: Set<Promise<unknown>>, work: Promise<T>): Promise<T> {
  const remove = (): boolean => pending.delete(work)
  pending.add(work)
  work.then(remove, remove)
  return work
}
