import { padded, u64 } from '@cephwire/codec/struct'

/** Common prefix of the messages to and from a monitor's Paxos services. */
export interface PaxosServiceMessage {
  /**
   * Paxos version of the monitor service. In a request, the monitor waits until this version is committed before it
   * replies; 0 means no waiting. In a reply, it is the service's current version.
   */
  readonly version: bigint
}

/**
 * Wire prefix of PaxosServiceMessage: `version`, `deprecated_session_mon` (always -1) and `deprecated_session_mon_tid`
 * (always 0).
 */
export const paxosVersion = padded([], u64, [0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 0])
