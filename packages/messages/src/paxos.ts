import { padded, u64 } from '@cephwire/codec/struct'

/** Common prefix of the messages to and from a monitor's Paxos services. */
export interface PaxosServiceMessage {
  /**
   * In a request, the service version that must be committed before the monitor replies (0 for any). In a reply, the
   * current version.
   */
  readonly version: bigint
}

/**
 * Wire prefix of PaxosServiceMessage: `version`, `deprecated_session_mon` (always -1) and `deprecated_session_mon_tid`
 * (always 0).
 */
export const paxosVersion = padded([], u64, [0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 0])
