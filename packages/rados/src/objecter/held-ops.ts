import { nextTurn } from '@cephwire/internal'
import type { TimeoutCause } from '../errors.js'
import type { Op } from './op.js'

/** Timeout cause of an op that its `beforeSend` holds. */
export const HELD: TimeoutCause = { reason: 'paused', pg: '', osds: [], hint: 'beforeSend is holding the op' }

/** Ops that wait for the promise that their `beforeSend` has returned. */
export class HeldOps {
  readonly #byHold = new Map<Promise<unknown>, Set<Op>>()
  readonly #resume: (ops: Iterable<Op>) => void
  readonly #fail: (op: Op, error: unknown) => void

  constructor(resume: (ops: Iterable<Op>) => void, fail: (op: Op, error: unknown) => void) {
    this.#resume = resume
    this.#fail = fail
  }

  /** Holds an op. All ops that wait for the same promise are resumed together, or fail together. */
  add(op: Op, hold: Promise<unknown>): void {
    const ops = this.#byHold.get(hold) ?? this.#waitFor(hold)
    ops.add(op)
    op.cleanups.push(() => ops.delete(op))
  }

  #waitFor(hold: Promise<unknown>): Set<Op> {
    const ops = new Set<Op>()
    this.#byHold.set(hold, ops)
    // A guard may return a resolved promise each time. Resuming its op in a microtask would starve all timers and sockets.
    hold
      .then(() => nextTurn())
      .then(
        () => {
          this.#byHold.delete(hold)
          this.#resume(ops)
        },
        (error: unknown) => {
          this.#byHold.delete(hold)
          // Newest first, since failing an op dispatches those behind it.
          for (const each of [...ops].reverse()) this.#fail(each, error)
        }
      )
    return ops
  }
}
