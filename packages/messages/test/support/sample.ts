import type { MessageCodec } from '@cephwire/messages'

/** A test vector: a message value and its front section, written by hand from Ceph's layout. */
export interface Sample {
  readonly codec: MessageCodec<unknown>
  readonly value: unknown
  /** Front section in hex; `#` starts a comment. */
  readonly front: string
}

/** Creates a sample. Type-checks the value against the codec, then erases the type. */
export function sample<T>(codec: MessageCodec<T>, value: T, front: string): Sample {
  return { codec: codec as unknown as MessageCodec<unknown>, value, front }
}

export const FSID = '00112233-4455-6677-8899-aabbccddeeff'

/** Wire encoding of FSID, in hex. */
export const FSID_HEX = '00112233445566778899aabbccddeeff  # fsid'

/** Wire encoding of the PaxosServiceMessage prefix with `version` 5, in hex. */
export const PAXOS_HEX = '0500000000000000 ffff 0000000000000000  # version, session_mon, session_mon_tid'
