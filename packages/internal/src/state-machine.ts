import { CephError } from '@cephwire/codec'

/** `ERR_CEPH_ILLEGAL_TRANSITION`: a state machine was asked for a transition that its table lacks. Indicates a bug in Cephwire. */
export class IllegalTransitionError extends CephError {
  override readonly code = 'ERR_CEPH_ILLEGAL_TRANSITION'
}

/** Which states may follow which. */
export type Transitions<S extends string> = Readonly<Record<S, readonly S[]>>

/** A lifecycle: a state that changes only as its table allows. */
export interface StateMachine<S extends string> {
  readonly state: S
  /** @throws IllegalTransitionError when the table does not have this move */
  move(to: S): void
}

export function createStateMachine<S extends string>(table: Transitions<S>, initial: S): StateMachine<S> {
  return new TableMachine(table, initial)
}

/** A class, as all objects with getters that are made often: see docs/performance.md. */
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
