/*
  An open file: its cap, size, layout and snap context, shared by all its handles

  Each read and write holds a cap reference. While a reference is held, nothing may wait for an MDS, which may need that cap
  back in order to answer. Revokes and snapshots wait for the references.

  A write is durable without a flush: the max size is in the journal, and if the session ends, the MDS finds the size from the
  objects. The cap is therefore never released, nor Fw given back, before the size has been sent.

  The MDS gets that size wrong if the file is striped over several objects: too small, or padded with zeros. So for a striped
  file a write that extends it waits for the flush, the cap is reclaimed after a failover, and the last handle ends with a flush.

  Every change of state ends in #check(), which decides what to tell the MDS.
*/
import { Errno, utimeFromMillis } from '@cephwire/codec'
import { setTimer } from '@cephwire/internal'
import { encodeMessage } from '@cephwire/messages'
import { Cap, CAP_FLAG_AUTH, CapOp, CapsFlag, clientCaps, EMPTY_CLIENT_CAPS } from '@cephwire/messages/mds'
import { CephFsError, hasCode } from './errors.js'
import { nextTid } from './mds-client.js'
import { snapContextOf } from './snap-context.js'
import type { Utime } from '@cephwire/codec'
import type { Clock } from '@cephwire/internal'
import type { InodeStat, MClientCaps, SnapRealmInfo } from '@cephwire/messages/mds'
import type { SnapContext } from '@cephwire/rados'
import type { Call, Waiter } from './call.js'
import type { ErrorFactory, TimeoutCause } from './errors.js'
import type { ReclaimedCap, Session } from './session.js'

/** Access mode of a file handle. */
export interface Access {
  readonly reads: boolean
  readonly writes: boolean
}

/** The fields of an inode that say where its data is. */
export type DataLayout = Pick<InodeStat, 'layout' | 'poolNs' | 'truncateSeq' | 'truncateSize'>

/** Permission for one read or write, with the state of the file at the time: Ceph's `get_caps()` and `put_cap_ref()`. */
export interface CapRef {
  /** Session whose cap covers the I/O; undefined in a snapshot, which needs no cap. */
  readonly session: Session | undefined
  readonly data: DataLayout
  readonly size: number
  /** Whether no other client can have changed the size. */
  readonly isSizeCurrent: boolean
  readonly snapContext: SnapContext
  /** Ends the I/O. `end` is the offset up to which a write may have changed the objects. */
  readonly release: (end?: number) => void
}

/** The owner of the open files. */
export interface OpenFileHost {
  readonly clock: Clock
  epochBarrier(): number
  /** Opens a file again by its inode number. The reply reaches the file through `takeReply()`. */
  reopen(ino: bigint, access: Access): Promise<unknown>
  /** Asks a rank for an inode and its snap realms. The reply reaches the file through `takeReply()`. */
  getRealms(ino: bigint, rank: number): Promise<unknown>
  diagnose(rank: number): TimeoutCause | undefined
  /** Counts a cap reference that is taken (1) or released (-1). */
  countRef(session: Session, file: OpenFile, delta: 1 | -1): void
  /** Called when the file has no handles, no I/O and nothing to flush. */
  onClosed(file: OpenFile): void
}

/** The cap of an open file. */
interface HeldCap {
  readonly session: Session
  readonly capId: bigint
  realm: bigint
  seq: number
  /** The `seq` of the last reply or import that carried the cap. */
  issueSeq: number
  migrateSeq: number
  isAuth: boolean
  /** Bits that new I/O may use. */
  issued: number
  /** Bits that the MDS counts as in use: `issued`, and revoked bits that have not been given back. */
  held: number
  /** Bits that the MDS believes the client to want. */
  wanted: number
  /** Offset up to which the client may write, and the highest offset that it has asked for. */
  maxSize: number
  requestedMaxSize: number
  /** Whether a revoke has not been answered yet. */
  needsAck: boolean
}

/** Time after a write at which size and mtime are flushed, for recursive statistics, quotas and listings. */
const FLUSH_DELAY_MS = 1000
const MAX_REFRESH_DELAY_MS = 1000
const IO_BITS = Cap.FileRd | Cap.FileWr
/** Bits that the MDS would revoke from a client that no longer writes. */
const WRITE_BITS = Cap.FileWr | Cap.FileBuffer | Cap.FileExcl | Cap.AuthExcl | Cap.XattrExcl
const NO_WRITES: { readonly end: number; readonly mtime: Utime } = { end: 0, mtime: { sec: 0, nsec: 0 } }

const later = (a: Utime, b: Utime): Utime => ((a.sec - b.sec || a.nsec - b.nsec) > 0 ? a : b)

/** An open regular file outside of snapshots. */
export class OpenFile {
  readonly ino: bigint
  size: number
  mode: number
  /** Snap realms of the file, up to the root. */
  realms: readonly SnapRealmInfo[] = []
  /** Size up to which the file has been counted against the quotas, writes in flight included. */
  chargedSize = 0
  /** Settles when the last append of this client has ended. */
  lastAppend: Promise<unknown> = Promise.resolve()
  readonly #host: OpenFileHost
  #data: DataLayout
  #changeAttr: bigint
  #cap: HeldCap | undefined
  /** Cap whose session has ended, if the file is striped or has I/O in flight. */
  #lostCap: HeldCap | undefined
  /** Rank of the last cap. */
  #rank = 0
  #snapContext: SnapContext = { seq: 0n, snaps: [] }
  #isSnapContextCurrent = false
  /** Whether the cap is new, and the size that belongs to it has not been taken yet. */
  #awaitsSize = false
  readonly #handles = { all: 0, reads: 0, writes: 0 }
  readonly #refs = { reads: 0, writes: 0 }
  /** Number of completed writes; how many of them a flush was asked for, was sent for, and was acknowledged for. */
  readonly #writes = { done: 0, due: 0, sent: 0, flushed: 0 }
  /** Value of `#writes.sent` for each unacknowledged flush, by tid. */
  readonly #flushes = new Map<bigint, number>()
  /** Highest end and latest time of the unflushed writes. */
  #unflushed = NO_WRITES
  #lastFlush: MClientCaps | undefined
  #wantedMaxSize = 0
  /** Calls that wait for a change of state, each with a function that returns true once the call can continue. */
  readonly #waiters = new Map<() => boolean, Pick<Waiter<never>, 'fail'>>()
  #cancelFlushTimer: (() => void) | undefined
  #isRefreshing = false
  #isClosed = false
  /** Error of all further I/O, set if the file no longer exists. */
  #gone: ErrorFactory | undefined

  constructor(host: OpenFileHost, inode: InodeStat) {
    this.#host = host
    this.ino = inode.ino
    this.size = Number(inode.size)
    this.mode = inode.mode
    this.#data = inode
    this.#changeAttr = inode.changeAttr
  }

  get #isClean(): boolean {
    return this.#writes.flushed === this.#writes.done
  }

  /** Whether no other client can have changed the size. */
  get isSizeCurrent(): boolean {
    return this.#may(Cap.FileShared)
  }

  /** Bits that the reads and writes in flight rely on. */
  get #usedBits(): number {
    return (this.#refs.reads > 0 ? Cap.FileRd : 0) | (this.#refs.writes > 0 ? Cap.FileWr : 0)
  }

  get isStriped(): boolean {
    return this.#data.layout.stripeCount > 1
  }

  /** Counts a handle that is opened (1) or closed (-1). */
  countHandle({ reads, writes }: Access, delta: 1 | -1): void {
    this.#handles.all += delta
    if (reads) this.#handles.reads += delta
    if (writes) this.#handles.writes += delta
    // The acknowledgement of this flush says that the journal has no max size for this client any more.
    if (writes && this.#handles.writes === 0 && this.isStriped && this.#gone === undefined) this.#writes.done++
    // An opened handle is followed by the cap of its reply.
    if (delta < 0) this.#check()
  }

  /** Waits for the cap to read. */
  acquireRead(call: Call): Promise<CapRef> {
    return this.#until(call, 'read', () => (this.#may(Cap.FileRd) ? this.#takeRef('reads') : undefined))
  }

  /** Waits for the cap to write up to the offset `end`. */
  acquireWrite(call: Call, end: number): Promise<CapRef> {
    return this.#until(call, 'write', () => {
      this.#wantedMaxSize = Math.max(this.#wantedMaxSize, end)
      const isAllowed = this.#may(Cap.FileWr) && this.#isSnapContextCurrent && end <= this.#cap!.maxSize
      return isAllowed ? this.#takeRef('writes') : undefined
    })
  }

  /** Asks ahead for the permission to write up to `end`, which costs the MDS a write of its journal. */
  reserve(end: number): void {
    if (end <= this.#wantedMaxSize) return
    this.#wantedMaxSize = end
    this.#check()
  }

  /** Resolves when the size and the mtime of all completed writes are in the journal. */
  async flush(call: Call): Promise<void> {
    const writes = this.#writes
    const target = (writes.due = writes.done)
    if (writes.flushed < target) await this.#until(call, 'flush', () => writes.flushed >= target || undefined)
  }

  /** Resolves when no write is in flight and everything is flushed. */
  async settle(call: Call): Promise<void> {
    if (this.#refs.writes > 0) await this.#until(call, 'flush', () => this.#refs.writes === 0 || undefined)
    await this.flush(call)
  }

  #may(bit: number): boolean {
    return this.#cap !== undefined && (this.#cap.issued & bit) !== 0 && this.#cap.session.isLive
  }

  /** Resolves to the first result of `attempt` that is not undefined. */
  #until<T>(call: Call, purpose: 'read' | 'write' | 'flush', attempt: () => T | undefined): Promise<T> {
    return call.wait<T>(
      waiter => {
        if (this.#gone !== undefined) {
          waiter.fail(this.#gone)
          return undefined
        }
        const retry = (): boolean => {
          // A stream that was destroyed leaves its read-ahead behind.
          if (purpose === 'read' && this.#handles.reads === 0) {
            waiter.fail(call => new CephFsError(Errno.EBADF, call))
            return true
          }
          const result = attempt()
          if (result !== undefined) waiter.resolve(result)
          return result !== undefined
        }
        this.#waiters.set(retry, waiter)
        this.#check()
        return () => void this.#waiters.delete(retry)
      },
      () => this.#host.diagnose(this.#rank) ?? this.#diagnose(purpose)
    )
  }

  #diagnose(purpose: 'read' | 'write' | 'flush'): TimeoutCause {
    const name = this.#cap?.session.name ?? `rank ${this.#rank}`
    if (purpose === 'flush' && this.#flushes.size > 0) {
      return { reason: 'slow', hint: `${name} has not acknowledged the size of the file` }
    }
    const suspect = 'another client may not be giving its cap back (see ceph health detail)'
    return { reason: 'cap', hint: `${name} has not granted the cap to ${purpose} the file: ${suspect}` }
  }

  #takeRef(kind: 'reads' | 'writes'): CapRef {
    const { session } = this.#cap!
    const data = this.#data
    this.#refs[kind]++
    this.#host.countRef(session, this, 1)
    const release = (end?: number): void => {
      this.#refs[kind]--
      // A truncation can only have overtaken the write if the cap was lost.
      if (end !== undefined && data.truncateSeq === this.#data.truncateSeq) this.#markDirty(end)
      this.#host.countRef(session, this, -1)
      this.#check()
    }
    const { size, isSizeCurrent } = this
    return { session, data, size, isSizeCurrent, snapContext: this.#snapContext, release }
  }

  #markDirty(end: number): void {
    this.size = Math.max(this.size, end)
    this.#unflushed = { end: Math.max(this.#unflushed.end, end), mtime: utimeFromMillis(Date.now()) }
    this.#writes.done++
    this.#cancelFlushTimer ??= setTimer(this.#host.clock, FLUSH_DELAY_MS, () => {
      this.#cancelFlushTimer = undefined
      this.#writes.due = this.#writes.done
      // An MDS puts a flush off while the directory is frozen, and it then misses the request to write the journal.
      if (this.#flushes.size > 0) this.#cap?.session.flushJournal()
      this.#check()
    })
  }

  /** Continues the waiting calls, and tells the MDS what it has to know: Ceph's `check_caps()`. */
  #check(): void {
    for (const retry of this.#waiters.keys()) if (retry()) this.#waiters.delete(retry)
    if (this.#isClosed) return
    if (this.#handles.all + this.#refs.reads + this.#refs.writes === 0 && this.#isClean) return this.#close()
    if (this.#cap !== undefined) this.#updateCap(this.#cap)
    if (this.#needsRefresh() && !this.#isRefreshing) void this.#refresh()
  }

  #updateCap(cap: HeldCap): void {
    const writes = this.#writes
    const isWriting = this.#refs.writes > 0
    const hasWriters = this.#handles.writes > 0
    const mustStopWriting = (cap.issued & Cap.FileWr) === 0 || !this.#isSnapContextCurrent || !hasWriters
    const isDue = writes.due > writes.sent || (writes.done > writes.sent && mustStopWriting && !isWriting)
    const flushes = isDue && (cap.held & Cap.FileWr) !== 0
    // The last flush gives Fw back in the same message, which saves the MDS a journal entry. No truncation can come between.
    const isLast = flushes && !hasWriters && !isWriting
    if (isLast) {
      cap.issued &= ~WRITE_BITS
      cap.maxSize = cap.requestedMaxSize = this.#wantedMaxSize = 0
    }
    // Otherwise Fw is kept until the flush is acknowledged: a flush that is sent again must not undo a truncation.
    const usesWrite = isWriting || (!this.#isClean && !isLast)
    const held = cap.issued | (cap.held & ((this.#refs.reads > 0 ? Cap.FileRd : 0) | (usesWrite ? Cap.FileWr : 0)))
    const wantsWrite = hasWriters || (writes.done > writes.sent && !isLast)
    const wanted = Cap.FileShared | (this.#handles.reads > 0 ? Cap.FileRd : 0) | (wantsWrite ? Cap.FileWr : 0)
    const wantsMoreRoom = hasWriters && this.#wantedMaxSize > cap.maxSize
    const asksForRoom = wantsMoreRoom && this.#wantedMaxSize > cap.requestedMaxSize
    if (!flushes && !asksForRoom && !cap.needsAck && held === cap.held && ((wanted ^ cap.wanted) & IO_BITS) === 0)
      return

    Object.assign(cap, { held, wanted, needsAck: false })
    if (wantsMoreRoom) cap.requestedMaxSize = this.#wantedMaxSize
    const tid = flushes ? nextTid() : 0n
    if (flushes) this.#flushes.set(tid, (writes.sent = writes.done))
    const { capId, realm, seq, issueSeq, migrateSeq } = cap
    // Sync costs a write of the journal for each message. The files that are closed in one turn share one instead.
    const sharesJournal = isLast && this.#cancelFlushTimer !== undefined
    if (sharesJournal) cap.session.flushJournal()
    const update: MClientCaps = {
      ...EMPTY_CLIENT_CAPS,
      op: CapOp.Update,
      ino: this.ino,
      realm,
      capId,
      seq,
      issueSeq,
      migrateSeq,
      caps: held,
      wanted,
      dirty: flushes ? Cap.FileWr : 0,
      // The MDS gives the size to the snapshots that are newer than the context of the writes. So a flush has only the
      // end of those writes: the size of the file may include what another client did after such a snapshot.
      snapFollows: this.#snapContext.seq,
      size: BigInt(flushes ? this.#unflushed.end : this.size),
      maxSize: BigInt(wantsMoreRoom ? this.#wantedMaxSize : 0),
      truncateSeq: this.#data.truncateSeq,
      truncateSize: this.#data.truncateSize,
      mtime: this.#unflushed.mtime,
      ctime: this.#unflushed.mtime,
      changeAttr: flushes ? ++this.#changeAttr : this.#changeAttr,
      osdEpochBarrier: this.#host.epochBarrier(),
      // A flush is never repeated with the same tid, so the MDS need not remember earlier ones.
      oldestFlushTid: tid,
      flags: (flushes && !sharesJournal) || asksForRoom ? CapsFlag.Sync : 0
    }
    if (flushes) this.#lastFlush = update
    if (flushes && !this.#isSnapContextCurrent) this.#flushSnap(cap)
    cap.session.send({ ...encodeMessage(clientCaps, update), tid })
  }

  /** Gives the last flush to the snapshots. An update misses those of a file with hard links, and leaves the MDS waiting. */
  #flushSnap({ session }: HeldCap): void {
    if (this.#refs.writes > 0 || this.#unflushed.end === 0) return
    session.send(encodeMessage(clientCaps, { ...this.#lastFlush!, op: CapOp.Flushsnap, oldestFlushTid: 0n, flags: 0 }))
  }

  #close(): void {
    this.#isClosed = true
    this.#cancelFlushTimer?.()
    // The MDS ignores a release that crosses the reply to another open, and would wait for the revoked bits for ever.
    const cap = this.#cap
    if (cap !== undefined && cap.held !== cap.issued && this.#gone === undefined) this.#updateCap(cap)
    this.#releaseCap()
    this.#host.onClosed(this)
  }

  #releaseCap(): void {
    if (this.#cap === undefined) return
    const { session, capId, migrateSeq, issueSeq } = this.#cap
    session.release({ ino: this.ino, capId, migrateSeq, issueSeq })
    this.#cap = undefined
  }

  // Messages of the MDS

  /** Takes the size, the cap and the snap context of a reply. Returns false if the caller has to release the cap. */
  takeReply(session: Session, inode: InodeStat, realms: readonly SnapRealmInfo[], isOpen: boolean): boolean {
    const { capId, seq, mseq, realm, caps, wanted, flags } = inode.cap
    const isAuth = (flags & CAP_FLAG_AUTH) !== 0
    const current = this.#cap
    const isBetter =
      current === undefined
        ? isOpen || isAuth
        : current.session === session || (isAuth && (!current.isAuth || mseq > current.migrateSeq))
    const keeps = capId !== 0n && isBetter
    const cap = keeps ? this.#adopt(session, capId, isAuth) : undefined
    this.#takeSize(inode)
    this.mode = inode.mode
    if (cap !== undefined) {
      Object.assign(cap, { realm, issueSeq: seq, migrateSeq: mseq })
      this.#takeGrant(cap, { seq, caps, wanted, maxSize: inode.maxSize, layout: inode.layout, poolNs: inode.poolNs })
    }
    // The context changes only when all writes with the previous context have been flushed.
    const needsContext = !this.#isSnapContextCurrent && this.#isClean && this.#refs.writes === 0
    if (needsContext && realms.length > 0 && this.#cap?.session === session) {
      this.realms = realms
      this.#snapContext = snapContextOf(realms)
      this.#isSnapContextCurrent = true
    }
    this.#check()
    return keeps
  }

  /** Handles a cap message. Returns false for an import that the caller has to release. */
  takeCaps(session: Session, message: MClientCaps, tid: bigint): boolean {
    const { op, capId, seq, migrateSeq, realm } = message
    if (op === CapOp.Import) {
      // The imports of two ranks can overtake each other.
      if (this.#cap !== undefined && this.#cap.migrateSeq > migrateSeq && this.#cap.session !== session) return false
      // The rank may have merged the imported cap into one that it had issued itself.
      if (this.#cap?.session === session) this.#forgetCap()
      Object.assign(this.#adopt(session, capId, true), { realm, issueSeq: seq, migrateSeq })
    }
    const cap = this.#cap
    if (cap?.session !== session || cap.capId !== capId) return true
    if (op === CapOp.Export) this.#forgetCap()
    else if (op === CapOp.FlushAck) this.#takeFlushAck(tid)
    else if (op === CapOp.Trunc) this.#takeSize(message)
    else if (op === CapOp.Grant || op === CapOp.Revoke || op === CapOp.Import) {
      this.#takeSize(message)
      this.#takeGrant(cap, message)
      cap.needsAck ||= op === CapOp.Revoke
    }
    this.#check()
    return true
  }

  /** Returns the file's cap, after replacing it if it is not the given one. */
  #adopt(session: Session, capId: bigint, isAuth: boolean): HeldCap {
    if (this.#cap?.session === session && this.#cap.capId === capId) return Object.assign(this.#cap, { isAuth })
    // The previous authoritative rank exports its cap by itself.
    if (this.#cap?.isAuth === false) this.#releaseCap()
    this.#forgetCap()
    this.#rank = session.rank
    this.#awaitsSize = true
    this.#lostCap = undefined
    return (this.#cap = {
      session,
      capId,
      realm: 0n,
      seq: 0,
      issueSeq: 0,
      migrateSeq: 0,
      isAuth,
      issued: 0,
      held: 0,
      wanted: 0,
      maxSize: 0,
      requestedMaxSize: 0,
      needsAck: false
    })
  }

  #takeGrant(
    cap: HeldCap,
    grant: Pick<MClientCaps, 'seq' | 'caps' | 'wanted' | 'maxSize' | 'layout' | 'poolNs'>
  ): void {
    const { seq, caps, wanted, layout, poolNs } = grant
    const maxSize = Number(grant.maxSize)
    // The MDS drops a request for a larger max size if it has to change the lock of the file first.
    if (maxSize !== cap.maxSize || (caps & ~cap.issued & Cap.FileWr) !== 0) cap.requestedMaxSize = 0
    Object.assign(cap, { seq, issued: caps, held: cap.held | caps, wanted, maxSize })
    const { truncateSeq, truncateSize } = this.#data
    this.#data = { layout, poolNs, truncateSeq, truncateSize }
  }

  /** A later truncation replaces the size, and so does a new cap if nothing is unflushed. Otherwise the larger size is the newer one. */
  #takeSize(from: Pick<InodeStat, 'size' | 'truncateSeq' | 'truncateSize' | 'changeAttr'>): void {
    const { truncateSeq, truncateSize, changeAttr } = from
    if (changeAttr > this.#changeAttr) this.#changeAttr = changeAttr
    // A failover can undo a truncation whose reply was unsafe. A write that carried it would truncate the objects.
    const replaces = this.#awaitsSize && this.#isClean && this.#refs.writes === 0
    this.#awaitsSize = false
    if (!replaces && truncateSeq < this.#data.truncateSeq) return
    if (!replaces && truncateSeq === this.#data.truncateSeq) this.size = Math.max(this.size, Number(from.size))
    else {
      this.size = Number(from.size)
      this.#wantedMaxSize = this.chargedSize = 0
      // A size that was left unflushed when the cap was lost would undo the truncation.
      this.#discardFlushes()
    }
    this.#data = { layout: this.#data.layout, poolNs: this.#data.poolNs, truncateSeq, truncateSize }
  }

  #takeFlushAck(tid: bigint): void {
    this.#writes.flushed = Math.max(this.#writes.flushed, this.#flushes.get(tid) ?? 0)
    this.#flushes.delete(tid)
    if (this.#isClean) this.#unflushed = NO_WRITES
  }

  #discardFlushes(): void {
    this.#writes.sent = this.#writes.flushed = this.#writes.done
    this.#unflushed = NO_WRITES
    this.#flushes.clear()
  }

  /** Returns the inode with the size and mtime that are not flushed. The MDS does not ask a client that has Fx for them. */
  withUnflushed(inode: InodeStat): InodeStat {
    if (this.#isClean || inode.truncateSeq !== this.#data.truncateSeq) return inode
    const mtime = later(inode.mtime, this.#unflushed.mtime)
    return { ...inode, size: BigInt(this.size), mtime, ctime: later(inode.ctime, mtime) }
  }

  /** Holds new writes back until those with the old snap context are flushed, and the new context is known. */
  invalidateSnapContext(): void {
    const cap = this.#cap
    // A flush in flight may have crossed the snap message. Once the session has lapsed, a truncation may have followed it.
    const hasCrossed = this.#isSnapContextCurrent && !this.#isClean && this.#writes.sent === this.#writes.done
    if (hasCrossed && cap?.session.isLive === true) {
      this.#flushSnap(cap)
      cap.session.flushJournal()
    }
    this.#isSnapContextCurrent = false
    this.#check()
  }

  /** Stops using the cap of a stale session. The MDS grants it again once the session is renewed. */
  handleStale(session: Session): void {
    if (this.#cap?.session !== session) return
    this.#cap.issued = 0
    this.invalidateSnapContext()
  }

  handleSessionEnd(session: Session): void {
    if (this.#cap?.session === session) {
      this.#lostCap = (this.isStriped || this.#usedBits !== 0) && this.#cap.isAuth ? this.#cap : undefined
      this.#forgetCap()
    }
    this.#check()
  }

  /** Returns whether a session would name the cap of this file in its reconnect. */
  isReclaimedBy({ mode, rank }: Session): boolean {
    return mode === 'reconnect' && this.#cap === undefined && this.#lostCap?.session.rank === rank
  }

  /** Returns the cap to name in the reconnect of a session. It has only the bits in use: the MDS grants the others again. */
  reclaim(session: Session): ReclaimedCap | undefined {
    if (!this.isReclaimedBy(session)) return undefined
    const { capId, realm, wanted } = this.#lostCap!
    const issued = Cap.Pin | this.#usedBits
    Object.assign(this.#adopt(session, capId, true), { realm, wanted, issued: Cap.Pin, held: issued })
    const flock = new Uint8Array(0)
    return { path: '', capId, wanted, issued, snaprealm: realm, pathbase: 0n, flock, snapFollows: 0n }
  }

  /** Continues the calls that have waited for a session. */
  resume(): void {
    this.#check()
  }

  // Recovery

  /** Drops the cap. Unacknowledged flushes are sent again with the next cap. */
  #forgetCap(): void {
    this.#cap = undefined
    this.#isSnapContextCurrent = false
    this.#writes.sent = this.#writes.flushed
    this.#flushes.clear()
  }

  #needsCap(): boolean {
    return this.#cap === undefined || (!this.#cap.isAuth && (this.#handles.writes > 0 || !this.#isClean))
  }

  #needsRefresh(): boolean {
    if (this.#isClosed || this.#gone !== undefined) return false
    if (this.#needsCap()) return this.#waiters.size > 0 || !this.#isClean
    const isQuiet = this.#isClean && this.#refs.writes === 0
    return !this.#isSnapContextCurrent && isQuiet && this.#handles.writes > 0 && this.#waiters.size > 0
  }

  /** Gets a new cap or a new snap context. A reply has no cap while the inode moves to another rank. */
  async #refresh(): Promise<void> {
    this.#isRefreshing = true
    for (let delay = 0; this.#needsRefresh(); delay = Math.min(2 * delay + 1, MAX_REFRESH_DELAY_MS)) {
      const access = { reads: this.#handles.reads > 0, writes: this.#handles.writes > 0 || !this.#isClean }
      try {
        await (this.#needsCap() ? this.#host.reopen(this.ino, access) : this.#host.getRealms(this.ino, this.#rank))
      } catch (error) {
        this.#handleRefreshError(error as CephFsError)
      }
      if (delay > 0 && this.#needsRefresh()) await this.#host.clock.sleep(delay)
    }
    this.#isRefreshing = false
  }

  #handleRefreshError(cause: CephFsError): void {
    if (hasCode(cause, 'ESTALE', 'ENOENT')) {
      const reason = 'the file was removed while this client had no cap for it'
      return this.stop(call => new CephFsError(Errno.ESTALE, call, { reason, cause }))
    }
    const reason = `the file cannot be opened again (${cause.message})`
    this.#failWaiters(call => new CephFsError(cause.errno, call, { reason, cause }))
  }

  #failWaiters(error: ErrorFactory): void {
    for (const { fail } of this.#waiters.values()) fail(error)
    this.#waiters.clear()
  }

  /** Fails all current and future I/O, and gives up the unflushed size. */
  stop(error: ErrorFactory): void {
    this.#gone ??= error
    this.#failWaiters(error)
    this.#cancelFlushTimer?.()
    this.#discardFlushes()
    this.#check()
  }
}
