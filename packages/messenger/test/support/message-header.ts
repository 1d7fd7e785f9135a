import { createParser } from '@cephwire/codec/decode-only'

const parser = createParser({
  seq: 'u64',
  tid: 'u64',
  type: 'u16',
  priority: 'u16',
  version: 'u16',
  dataPrePaddingLen: 'u32',
  dataOff: 'u16',
  ackSeq: 'u64',
  flags: 'u8',
  compatVersion: 'u16',
  reserved: 'u16'
})

/** Decodes a ceph_msg_header2 with an independent codec library. */
export const messageHeader = (bytes: Uint8Array): Readonly<Record<string, unknown>> => parser.decodeAt(bytes)
