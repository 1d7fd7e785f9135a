import { endOf } from '../core/extents.js'
import type { Extent } from '@cephwire/rados'

/**
 * Runs the overlapping modifications of an NBD export in the order of their arrival, across all connections.
 *
 * The protocol leaves that order to the client, but a client that reconnects cannot know what its previous connection
 * has left in flight. A long trim would otherwise erase data that the client has written and flushed since.
 */
export class WriteOrder {
  readonly #pending = new Map<Promise<void>, Extent>()

  /** Runs `modify` once all earlier modifications that overlap `range` have settled. */
  async run(range: Extent, modify: () => Promise<void>): Promise<void> {
    const earlier: Promise<void>[] = []
    for (const [done, other] of this.#pending) {
      if (other.offset < endOf(range) && range.offset < endOf(other)) earlier.push(done)
    }
    const done = earlier.length === 0 ? modify() : Promise.allSettled(earlier).then(modify)
    this.#pending.set(done, range)
    try {
      await done
    } finally {
      this.#pending.delete(done)
    }
  }
}
