/*
  Waiting out a stalled cluster, as a mount does

  A stall has a known cause, which the cluster or its operator will end. It also delays the ops that are throttled or held
  behind the stalled one, so it suspends the default timeouts of all ops that have a listener.
*/
import { HELD } from './held-ops.js'
import { timeoutCauseOf } from './op.js'
import type { TimeoutReason } from '../errors.js'
import type { Op } from './op.js'

const STALLS: readonly TimeoutReason[] = ['pool-full', 'paused', 'no-primary', 'backoff']
/** Duration in milliseconds below which a stall is not reported, such as the peering after an OSD has restarted. */
const MIN_STALL_MS = 1000

/** Reports stalls, and postpones the deadlines of the ops that wait them out. */
export class Stalls {
  /** Time at which a listener has last chosen to wait. */
  waitedAt = -Infinity
  #startedAt = Infinity

  /** Looks for a stall among the ops in flight. Called before each deadline check. */
  check(inFlight: Iterable<Op>, now: number): void {
    const ops = [...inFlight].filter(({ request }) => request.onStall !== undefined)
    const stalled = ops.find(isStalled)
    this.#startedAt = stalled === undefined ? Infinity : Math.min(this.#startedAt, now)
    if (now - this.#startedAt >= MIN_STALL_MS && stalled!.request.onStall!(timeoutCauseOf(stalled!)))
      this.waitedAt = now
    for (const op of ops) op.deadline = Math.max(op.deadline, this.waitedAt + op.request.timeout)
  }
}

function isStalled(op: Op): boolean {
  if (op.state !== 'blocked' && op.state !== 'backoff') return false
  const cause = timeoutCauseOf(op)
  return cause !== HELD && STALLS.includes(cause.reason)
}
