/*
  Constants and messages of the NBD protocol         doc/proto.md of github.com/NetworkBlockDevice/nbd

  Unlike Ceph's, all integers are big-endian. Names are those of the specification, without the prefix NBD_.
*/
import type { Extent } from '@cephwire/rados'

const INIT_MAGIC = 0x4e42444d41474943n
const OPTION_MAGIC = 0x49484156454f5054n
const OPTION_REPLY_MAGIC = 0x3e889045565a9n
const REQUEST_MAGIC = 0x25609513
const SIMPLE_REPLY_MAGIC = 0x67446698
const STRUCTURED_REPLY_MAGIC = 0x668e33ef

export const OPTION_HEADER_BYTES = 16
export const REQUEST_HEADER_BYTES = 28
/** Maximum size in bytes of a string in the NBD protocol, such as an export name or an error message. */
export const MAX_STRING_BYTES = 4096
/** Maximum length in bytes of an NBD read or write. This is the limit that clients assume if none is negotiated. */
export const MAX_PAYLOAD_BYTES = 32 * 1024 * 1024

/** NBD handshake flags, used in the server's greeting and in the client's reply. */
export const HandshakeFlag = { FixedNewstyle: 1, NoZeroes: 2 } as const

export const TransmissionFlag = {
  HasFlags: 1 << 0,
  ReadOnly: 1 << 1,
  SendFlush: 1 << 2,
  SendFua: 1 << 3,
  SendTrim: 1 << 5,
  SendWriteZeroes: 1 << 6,
  SendDf: 1 << 7,
  CanMultiConn: 1 << 8,
  SendFastZero: 1 << 11
} as const

export const Opt = {
  ExportName: 1,
  Abort: 2,
  List: 3,
  Info: 6,
  Go: 7,
  StructuredReply: 8,
  ListMetaContext: 9,
  SetMetaContext: 10
} as const

/** Reply types for NBD handshake options: NBD_REP_*. */
export const Rep = {
  Ack: 1,
  Server: 2,
  Info: 3,
  MetaContext: 4,
  ErrUnsup: 0x80000001,
  ErrInvalid: 0x80000003,
  ErrUnknown: 0x80000006,
  ErrTooBig: 0x80000009
} as const

export const Info = { Export: 0, Name: 1, BlockSize: 3 } as const

export const Cmd = { Read: 0, Write: 1, Disc: 2, Flush: 3, Trim: 4, WriteZeroes: 6, BlockStatus: 7 } as const

export const CmdFlag = { Fua: 1 << 0, NoHole: 1 << 1, Df: 1 << 2, ReqOne: 1 << 3, FastZero: 1 << 4 } as const

const ReplyType = { None: 0, OffsetData: 1, BlockStatus: 5, Error: 0x8001 } as const
const REPLY_FLAG_DONE = 1

/** Error codes in NBD replies. Unlike system errno values, they are the same on all platforms. */
export const NbdErrno = {
  EPERM: 1,
  EIO: 5,
  EINVAL: 22,
  ENOSPC: 28,
  EOVERFLOW: 75,
  ENOTSUP: 95
} as const

/** Error for a client that violates the NBD protocol or exceeds a limit. The server drops the connection. */
export class NbdProtocolError extends Error {
  override readonly name = 'NbdProtocolError'
  readonly code = 'ERR_CEPH_NBD_PROTOCOL'
}

/** Header of an NBD request, such as a read or a write. */
export interface Request extends Extent {
  readonly flags: number
  readonly type: number
  readonly cookie: bigint
}

/** An entry of an NBD block status reply: a run of bytes that have the same status flags. */
export interface Descriptor {
  readonly length: number
  readonly flags: number
}

export const be16 = (value: number): Buffer => Buffer.of(value >>> 8, value)
export const be32 = (value: number): Buffer => Buffer.of(value >>> 24, value >>> 16, value >>> 8, value)

export function be64(value: number | bigint): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(BigInt(value))
  return bytes
}

/** Encodes an error message, truncated to MAX_STRING_BYTES at a code point boundary. */
export function encodeMessage(message: string): Buffer {
  const bytes = Buffer.alloc(MAX_STRING_BYTES)
  return bytes.subarray(0, bytes.write(message.replaceAll('\0', ' ')))
}

export const encodeGreeting = (): Buffer =>
  Buffer.concat([be64(INIT_MAGIC), be64(OPTION_MAGIC), be16(HandshakeFlag.FixedNewstyle | HandshakeFlag.NoZeroes)])

/**
 * Decodes the header of an option that the client sends during the handshake.
 * @throws NbdProtocolError
 */
export function decodeOptionHeader(bytes: Buffer): { readonly option: number; readonly length: number } {
  if (bytes.readBigUInt64BE(0) !== OPTION_MAGIC) throw new NbdProtocolError('An NBD option has a wrong magic number')
  return { option: bytes.readUInt32BE(8), length: bytes.readUInt32BE(12) }
}

export function encodeOptionReply(option: number, type: number, ...fields: readonly Buffer[]): Buffer {
  const data = Buffer.concat(fields)
  return Buffer.concat([be64(OPTION_REPLY_MAGIC), be32(option), be32(type), be32(data.length), data])
}

/**
 * Decodes the header of a request in the transmission phase.
 * @throws NbdProtocolError
 */
export function decodeRequest(bytes: Buffer): Request {
  if (bytes.readUInt32BE(0) !== REQUEST_MAGIC) throw new NbdProtocolError('An NBD request has a wrong magic number')
  return {
    flags: bytes.readUInt16BE(4),
    type: bytes.readUInt16BE(6),
    cookie: bytes.readBigUInt64BE(8),
    // An offset above 2^53 loses precision, but remains beyond the end of any export.
    offset: Number(bytes.readBigUInt64BE(16)),
    length: bytes.readUInt32BE(24)
  }
}

export function encodeSimpleReply(cookie: bigint, errno = 0): Buffer {
  const bytes = Buffer.allocUnsafe(16)
  bytes.writeUInt32BE(SIMPLE_REPLY_MAGIC, 0)
  bytes.writeUInt32BE(errno, 4)
  bytes.writeBigUInt64BE(cookie, 8)
  return bytes
}

function encodeChunkHeader(cookie: bigint, type: number, length: number, flags = REPLY_FLAG_DONE): Buffer {
  const bytes = Buffer.allocUnsafe(20)
  bytes.writeUInt32BE(STRUCTURED_REPLY_MAGIC, 0)
  bytes.writeUInt16BE(flags, 4)
  bytes.writeUInt16BE(type, 6)
  bytes.writeBigUInt64BE(cookie, 8)
  bytes.writeUInt32BE(length, 16)
  return bytes
}

/** Encodes the structured reply to an NBD read as a single chunk. `data` is not copied. */
export function encodeDataReply({ cookie, offset }: Request, data: Uint8Array): readonly Uint8Array[] {
  // A data chunk must not be empty.
  if (data.length === 0) return [encodeChunkHeader(cookie, ReplyType.None, 0)]
  return [encodeChunkHeader(cookie, ReplyType.OffsetData, 8 + data.length), be64(offset), data]
}

/**
 * Encodes the reply to a block status request, with one chunk per metadata context. The array index is the context ID.
 */
export function encodeStatusReply(cookie: bigint, contexts: readonly (readonly Descriptor[])[]): readonly Uint8Array[] {
  return contexts.flatMap((descriptors, id) => {
    const payload = Buffer.alloc(4 + 8 * descriptors.length)
    let at = payload.writeUInt32BE(id)
    for (const { length, flags } of descriptors) at = payload.writeUInt32BE(flags, payload.writeUInt32BE(length, at))
    const flags = id === contexts.length - 1 ? REPLY_FLAG_DONE : 0
    return [encodeChunkHeader(cookie, ReplyType.BlockStatus, payload.length, flags), payload]
  })
}

export function encodeErrorReply(cookie: bigint, errno: number, message: string): readonly Uint8Array[] {
  const text = encodeMessage(message)
  return [encodeChunkHeader(cookie, ReplyType.Error, 6 + text.length), be32(errno), be16(text.length), text]
}
