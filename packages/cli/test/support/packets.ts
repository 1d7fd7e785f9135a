// Hand-built packets and captures. They follow the same specifications as src/pcap, but share none of its code.

export type Side = 'client' | 'server'

/** One packet of a connection from 10.0.0.1:50000 to 10.0.0.2:3300, or the same over IPv6. */
export interface PacketInit {
  readonly from: Side
  /** Offset of the payload in the sender's byte stream. */
  readonly at?: number
  readonly payload?: Uint8Array
  readonly flags?: number
  /** Number of the peer's bytes that this packet acknowledges. */
  readonly ack?: number
}

export const Flags = { Fin: 0x11, Syn: 0x02, SynAck: 0x12, Ack: 0x10, Rst: 0x04 } as const
export type Link = 'null' | 'ethernet' | 'vlan' | 'raw' | 'loop' | 'sll' | 'sll2'

const linkTypes: Readonly<Record<Link, number>> = {
  null: 0,
  ethernet: 1,
  vlan: 1,
  raw: 101,
  loop: 108,
  sll: 113,
  sll2: 276
}

/** Initial TCP sequence numbers. The client's is chosen to wrap around after a few bytes. */
const initial = { client: 0xffffffc0, server: 7000 } as const

const u16 = (value: number): Buffer => Buffer.from([value >> 8, value & 0xff])
const u32 = (value: number): Buffer =>
  Buffer.from([value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff])
const zeros = (count: number): Buffer => Buffer.alloc(count)

export function packet(init: PacketInit, link: Link = 'ethernet', version: 4 | 6 = 4): Buffer {
  const { from, at = 0, payload = zeros(0), flags = Flags.Ack, ack = 0 } = init
  const to = from === 'client' ? 'server' : 'client'
  const ports = { client: u16(50000), server: u16(3300) }
  const syn = (flags & Flags.Syn) !== 0
  const tcp = Buffer.concat([
    ports[from],
    ports[to],
    u32((initial[from] + (syn ? 0 : 1 + at)) >>> 0),
    u32(flags === Flags.Syn ? 0 : (initial[to] + 1 + ack) >>> 0),
    Buffer.from([0x60, flags]),
    zeros(6),
    // Four bytes of options.
    Buffer.from([1, 1, 1, 0])
  ])
  const ip = version === 4 ? ipv4(from, tcp.length + payload.length) : ipv6(from, tcp.length + payload.length)
  return Buffer.concat([linkHeader(link, version), ip, tcp, payload])
}

function ipv4(from: Side, length: number): Buffer {
  const hosts = { client: Buffer.from([10, 0, 0, 1]), server: Buffer.from([10, 0, 0, 2]) }
  const [source, destination] = from === 'client' ? [hosts.client, hosts.server] : [hosts.server, hosts.client]
  return Buffer.concat([
    Buffer.from([0x45, 0]),
    u16(20 + length),
    u32(0x4000),
    Buffer.from([64, 6, 0, 0]),
    source,
    destination
  ])
}

/** Builds an IPv6 header, followed by a hop-by-hop options header. */
function ipv6(from: Side, length: number): Buffer {
  const host = (last: number): Buffer => Buffer.concat([Buffer.from([0xfd]), zeros(14), Buffer.from([last])])
  const [source, destination] = from === 'client' ? [host(1), host(2)] : [host(2), host(1)]
  const options = Buffer.from([6, 0, 1, 4, 0, 0, 0, 0])
  return Buffer.concat([u32(0x60000000), u16(8 + length), Buffer.from([0, 64]), source, destination, options])
}

function linkHeader(link: Link, version: 4 | 6): Buffer {
  const type = u16(version === 4 ? 0x0800 : 0x86dd)
  switch (link) {
    case 'null':
      return Buffer.from([version === 4 ? 2 : 30, 0, 0, 0])
    case 'loop':
      return Buffer.from([0, 0, 0, version === 4 ? 2 : 24])
    case 'raw':
      return zeros(0)
    case 'ethernet':
      return Buffer.concat([zeros(12), type])
    case 'vlan':
      return Buffer.concat([zeros(12), u16(0x8100), u16(5), type])
    case 'sll':
      return Buffer.concat([u16(4), u16(772), u16(6), zeros(8), type])
    case 'sll2':
      return Buffer.concat([type, u16(0), u32(3), u16(772), Buffer.from([4, 6]), zeros(8)])
  }
}

export interface CaptureInit {
  readonly link?: Link
  readonly order?: 'little' | 'big'
  readonly nanoseconds?: boolean
  /** Snapshot length: the maximum number of bytes captured per packet. */
  readonly snapLen?: number
}

/** Builds a pcap file in libpcap's format, with packets 1.5 ms apart. */
export function pcapOf(packets: readonly Uint8Array[], init: CaptureInit = {}): Buffer {
  const { link = 'ethernet', order = 'little', nanoseconds = false, snapLen = 262144 } = init
  const n32 = words32(order)
  const version = order === 'little' ? Buffer.from([2, 0, 4, 0]) : Buffer.from([0, 2, 0, 4])
  const head = [n32(nanoseconds ? 0xa1b23c4d : 0xa1b2c3d4), version, n32(0), n32(0), n32(snapLen), n32(linkTypes[link])]
  const records = packets.map((packet, i) => {
    const kept = packet.subarray(0, snapLen)
    const fraction = i * 1500 * (nanoseconds ? 1000 : 1)
    return Buffer.concat([n32(1_700_000_000), n32(fraction), n32(kept.length), n32(packet.length), kept])
  })
  return Buffer.concat([...head, ...records])
}

/** Builds a pcapng file with nanosecond timestamps and one block of an unknown type. */
export function pcapngOf(
  packets: readonly Uint8Array[],
  { link = 'ethernet', order = 'little' }: CaptureInit = {}
): Buffer {
  const n32 = words32(order)
  const n16 = (value: number): Buffer => (order === 'little' ? n32(value).subarray(0, 2) : n32(value).subarray(2))
  const block = (type: number, ...body: readonly Uint8Array[]): Buffer => {
    const bytes = Buffer.concat(body)
    const padded = Buffer.concat([bytes, zeros(-bytes.length & 3)])
    return Buffer.concat([n32(type), n32(padded.length + 12), padded, n32(padded.length + 12)])
  }
  const blocks = packets.map((packet, i) => {
    const time = 1_700_000_000_000_000_000n + BigInt(i) * 1_500_000n
    const words = [0, Number(time >> 32n), Number(time & 0xffffffffn), packet.length, packet.length]
    return block(6, ...words.map(n32), packet)
  })
  const resolution = [n16(9), n16(1), Buffer.from([9, 0, 0, 0]), n16(0), n16(0)]
  return Buffer.concat([
    block(0x0a0d0d0a, n32(0x1a2b3c4d), n16(1), n16(0), n32(0xffffffff), n32(0xffffffff)),
    block(1, n16(linkTypes[link]), n16(0), n32(0), ...resolution),
    block(0x0bad, Buffer.from('whatever')),
    ...blocks
  ])
}

function words32(order: 'little' | 'big'): (value: number) => Buffer {
  return value => (order === 'little' ? u32(value).reverse() : u32(value))
}
