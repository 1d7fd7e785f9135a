import { onAbort } from '@cephwire/internal'
import { LINGER_RESET } from './op.js'
import { retainTarget } from './target.js'
import type { OsdMap } from '@cephwire/maps'
import type { Op, Request } from './op.js'
import type { OsdSession } from './osd-session.js'
import type { Target, TargetSpec } from './target.js'

/** The OSD session and PG interval in which a linger op was registered. */
interface Registration {
  readonly spec: TargetSpec
  readonly session: OsdSession<Op>
  readonly target: Target
}

/**
 * Linger ops (watch, notify). They are aborted when the PG interval changes or the OSD connection drops, so that their owners
 * register again.
 */
export class LingerOps {
  readonly #registrations = new Map<AbortController, Registration>()

  /** Ties a linger op to the PG interval and OSD session in which it is first sent. Ignores ordinary ops. */
  register(request: Request, target: Target, session: OsdSession<Op>): void {
    const { linger } = request
    if (linger === undefined || this.#registrations.has(linger)) return
    // Targeted as a keepalive, since OSDs keep their watches while writes are paused or the pool is full.
    this.#registrations.set(linger, { spec: { ...request, isKeepalive: true }, session, target })
    onAbort(linger.signal, () => this.#registrations.delete(linger))
  }

  /** Returns whether a linger op is registered through an OSD session. */
  uses(session: OsdSession<Op>): boolean {
    return [...this.#registrations.values()].some(registration => registration.session === session)
  }

  /** Aborts the linger ops of an OSD session whose connection was lost. */
  handleReset(session: OsdSession<Op>): void {
    this.#abortIf(registration => registration.session === session)
  }

  /** Aborts the linger ops whose PG interval or session has ended, or all linger ops if osdmap epochs were skipped. */
  scan(map: OsdMap, skipped: boolean): void {
    this.#abortIf(
      ({ spec, session, target }) =>
        skipped || session.isClosed || retainTarget(map, spec, target, 'interval') === undefined
    )
  }

  #abortIf(isStale: (registration: Registration) => boolean): void {
    for (const [linger, registration] of [...this.#registrations]) if (isStale(registration)) linger.abort(LINGER_RESET)
  }
}
