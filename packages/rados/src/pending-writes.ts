/*
  Reads after writes                         src/osd/PrimaryLogPG.cc, do_op()

  An OSD holds a write back while it scrubs or repairs the object, and answers reads meanwhile. A copy knows nothing of the write
  at all. So a read that follows one goes to the OSD that leads, and asks to wait as a write does.
*/
import { OsdFlag } from '@cephwire/messages/osd-ops'
import type { Request } from './op.js'

/** Without FullTry, an OSD that is full drops such a read without a word, as it drops writes. */
export const ORDERED: number = OsdFlag.RwOrdered | OsdFlag.FullTry

/** Counts the writes that have no answer yet. The name of the object is enough: order does no harm to others of that name. */
export class PendingWrites {
  readonly #counts = new Map<string, number>()

  /** @returns to be called when it is over */
  add(oid: string): () => void {
    this.#counts.set(oid, (this.#counts.get(oid) ?? 0) + 1)
    return () => {
      const left = this.#counts.get(oid)! - 1
      if (left === 0) this.#counts.delete(oid)
      else this.#counts.set(oid, left)
    }
  }

  count(oid: string): number {
    return this.#counts.get(oid) ?? 0
  }

  /** The request, changed so that it overtakes none of them. */
  after(request: Request): Request {
    if (request.writes || request.upkeep === true || !this.#counts.has(request.oid)) return request
    // Writes do not change snapshots.
    const order = request.snapid === undefined ? ORDERED : 0
    return { ...request, copy: undefined, flags: (request.flags ?? 0) | order }
  }
}
