import { onAbort } from '@cephwire/internal'
import { publishState } from '../diagnostics.js'
import { Queue } from '../queue.js'
import type { Transitions } from '@cephwire/internal'
import type { MonClientStatus } from '../diagnostics.js'

/** Where a client stands: looking for a monitor, served by one, or ended. */
export type MonClientState = 'hunting' | 'have_session' | 'closed'

export const monClientTransitions: Transitions<MonClientState> = {
  hunting: ['have_session', 'closed'],
  have_session: ['hunting', 'closed'],
  closed: []
}

/** Changes that wait for one reader; a slow one loses the oldest. */
const MAX_WAITING = 256

/** Tells every reader of each change of state, in order. */
export class StatusStream {
  readonly #client: object
  readonly #readers = new Set<Queue<MonClientStatus>>()
  #last: MonClientStatus = { state: 'hunting' }

  /** @param client whose state it is, for diagnostics */
  constructor(client: object) {
    this.#client = client
  }

  publish(status: MonClientStatus): void {
    this.#last = status
    publishState(this.#client, status)
    for (const reader of this.#readers) tell(reader, status)
  }

  /** Yields the current state, then each change, and ends after `closed`. @throws the signal's reason */
  async *read(signal?: AbortSignal): AsyncGenerator<MonClientStatus, void, undefined> {
    signal?.throwIfAborted()
    const reader = new Queue<MonClientStatus>(MAX_WAITING)
    const letGo = onAbort(signal, () => reader.abort(signal!.reason))
    this.#readers.add(reader)
    tell(reader, this.#last)
    try {
      yield* reader
    } finally {
      letGo()
      this.#readers.delete(reader)
    }
  }
}

function tell(reader: Queue<MonClientStatus>, status: MonClientStatus): void {
  reader.put(status)
  if (status.state === 'closed') reader.end()
}
