/*
  Headers of capture files and of the captured packets, decoded with binary-parser.

  pcap      https://www.ietf.org/archive/id/draft-ietf-opsawg-pcap-05.html
  pcapng    https://www.ietf.org/archive/id/draft-ietf-opsawg-pcapng-03.html
  links     https://www.tcpdump.org/linktypes.html
  packets   RFC 791, 8200, 9293
*/
import { createParser } from '@cephwire/codec/decode-only'
import type { Packed, PackedFields } from '@cephwire/codec/decode-only'

/** Decoder for a fixed-size header in a packet capture. */
export interface Header<F extends PackedFields> {
  readonly size: number
  /** Decodes the header at offset `at`. Returns undefined if the capture ends before the header does. */
  read(bytes: Uint8Array, at?: number): Packed<F> | undefined
}

function header<const F extends PackedFields>(fields: F): Header<F> {
  const parser = createParser(fields)
  const size = parser.span
  return { size, read: (bytes, at = 0) => (at + size > bytes.length ? undefined : parser.decodeAt(bytes, at)) }
}

/** Pair of header decoders, one per byte order. Capture files use the byte order of the capturing host. */
export type Ordered<F extends PackedFields> = Readonly<Record<'little' | 'big', Header<F>>>

function ordered<const F extends Readonly<Record<string, 'u16' | 'u32'>>>(fields: F): Ordered<F> {
  const big = Object.fromEntries(Object.entries(fields).map(([name, kind]) => [name, `${kind}be`] as const))
  // Both byte orders have the same field names.
  return { little: header(fields), big: header(big) as unknown as Header<F> }
}

/** Magic number at the start of a pcap or pcapng file. */
export const magic = ordered({ magic: 'u32' })

export const pcapFile = ordered({
  magic: 'u32',
  versionMajor: 'u16',
  versionMinor: 'u16',
  reserved1: 'u32',
  reserved2: 'u32',
  snapLen: 'u32',
  linkType: 'u32'
})
export const pcapPacket = ordered({ seconds: 'u32', fraction: 'u32', capturedLength: 'u32', originalLength: 'u32' })

export const block = ordered({ type: 'u32', totalLength: 'u32' })
export const interfaceDescription = ordered({ linkType: 'u16', reserved: 'u16', snapLen: 'u32' })
export const option = ordered({ code: 'u16', length: 'u16' })
export const enhancedPacket = ordered({
  interfaceId: 'u32',
  timestampHigh: 'u32',
  timestampLow: 'u32',
  capturedLength: 'u32',
  originalLength: 'u32'
})

export const ethernet = header({ destination: 'bytes:6', source: 'bytes:6', etherType: 'u16be' })
export const vlanTag = header({ control: 'u16be', etherType: 'u16be' })
export const linuxCooked = header({
  packetType: 'u16be',
  arphrd: 'u16be',
  addressLength: 'u16be',
  address: 'bytes:8',
  protocol: 'u16be'
})
export const linuxCooked2 = header({
  protocol: 'u16be',
  reserved: 'u16be',
  interfaceIndex: 'u32be',
  arphrd: 'u16be',
  packetType: 'u8',
  addressLength: 'u8',
  address: 'bytes:8'
})

export const ipv4 = header({
  versionAndLength: 'u8',
  service: 'u8',
  totalLength: 'u16be',
  identification: 'u16be',
  fragment: 'u16be',
  timeToLive: 'u8',
  protocol: 'u8',
  checksum: 'u16be',
  source: 'bytes:4',
  destination: 'bytes:4'
})
export const ipv6 = header({
  versionAndFlow: 'u32be',
  payloadLength: 'u16be',
  nextHeader: 'u8',
  hopLimit: 'u8',
  source: 'bytes:16',
  destination: 'bytes:16'
})
export const ipv6Extension = header({ nextHeader: 'u8', length: 'u8', fragment: 'u16be' })
export const tcp = header({
  sourcePort: 'u16be',
  destinationPort: 'u16be',
  sequence: 'u32be',
  acknowledgment: 'u32be',
  offset: 'u8',
  flags: 'u8',
  window: 'u16be',
  checksum: 'u16be',
  urgent: 'u16be'
})
