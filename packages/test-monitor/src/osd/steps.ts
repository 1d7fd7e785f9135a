/*
  What the steps of an operation do            src/osd/PrimaryLogPG.cc, do_osd_ops()
*/
import { CodecError, compareUtf8, crc32c, decode, decodeByteString, encode, Errno } from '@cephwire/codec'
import { list, u32 } from '@cephwire/codec/struct'
import {
  assertVerUnion,
  callUnion,
  ChecksumType,
  checksumUnion,
  copyFromInput,
  copyFromUnion,
  CmpXattrMode,
  CmpXattrOp,
  extentUnion,
  FIRST_MISMATCH,
  keySet,
  listSnapsOutput,
  mapExtOutput,
  NO_SNAP,
  omapCmpInput,
  omapGetKeysInput,
  omapGetKeysOutput,
  omapGetValsInput,
  omapGetValsOutput,
  omapRmKeyRangeInput,
  OSD_OP_MODE_WR,
  OsdOpCode,
  OsdOpFlag,
  rollbackUnion,
  sparseReadOutput,
  statOutput,
  valuesByKey,
  writeSameUnion,
  xattrUnion
} from '@cephwire/messages/osd-ops'
import { toBuffer } from '@cephwire/internal'
import { fail, CommandError } from '../errors.js'
import { contentAt, emptyContent, MAX_OBJECT_BYTES } from '../state/object-store.js'
import type { Codec, Utime } from '@cephwire/codec'
import type { OsdStep } from '@cephwire/messages'
import type { ObjectContent, ObjectName, StoredObject } from '../state/object-store.js'
import type { ClassMethod, ClassMethodContext } from './classes/class-method.js'

/** An operation on one object, which its steps change until they are all done. */
export interface Draft {
  readonly object: StoredObject
  readonly snapid: bigint
  /** When the client made the change. */
  readonly now: Utime
  readonly classes: ReadonlyMap<string, ClassMethod>
  readonly classContext: ClassMethodContext
  /** Another object of the cluster. */
  readonly find: (name: ObjectName) => StoredObject
  /** Undefined while the object does not exist. */
  content: ObjectContent | undefined
}

export interface StepInput {
  readonly step: OsdStep
  readonly input: Uint8Array
}

/** What a step gives back: bytes, or a number that is not 0. */
export interface StepOutput {
  readonly output?: Uint8Array
  readonly rval?: number
}

type Step = (draft: Draft, given: StepInput) => StepOutput | undefined

/** As many entries of an omap as OSDs give at once: osd_max_omap_entries_per_request */
const MAX_ENTRIES = 1024
const NO_BYTES = Buffer.alloc(0)

/** The union of a step: what is behind its fields is not looked at. */
const argsOf = <T>(codec: Codec<T> & { readonly min: number }, { step }: StepInput): T =>
  decode(codec, step.union.subarray(0, codec.min))

const existing = ({ content }: Draft): ObjectContent => {
  if (content === undefined) throw fail(Errno.ENOENT, 'no such object')
  return content
}

/** Changes the object, which comes into being if need be. */
function change(draft: Draft, changed: Partial<ObjectContent> = {}): undefined {
  const { now: mtime } = draft
  draft.content = { ...(draft.content ?? emptyContent(mtime)), mtime, ...changed }
  return undefined
}

function extentOf(given: StepInput): { readonly offset: number; readonly length: number } {
  const { offset, length } = argsOf(extentUnion, given)
  if (offset + length > BigInt(MAX_OBJECT_BYTES)) throw fail(Errno.EFBIG, 'the object would be too large')
  return { offset: Number(offset), length: Number(length) }
}

/** What an object has of an extent, which may reach far behind its end. */
function partOf(
  draft: Draft,
  given: StepInput
): { readonly offset: number; readonly length: number; readonly data: Buffer } {
  const { offset: from, length } = argsOf(extentUnion, given)
  const offset = Number(from)
  const data = existing(draft).data.subarray(offset, length === 0n ? undefined : offset + Number(length))
  return { offset, length: data.length, data }
}

/** There are no holes. */
const extentsOf = (offset: number, length: number): ReadonlyMap<bigint, bigint> =>
  new Map(length === 0 ? [] : [[BigInt(offset), BigInt(length)]])

const dataOf = ({ content }: Draft): Buffer => content?.data ?? NO_BYTES

/** The data with bytes put over them; a gap is filled with zeros. */
function written(data: Buffer, offset: number, bytes: Uint8Array): Buffer {
  const next = Buffer.alloc(Math.max(data.length, offset + bytes.length))
  data.copy(next)
  next.set(bytes, offset)
  return next
}

const resized = (data: Buffer, size: number): Buffer =>
  size <= data.length ? data.subarray(0, size) : written(data, size, NO_BYTES)

/** Name and value of an attribute. */
function xattrOf(given: StepInput): readonly [name: string, value: Buffer, args: ReturnType<typeof xattrArgs>] {
  const args = xattrArgs(given)
  const end = args.nameLen + args.valueLen
  // A copy: the input is a view of what was received.
  return [
    decodeByteString(Buffer.from(given.input.subarray(0, args.nameLen))),
    Buffer.from(given.input.subarray(args.nameLen, end)),
    args
  ]
}
const xattrArgs = (given: StepInput): (typeof xattrUnion)['zero'] => argsOf(xattrUnion, given)

const compared: ReadonlyMap<number, (order: number) => boolean> = new Map([
  [CmpXattrOp.Eq, order => order === 0],
  [CmpXattrOp.Ne, order => order !== 0],
  [CmpXattrOp.Gt, order => order > 0],
  [CmpXattrOp.Gte, order => order >= 0],
  [CmpXattrOp.Lt, order => order < 0],
  [CmpXattrOp.Lte, order => order <= 0]
])

/** Compares what was given with what the object has: the latter stands for text or for a number. */
const compareXattr: Step = (draft, given) => {
  const [name, value, { cmpOp, cmpMode }] = xattrOf(given)
  const own = existing(draft).xattrs.get(name) ?? NO_BYTES
  const number = (bytes: Uint8Array): bigint => {
    const text = Buffer.from(bytes).toString('latin1')
    if (!/^\d*$/.test(text)) throw fail(Errno.EINVAL, `${name} is not a number`)
    return BigInt(text)
  }
  const order =
    cmpMode === CmpXattrMode.U64
      ? Number(Buffer.from(value).readBigUInt64LE() - number(own))
      : Buffer.compare(value, own)
  check(cmpOp, order)
  return { rval: 1 }
}

function check(cmpOp: number, order: number): void {
  if (compared.get(cmpOp)?.(order) !== true) throw fail(Errno.ECANCELED, 'the comparison is false')
}

/** What a sum begins with. */
const CRC_SEED = 0xffffffff

const sorted = (omap: ReadonlyMap<string, Uint8Array>): readonly (readonly [string, Uint8Array])[] =>
  [...omap].sort(([a], [b]) => compareUtf8(a, b))

/** One page of an omap, and whether there is more. */
function pageOf<T>(entries: readonly T[], maxReturn: bigint): { readonly page: readonly T[]; readonly more: boolean } {
  const most = maxReturn > BigInt(MAX_ENTRIES) ? MAX_ENTRIES : Number(maxReturn)
  return { page: entries.slice(0, most), more: entries.length > most }
}

const without = <V>(map: ReadonlyMap<string, V>, keys: Iterable<string>): ReadonlyMap<string, V> => {
  const rest = new Map(map)
  for (const key of keys) rest.delete(key)
  return rest
}

const steps: Readonly<Record<number, Step>> = {
  [OsdOpCode.Read](draft, given) {
    const { offset, length } = extentOf(given)
    const { data } = existing(draft)
    return { output: data.subarray(offset, length === 0 ? data.length : offset + length) }
  },
  [OsdOpCode.Stat](draft) {
    const { data, mtime } = existing(draft)
    return { output: encode(statOutput, { size: BigInt(data.length), mtime }) }
  },
  [OsdOpCode.MapExt](draft, given) {
    const { offset, length } = partOf(draft, given)
    return { output: encode(mapExtOutput, extentsOf(offset, length)) }
  },
  [OsdOpCode.SparseRead](draft, given) {
    const { offset, length, data } = partOf(draft, given)
    return { output: encode(sparseReadOutput, { extents: extentsOf(offset, length), data }) }
  },
  [OsdOpCode.Checksum](draft, given) {
    const { offset, length, chunkSize, type } = argsOf(checksumUnion, given)
    const all = existing(draft).data
    const end = length === 0n ? all.length : Number(offset + length)
    const data = all.subarray(Number(offset), end)
    const chunk = chunkSize === 0 ? data.length : chunkSize
    if (type !== ChecksumType.Crc32c || (chunkSize !== 0 && (length === 0n || data.length % chunk !== 0))) {
      throw fail(Errno.EINVAL, 'no such sums')
    }
    const sums: number[] = []
    for (let at = 0; at < data.length; at += chunk) sums.push(crc32c(CRC_SEED, data.subarray(at, at + chunk)))
    return { output: encode(list(u32), sums) }
  },
  [OsdOpCode.CmpExt](draft, given) {
    const { offset } = extentOf(given)
    const data = resized(dataOf(draft), offset + given.input.length).subarray(offset)
    const other = data.findIndex((byte, i) => byte !== given.input[i])
    if (other >= 0) throw new CommandError(-FIRST_MISMATCH - other, 'another byte')
    return undefined
  },
  [OsdOpCode.AssertVer]({ object }, given) {
    const { ver } = argsOf(assertVerUnion, given)
    if (ver === 0n) throw fail(Errno.EINVAL, 'no version')
    if (ver < object.version) throw fail(Errno.ERANGE, 'the object is newer')
    if (ver > object.version) throw fail(Errno.EOVERFLOW, 'the object is older')
    return undefined
  },
  [OsdOpCode.ListSnaps]({ object }) {
    const { clones, head, snapSeq: seq } = object
    const size = (content: ObjectContent): bigint => BigInt(content.data.length)
    const kept = clones.map(({ id, snaps, content }) => {
      return { cloneid: id, snaps: snaps.toReversed(), overlap: [], size: size(content) }
    })
    const now = head === undefined ? [] : [{ cloneid: NO_SNAP, snaps: [], overlap: [], size: size(head) }]
    return { output: encode(listSnapsOutput, { clones: [...kept, ...now], seq }) }
  },
  [OsdOpCode.OmapGetKeys](draft, { input }) {
    const { startAfter, maxReturn } = decode(omapGetKeysInput, input)
    const entries = sorted(existing(draft).omap).filter(([key]) => isBehind(key, startAfter))
    const { page, more } = pageOf(entries, maxReturn)
    return { output: encode(omapGetKeysOutput, { keys: page.map(([key]) => key), more }) }
  },
  [OsdOpCode.OmapGetVals](draft, { input }) {
    const { startAfter, maxReturn, filterPrefix } = decode(omapGetValsInput, input)
    const entries = sorted(existing(draft).omap).filter(
      ([key]) => isBehind(key, startAfter) && key.startsWith(filterPrefix)
    )
    const { page, more } = pageOf(entries, maxReturn)
    return { output: encode(omapGetValsOutput, { values: new Map(page), more }) }
  },
  [OsdOpCode.OmapGetHeader]: draft => ({ output: existing(draft).omapHeader }),
  [OsdOpCode.OmapGetValsByKeys](draft, { input }) {
    const { omap } = existing(draft)
    const found = [...decode(keySet, input)].flatMap(key => (omap.has(key) ? [[key, omap.get(key)!] as const] : []))
    return { output: encode(valuesByKey, new Map(found)) }
  },
  [OsdOpCode.OmapCmp](draft, { input }) {
    const { omap } = existing(draft)
    for (const [key, { value, cmpOp }] of decode(omapCmpInput, input)) {
      if (![CmpXattrOp.Eq, CmpXattrOp.Gt, CmpXattrOp.Lt].some(known => known === cmpOp)) {
        throw fail(Errno.EINVAL, `no comparison ${cmpOp}`)
      }
      check(cmpOp, Buffer.compare(omap.get(key) ?? NO_BYTES, value))
    }
    return undefined
  },
  [OsdOpCode.GetXattr](draft, given) {
    const [name] = xattrOf(given)
    const output = existing(draft).xattrs.get(name)
    if (output === undefined) throw fail(Errno.ENODATA, `no attribute ${name}`)
    return { output }
  },
  [OsdOpCode.GetXattrs]: draft => ({ output: encode(valuesByKey, existing(draft).xattrs) }),
  [OsdOpCode.CmpXattr]: compareXattr,
  [OsdOpCode.Write](draft, given) {
    return change(draft, { data: written(dataOf(draft), extentOf(given).offset, given.input) })
  },
  [OsdOpCode.WriteFull](draft, given) {
    extentOf(given)
    return change(draft, { data: Buffer.from(given.input) })
  },
  [OsdOpCode.Append](draft, { input }) {
    const data = dataOf(draft)
    if (data.length + input.length > MAX_OBJECT_BYTES) throw fail(Errno.EFBIG, 'the object would be too large')
    return change(draft, { data: Buffer.concat([data, input]) })
  },
  [OsdOpCode.WriteSame](draft, given) {
    const { offset, length, dataLength } = argsOf(writeSameUnion, given)
    if (length === 0n) return undefined
    if (dataLength === 0n || length % dataLength !== 0n) throw fail(Errno.EINVAL, 'it does not fill the length')
    return change(draft, { data: written(dataOf(draft), Number(offset), Buffer.alloc(Number(length), given.input)) })
  },
  [OsdOpCode.Truncate](draft, given) {
    return draft.content === undefined
      ? undefined
      : change(draft, { data: resized(dataOf(draft), extentOf(given).offset) })
  },
  [OsdOpCode.Zero](draft, given) {
    const data = dataOf(draft)
    const { offset, length } = extentOf(given)
    if (offset >= data.length) return undefined
    // Zeros up to the end take no space.
    if (offset + length >= data.length) return change(draft, { data: resized(data, offset) })
    return change(draft, { data: Buffer.from(data).fill(0, offset, offset + length) })
  },
  [OsdOpCode.Delete](draft) {
    existing(draft)
    draft.content = undefined
    return undefined
  },
  [OsdOpCode.Create](draft, { step }) {
    if (draft.content !== undefined && (step.flags & OsdOpFlag.Excl) !== 0) throw fail(Errno.EEXIST, 'it exists')
    return change(draft)
  },
  [OsdOpCode.Rollback](draft, given) {
    const content = contentAt(draft.object, argsOf(rollbackUnion, given).snapid)
    draft.content = content
    return content === undefined ? undefined : change(draft, { mtime: draft.now })
  },
  [OsdOpCode.CopyFrom](draft, given) {
    const { snapid } = argsOf(copyFromUnion, given)
    const { oid, locator } = decode(copyFromInput, given.input)
    const { pool, nspace, key } = locator
    const source = draft.find({ pool, nspace, key, oid })
    if (source === draft.object) throw fail(Errno.EINVAL, 'an object cannot be a copy of itself')
    const content = snapid === NO_SNAP ? source.head : contentAt(source, snapid)
    if (content === undefined) throw fail(Errno.ENOENT, 'no such object')
    return change(draft, content)
  },
  [OsdOpCode.OmapSetVals](draft, { input }) {
    // Copies: they are views of what was received.
    const values = Array.from(decode(valuesByKey, input), ([key, value]) => [key, Buffer.from(value)] as const)
    return change(draft, { omap: new Map([...(draft.content?.omap ?? []), ...values]) })
  },
  [OsdOpCode.OmapSetHeader]: (draft, { input }) => change(draft, { omapHeader: Buffer.from(input) }),
  [OsdOpCode.OmapClear]: draft => change(draft, { omap: new Map(), omapHeader: (existing(draft), NO_BYTES) }),
  [OsdOpCode.OmapRmKeys]: (draft, { input }) =>
    change(draft, { omap: without(existing(draft).omap, decode(keySet, input)) }),
  [OsdOpCode.OmapRmKeyRange](draft, { input }) {
    const { omap } = existing(draft)
    const { from, to } = decode(omapRmKeyRangeInput, input)
    const inside = [...omap.keys()].filter(key => compareUtf8(key, from) >= 0 && compareUtf8(key, to) < 0)
    return change(draft, { omap: without(omap, inside) })
  },
  [OsdOpCode.SetXattr](draft, given) {
    const [name, value] = xattrOf(given)
    return change(draft, { xattrs: new Map([...(draft.content?.xattrs ?? []), [name, value]]) })
  },
  [OsdOpCode.RmXattr](draft, given) {
    const [name] = xattrOf(given)
    return change(draft, { xattrs: without(existing(draft).xattrs, [name]) })
  },
  // A hint for the disk.
  [OsdOpCode.SetAllocHint]: draft => (draft.content === undefined ? change(draft) : undefined),
  [OsdOpCode.Call](draft, given) {
    const { classLen, methodLen } = argsOf(callUnion, given)
    const text = (from: number, to: number): string => Buffer.from(given.input.subarray(from, to)).toString()
    const name = `${text(0, classLen)}.${text(classLen, classLen + methodLen)}`
    const method = draft.classes.get(name)
    if (method === undefined) throw fail(Errno.ENOTSUP, `no method ${name}`)
    const input = toBuffer(given.input.subarray(classLen + methodLen))
    const { output = NO_BYTES, object } = method(input, draft.content, draft.classContext)
    if (object === null) draft.content = undefined
    else if (object !== undefined) change(draft, { ...object, mtime: draft.now })
    return { output }
  }
}

const isBehind = (key: string, startAfter: string): boolean => startAfter === '' || compareUtf8(key, startAfter) > 0

/** Does one step. @throws CommandError with the errno that the client gets */
export function runStep(draft: Draft, given: StepInput): StepOutput {
  const run = steps[given.step.op]
  if (run === undefined) throw fail(Errno.ENOTSUP, `no operation 0x${given.step.op.toString(16)}`)
  const isWrite = (given.step.op & OSD_OP_MODE_WR) !== 0
  if (isWrite && draft.snapid !== NO_SNAP) throw fail(Errno.EINVAL, 'a snapshot cannot be changed')
  try {
    return run(draft, given) ?? {}
  } catch (error) {
    if (error instanceof CodecError) throw fail(Errno.EINVAL, error.message)
    throw error
  }
}
