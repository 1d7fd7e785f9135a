import { decodeFront, encodeMessage, MMonGetOSDMap, MOSDMap } from '@cephwire/messages'
import type { Message, OutgoingMessage } from '@cephwire/messenger'

const NO_EPOCHS = { version: 0n, fullFirst: 0, fullLast: 0, incFirst: 0, incLast: 0 }

/**
 * Finds out whether the session's monitor has been in a quorum since the session began.
 *
 * A monitor outside the quorum assigns no global_id, so the first session needs no proof. But it accepts a returning client, and
 * gives it its old health and configuration. A request for no osdmaps needs no caps, and is answered only with a lease from the
 * quorum. It is the first request of a session, so a healthy monitor answers it before any other, and nothing waits for it.
 */
export class QuorumProof {
  #isProven = true

  get isProven(): boolean {
    return this.#isProven
  }

  /** Forgets the proof of the last session, and returns the request for a new one. */
  renew(): OutgoingMessage {
    this.#isProven = false
    return encodeMessage(MMonGetOSDMap, NO_EPOCHS)
  }

  /** Returns whether an MOSDMap is the awaited proof. An update of a subscription always has a map. */
  handle(message: Message): boolean {
    if (this.#isProven) return false
    const { maps, incrementalMaps } = decodeFront(MOSDMap, message)
    this.#isProven = maps.size + incrementalMaps.size === 0
    return this.#isProven
  }
}
