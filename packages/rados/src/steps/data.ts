/*
  Steps on the bytes of an object, and on the object as a whole
*/
import { CodecError, encode, toBytes, utimeToMillis } from '@cephwire/codec'
import { list, u32 } from '@cephwire/codec/struct'
import { toBuffer } from '@cephwire/internal'
import {
  allocHintUnion,
  assertVerUnion,
  ChecksumType,
  checksumUnion,
  mapExtOutput,
  OsdOpCode,
  OsdOpFlag,
  sparseReadOutput,
  statOutput,
  writeSameUnion
} from '@cephwire/messages/osd-ops'
import { NOTHING, act, ask, decode, decoderOf, extent, whole } from './step.js'
import type { BytesLike } from '@cephwire/codec'
import type { Decoded, Encoding, Step } from './step.js'

interface ReadRequest<E extends Encoding> {
  readonly offset?: number | undefined
  /** Default: up to the end of the object, or of `into`. */
  readonly length?: number | undefined
  readonly into?: ArrayBufferView | undefined
  readonly encoding?: E
}

/** Reads a range. With `into`, the bytes are copied there, and the output is a view of the filled part. */
export function read<E extends Encoding = undefined>(request?: ReadRequest<E>): Step<Decoded<E>> {
  const offset = request?.offset ?? 0
  const into = request?.into === undefined ? undefined : bufferOf(request.into)
  const length = into === undefined ? request?.length : Math.min(request?.length ?? Infinity, into.length)
  const decoded = decoderOf(request)
  // To an OSD, a length of 0 means the whole object. So one byte is requested and dropped.
  if (length === 0) return ask(OsdOpCode.Read, extent(offset, 1), NOTHING, () => decoded(NOTHING))
  if (into === undefined) return ask(OsdOpCode.Read, extent(offset, length ?? 0), NOTHING, decoded)
  const copy = (output: Uint8Array): Decoded<E> => {
    if (output.length > length!) throw new CodecError(`${output.length} bytes: asked for ${length!}`)
    into.set(output)
    return decoded(into.subarray(0, output.length))
  }
  return { copies: true, ...ask(OsdOpCode.Read, extent(offset, length!), NOTHING, copy) }
}

/** Returns a Buffer on the memory of the option `into`. @throws TypeError */
export function bufferOf(into: ArrayBufferView): Buffer {
  if (!ArrayBuffer.isView(into)) throw new TypeError('The option into must be a Buffer, a TypedArray or a DataView')
  return toBuffer(toBytes(into, 'into'))
}

export const write = (data: BytesLike, offset: number): Step<undefined> => put(OsdOpCode.Write, data, offset)

export const writeFull = (data: BytesLike): Step<undefined> => put(OsdOpCode.WriteFull, data, 0)

export const append = (data: BytesLike): Step<undefined> => put(OsdOpCode.Append, data, 0)

/** Writes the same bytes again and again. @param length a multiple of theirs */
export function writeSame(data: BytesLike, offset: number, length: number): Step<undefined> {
  const bytes = toBytes(data)
  const union = { offset: whole(offset, 'The offset'), length: whole(length, 'The length') }
  return act(OsdOpCode.WriteSame, encode(writeSameUnion, { ...union, dataLength: BigInt(bytes.length) }), bytes)
}

/** Ends the operation if the object has other bytes there; behind its end it has zeros. */
export const compareExtent = (data: BytesLike, offset: number): Step<undefined> => put(OsdOpCode.CmpExt, data, offset)

/** A byte range of an object. */
export interface Extent {
  readonly offset: number
  readonly length: number
}

/** A byte range of an object, with its data. */
export interface DataExtent {
  readonly offset: number
  readonly data: Buffer
}

const extentsOf = (extents: ReadonlyMap<bigint, bigint>): readonly Extent[] =>
  Array.from(extents, ([offset, length]) => ({ offset: Number(offset), length: Number(length) }))

/** Returns no items for a range of length 0, which an OSD would take for the whole object. */
export const emptyRange = (offset: number): Step<readonly never[]> =>
  ask(OsdOpCode.Read, extent(offset, 1), NOTHING, () => [])

/** Where an object has data. The rest are zeros that take no space. */
export const mapExtents = (offset: number, length: number): Step<readonly Extent[]> =>
  length === 0
    ? emptyRange(offset)
    : ask(OsdOpCode.MapExt, extent(offset, length), NOTHING, output => extentsOf(decode(mapExtOutput, output)))

/** The data of a part, without its holes. */
export const sparseRead = (offset: number, length: number): Step<readonly DataExtent[]> =>
  length === 0 ? emptyRange(offset) : ask(OsdOpCode.SparseRead, extent(offset, length), NOTHING, dataExtentsOf)

/** The same for the part that fits into the caller's buffer: each extent is copied to its place there. */
export function sparseReadInto(into: Buffer, start: number): Step<readonly DataExtent[]> {
  const copy = ({ offset, data }: DataExtent): DataExtent => {
    const at = offset - start
    if (at < 0 || at + data.length > into.length) {
      throw new CodecError(`${data.length} bytes at ${offset}: asked for ${into.length} at ${start}`)
    }
    into.set(data, at)
    return { offset, data: into.subarray(at, at + data.length) }
  }
  const read = (output: Uint8Array): readonly DataExtent[] => (into.length === 0 ? [] : dataExtentsOf(output).map(copy))
  return { copies: true, ...ask(OsdOpCode.SparseRead, extent(start, into.length), NOTHING, read) }
}

function dataExtentsOf(output: Uint8Array): readonly DataExtent[] {
  // Past the end of an object in an erasure-coded pool, Pacific sends an empty extent map and omits the data.
  if (output.length === 4 && decode(mapExtOutput, output).size === 0) return []
  const { extents, data: bytes } = decode(sparseReadOutput, output)
  const data = toBuffer(bytes)
  let at = 0
  return extentsOf(extents).map(({ offset, length }) => ({ offset, data: data.subarray(at, (at += length)) }))
}

/** CRC-32C of parts of an object that are as long as `chunk`. It begins with -1, and is not inverted at the end. */
export function checksum(offset: number, length: number, chunk: number): Step<readonly number[]> {
  const union = { offset: whole(offset, 'The offset'), length: whole(length, 'The length') }
  const chunkSize = Number(whole(chunk, 'The chunk size'))
  return ask(
    OsdOpCode.Checksum,
    encode(checksumUnion, { ...union, chunkSize, type: ChecksumType.Crc32c }),
    encode(u32, 0xffffffff),
    output => decode(checksumOutput, output)
  )
}
const checksumOutput = list(u32)

/** Expected use of an object, which OSDs may consider when they allocate space. */
export interface AllocHint {
  /** Expected size of the object in bytes. Default: 0, unknown. */
  readonly objectSize?: number | undefined
  /** Expected size of a write in bytes. Default: 0, unknown. */
  readonly writeSize?: number | undefined
  /** Bits of `LIBRADOS_ALLOC_HINT_FLAG_*`. Default: 0. */
  readonly flags?: number | undefined
}

export const setAllocHint = ({ objectSize = 0, writeSize = 0, flags = 0 }: AllocHint): Step<undefined> =>
  act(
    OsdOpCode.SetAllocHint,
    encode(allocHintUnion, {
      expectedObjectSize: whole(objectSize, 'objectSize'),
      expectedWriteSize: whole(writeSize, 'writeSize'),
      flags
    })
  )

function put(op: number, data: BytesLike, offset: number): Step<undefined> {
  const bytes = toBytes(data)
  return act(op, extent(offset, bytes.length), bytes)
}

export function truncate(size: number): Step<undefined> {
  whole(size, 'The size')
  return act(OsdOpCode.Truncate, extent(size, 0))
}

/** OSDs of Pacific abort when they are to zero nothing, one after the other. None minds writing nothing. */
export const zero = (offset: number, length: number): Step<undefined> =>
  length === 0 ? writeSame('', offset, 0) : act(OsdOpCode.Zero, extent(offset, length))

export const remove = (): Step<undefined> => act(OsdOpCode.Delete)

/** Size in bytes and modification time of an object. */
export interface ObjectStat {
  readonly size: number
  readonly mtime: Date
  /** Nanoseconds of the second in `mtime`: a Date has only milliseconds. */
  readonly mtimeNsec: number
}

export const stat = (): Step<ObjectStat> =>
  ask(OsdOpCode.Stat, NOTHING, NOTHING, output => {
    const { size, mtime } = decode(statOutput, output)
    return { size: Number(size), mtime: new Date(utimeToMillis(mtime)), mtimeNsec: mtime.nsec }
  })

/** @param exclusive ends the operation with EEXIST if there is such an object */
export const create = (exclusive: boolean): Step<undefined> => ({
  ...act(OsdOpCode.Create),
  flags: exclusive ? OsdOpFlag.Excl : 0
})

/** Ends the operation with ERANGE or EOVERFLOW if the object has another version. */
export const assertVersion = (ver: bigint): Step<undefined> =>
  act(OsdOpCode.AssertVer, encode(assertVerUnion, { unused: 0n, ver }))
