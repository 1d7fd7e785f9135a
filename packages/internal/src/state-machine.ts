import { CephError } from '@cephwire/codec'

/**
 * `ERR_CEPH_ILLEGAL_TRANSITION`: a state machine attempted a transition that is not in its table. Indicates a bug in
 * Cephwire.
 */
export class IllegalTransitionError extends CephError {
  override readonly code = 'ERR_CEPH_ILLEGAL_TRANSITION'
}

/** Transition table: the allowed successors of each state. */
export type Transitions<S extends string> = Readonly<Record<S, readonly S[]>>

/** A finite state machine that enforces its transition table. */
export interface StateMachine<S extends string> {
  readonly state: S
  /**
   * Transitions to the state `to`.
   * @throws IllegalTransitionError if the table does not allow the transition
   */
  move(to: S): void
}

export function createStateMachine<S extends string>(table: Transitions<S>, initial: S): StateMachine<S> {
  return new TableMachine(table, initial)
}

/**
 * Implementation of StateMachine. It is a class because object literals with getters are slow to create
 * (docs/performance.md).
 */
class TableMachine<S extends string> implements StateMachine<S> {
  readonly #table: Transitions<S>
  #state: S

  constructor(table: Transitions<S>, initial: S) {
    this.#table = table
    this.#state = initial
  }

  get state(): S {
    return this.#state
  }

  move(to: S): void {
    if (!this.#table[this.#state].includes(to)) {
      throw new IllegalTransitionError(`Illegal transition from ${this.#state} to ${to}`)
    }
    this.#state = to
  }
}
