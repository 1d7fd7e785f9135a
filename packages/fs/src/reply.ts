/*
  Decoding and validation of replies. Callers can trust every name, size and layout.
*/
import { CodecError, decode } from '@cephwire/codec'
import * as wire from '@cephwire/messages/mds'
import { isFile } from './constants.js'
import type { InodeStat, MClientReply, SnapRealmInfo } from '@cephwire/messages/mds'
import type { SnapContext } from '@cephwire/rados'

/** An entry of a directory. */
export interface Entry {
  readonly name: string
  readonly inode: InodeStat
}

/** A page of a directory listing. */
export interface Page {
  /** The directory fragment that the entries belong to: a `frag_t`. */
  readonly frag: number
  /** Whether the page is the last one of its fragment. */
  readonly isEnd: boolean
  readonly entries: readonly Entry[]
}

/** A decoded reply. */
export interface Reply {
  /** The inode that the request refers to. Undefined in the reply to a resent change. */
  readonly inode: InodeStat | undefined
  /** The directory in which the last name of the path was looked up. */
  readonly dir: InodeStat | undefined
  /** Snap realms, from that of the inode up to the root. */
  readonly realms: readonly SnapRealmInfo[]
  readonly page: Page | undefined
  /** Value of a virtual xattr. */
  readonly value: Uint8Array | undefined
  /** Whether a Create has made a new file. */
  readonly isCreated: boolean
  /** Size of `inode` according to the MDS, without the writes that this client has not flushed. */
  readonly flushedSize?: bigint | undefined
}

const { MdsOp } = wire
/** Largest errno of Linux: MAX_ERRNO. */
const MAX_ERRNO = 4095
const MAX_SIZE = BigInt(Number.MAX_SAFE_INTEGER)
/** CEPH_MIN_STRIPE_UNIT. */
const MIN_STRIPE_UNIT_BYTES = 65_536

/** Ops whose successful reply always has an inode. */
const WITH_INODE: ReadonlySet<number> = new Set([MdsOp.Getattr, MdsOp.Open])

/** Throws a CodecError unless the size and the layout are those of a possible file. */
export function checkFile({ size, layout }: Pick<InodeStat, 'size' | 'layout'>): void {
  const { stripeUnit, stripeCount, objectSize } = layout
  if (size > MAX_SIZE) throw new CodecError(`The file size ${size} is too large`)
  if (stripeUnit < MIN_STRIPE_UNIT_BYTES || stripeCount === 0 || objectSize === 0 || objectSize % stripeUnit !== 0) {
    throw new CodecError(`Invalid layout: ${stripeCount} units of ${stripeUnit} bytes in objects of ${objectSize}`)
  }
}

function decodePage(extra: Uint8Array): Page {
  const { dirStat, flags, entries } = decode(wire.readdirReplyCodec, extra)
  // A caller joins these names to local paths.
  if (entries.some(({ name }) => name === '' || name === '.' || name === '..' || /[/\0]/.test(name))) {
    throw new CodecError('A directory entry has an invalid name')
  }
  const isEnd = (flags & wire.ReaddirFlag.FragEnd) !== 0
  if (dirStat.frag >>> 24 > 24) throw new CodecError(`Invalid directory fragment 0x${dirStat.frag.toString(16)}`)
  return { frag: dirStat.frag, isEnd, entries }
}

/**
 * Decodes the trace and the result of a reply.
 * @throws CodecError
 */
export function decodeReply(reply: MClientReply): Reply {
  const { op, result, extra } = reply
  const { dentry, target: inode } = wire.decodeReplyTrace(reply)
  if (Math.abs(result) > MAX_ERRNO) throw new CodecError(`Invalid result ${result}`)
  const isOk = result >= 0
  if (isOk && inode === undefined && WITH_INODE.has(op)) throw new CodecError('The reply has no inode')
  if (inode !== undefined && isFile(inode)) checkFile(inode)
  return {
    inode,
    dir: dentry?.dir,
    realms: decode(wire.snapTraceCodec, reply.snapTrace),
    page: isOk && (op === MdsOp.Readdir || op === MdsOp.Lssnap) ? decodePage(extra) : undefined,
    value: isOk && op === MdsOp.Getvxattr ? decode(wire.getvxattrReplyCodec, extra).value : undefined,
    isCreated: op === MdsOp.Create && extra.length > 0
  }
}

/** Returns the snapshots that a write must preserve, from the realms of the file up to the root. */
export function snapContextOf(realms: readonly SnapRealmInfo[]): SnapContext {
  const snaps = new Set<bigint>()
  let seq = 0n
  /** Snapshots of a realm apply only from the time on at which the realms below it became its descendants. */
  let since = 0n
  for (const realm of realms) {
    for (const id of [...realm.mySnaps, ...realm.priorParentSnaps]) if (id >= since) snaps.add(id)
    if (realm.seq > seq) seq = realm.seq
    if (realm.parentSince > since) since = realm.parentSince
  }
  return { seq, snaps: [...snaps].sort((a, b) => Number(b - a)) }
}
