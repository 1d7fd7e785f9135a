import { onAbort } from '@cephwire/internal'
import { MOVED } from './op.js'
import { targetIn } from './target.js'
import type { OSDMap } from '@cephwire/maps'
import type { Op, Request } from './op.js'
import type { OsdSession } from './osd-session.js'
import type { Subject } from './target.js'

/** What one connection to one OSD is for. */
interface Linked {
  readonly subject: Subject
  readonly session: OsdSession<Op>
  readonly interval: string
}

/** What an OSD remembers only as long as it serves the object and the connection holds, such as who watches. */
export class Links {
  readonly #links = new Map<AbortController, Linked>()

  /** From now on the link of a request holds as long as the object stays with this session. */
  keep(request: Request, interval: string, session: OsdSession<Op>): void {
    const { link } = request
    if (link === undefined || this.#links.has(link)) return
    // A pause of the cluster makes no OSD forget anything.
    this.#links.set(link, { subject: { ...request, upkeep: true }, session, interval })
    onAbort(link.signal, () => this.#links.delete(link))
  }

  /** The connection is gone. */
  lost(session: OsdSession<Op>): void {
    this.#break(linked => linked.session === session)
  }

  /** @param skipped whether maps are missing between this one and the last: nobody knows what happened in them */
  aim(map: OSDMap, skipped: boolean): void {
    this.#break(({ subject, interval }) => skipped || intervalIn(map, subject) !== interval)
  }

  #break(isOver: (linked: Linked) => boolean): void {
    for (const [link, linked] of [...this.#links]) if (isOver(linked)) link.abort(MOVED)
  }
}

/** Differs after each change that makes OSDs forget; undefined where the object is out of reach. */
function intervalIn(map: OSDMap, subject: Subject): string | undefined {
  try {
    const target = targetIn(map, subject)
    return target !== undefined && 'interval' in target ? target.interval : undefined
  } catch {
    // Nobody can tell where it is. What waits for it will say why.
    return undefined
  }
}
