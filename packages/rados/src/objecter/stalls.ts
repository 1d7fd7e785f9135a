/*
  Waiting out a stalled cluster, as a mount does

  A stall has a known cause, which the cluster or its operator will end. It also delays the ops that are throttled or held
  behind the stalled one, so it suspends the default timeouts of all ops that have a listener.

  A bulk transfer over a slow link counts as a stall too, because it has more data in flight than the link carries within a timeout.
*/
import { HELD } from './held-ops.js'
import { BULK_BYTES, bulkCauseOf, timeoutCauseOf } from './op.js'
import type { TimeoutCause, TimeoutReason } from '../errors.js'
import type { Op } from './op.js'

const STALLS: readonly TimeoutReason[] = ['pool-full', 'paused', 'no-primary', 'backoff']
/** Duration in milliseconds below which a stall is not reported, such as the peering after an OSD has restarted. */
const MIN_STALL_MS = 1000
/** Age in milliseconds from which an op of a bulk transfer is stalled. It is below the default timeout. */
const SLOW_OP_MS = 20_000

/** Reports stalls, and postpones the deadlines of the ops that wait them out. */
export class Stalls {
  /** Time at which a listener has last chosen to wait. */
  waitedAt = -Infinity
  #startedAt = Infinity

  /** Looks for a stall among the ops in flight. Called before each deadline check. */
  check(inFlight: Iterable<Op>, now: number): void {
    const all = [...inFlight]
    const ops = all.filter(({ request }) => request.onStall !== undefined)
    const stalled = ops.find(isStalled)
    this.#startedAt = stalled === undefined ? Infinity : Math.min(this.#startedAt, now)
    const slow = ops.find(op => now - op.submittedAt >= SLOW_OP_MS && bulkCauseOf(op) !== undefined)
    if (now - this.#startedAt >= MIN_STALL_MS) this.#report(stalled!, timeoutCauseOf(stalled!), now)
    else if (slow !== undefined && lateBytes(all, now) >= BULK_BYTES) this.#report(slow, bulkCauseOf(slow)!, now)
    for (const op of ops) op.deadline = Math.max(op.deadline, this.waitedAt + op.request.timeout)
  }

  #report({ request }: Op, cause: TimeoutCause, now: number): void {
    if (request.onStall!(cause)) this.waitedAt = now
  }
}

/** Returns the bytes in flight whose ops are well overdue. The ops that healthy OSDs keep completing do not explain a late reply. */
const lateBytes = (ops: readonly Op[], now: number): number =>
  ops.reduce(
    (sum, op) => (op.state !== 'throttled' && now - op.submittedAt >= SLOW_OP_MS / 2 ? sum + op.budget : sum),
    0
  )

function isStalled(op: Op): boolean {
  if (op.state !== 'blocked' && op.state !== 'backoff') return false
  const cause = timeoutCauseOf(op)
  return cause !== HELD && STALLS.includes(cause.reason)
}
