/*
  An open file: its cap, size, layout and snap context, shared by all its handles

  Each read and write holds a cap reference. While a reference is held, nothing may wait for an MDS, which may need that cap
  back in order to reply. Revokes and snapshots wait for the references.

  A write is durable without a flush: the max size is in the journal, and if the session ends, the MDS finds the size from the
  objects. The cap is therefore never released, nor Fw given back, before the size has been sent.

  The MDS gets that size wrong if the file is striped over several objects: too small, or padded with zeros. So for a striped
  file a write that extends it waits for the flush, the cap is reclaimed after a failover, and the last handle ends with a flush.

  Every change of state ends in #check(), which decides what to tell the MDS.
*/
import { Errno } from '@cephwire/codec'
import { setTimer } from '@cephwire/internal'
import { encodeMessage } from '@cephwire/messages'
import { Cap, CAP_FLAG_AUTH, CapOp, CapsFlag, clientCaps } from '@cephwire/messages/mds'
import { DirtyState } from './dirty-state.js'
import { CephFsError, hasCode } from './errors.js'
import { bitsOf, HeldCap } from './held-cap.js'
import { nextTid } from './mds-client.js'
import { snapContextOf } from './reply.js'
import type { Clock } from '@cephwire/internal'
import type { InodeStat, MClientCaps, SnapRealmInfo } from '@cephwire/messages/mds'
import type { SnapContext } from '@cephwire/rados'
import type { Call, Waiter } from './call.js'
import type { ErrorFactory, TimeoutCause } from './errors.js'
import type { Access, CapDemand, CapRef, DataLayout } from './held-cap.js'
import type { ReclaimedCap, Session } from './session.js'

/** The owner of the open files. */
export interface OpenFileHost {
  readonly clock: Clock
  /** The user that an MDS of Ceph 16 checks a cap update for, as it does a request. */
  readonly caller: Pick<MClientCaps, 'callerUid' | 'callerGid'>
  epochBarrier(): number
  /** Opens a file again by its inode number. The reply reaches the file through `takeReply()`. */
  reopen(ino: bigint, access: Access): Promise<unknown>
  /** Requests an inode and its snap realms from a rank. The reply reaches the file through `takeReply()`. */
  getRealms(ino: bigint, rank: number): Promise<unknown>
  diagnose(rank: number): TimeoutCause | undefined
  /** Counts a cap reference that is taken (1) or released (-1). */
  countRef(session: Session, file: OpenFile, delta: 1 | -1): void
  /** Called when the file has no handles, no I/O and nothing to flush. */
  onClosed(file: OpenFile): void
}

/** Time after a write at which size and mtime are flushed, for recursive statistics, quotas and listings. */
const FLUSH_DELAY_MS = 1000
const MAX_REFRESH_DELAY_MS = 1000

/** An open regular file outside of snapshots. */
export class OpenFile {
  readonly ino: bigint
  size: number
  mode: number
  uid: number
  /** Whether another client may have changed the mode, the owner or the path: the MDS has revoked As or Ls. */
  mayHaveNewPermissions = false
  /** Whether an MDS that has issued a cap for the file checks flushes against the key. */
  hasCheckedFlushes = false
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
  readonly #dirty = new DirtyState()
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
    this.uid = inode.uid
    this.#data = inode
    this.#changeAttr = inode.changeAttr
  }

  /** Whether no other client can have changed the size. */
  get isSizeCurrent(): boolean {
    return this.#may(Cap.FileShared)
  }

  /** Bits that the reads and writes in flight rely on. */
  get #usedBits(): number {
    return bitsOf({ reads: this.#refs.reads > 0, writes: this.#refs.writes > 0 })
  }

  /** Whether no write is in flight, and all completed writes are flushed. */
  get #isSettled(): boolean {
    return this.#dirty.isClean && this.#refs.writes === 0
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
    if (writes && this.#handles.writes === 0 && this.isStriped && this.#gone === undefined) this.#dirty.markDirty()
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

  /** Requests a max size of `end` in advance, since each request costs the MDS a write of its journal. */
  reserve(end: number): void {
    if (end <= this.#wantedMaxSize) return
    this.#wantedMaxSize = end
    this.#check()
  }

  /** Resolves when the size and the mtime of all completed writes are in the journal. */
  async flush(call: Call): Promise<void> {
    const isFlushed = this.#dirty.requestFlush()
    if (!isFlushed()) await this.#until(call, 'flush', () => isFlushed() || undefined)
  }

  /** Resolves when no write is in flight and everything is flushed. */
  async settle(call: Call): Promise<void> {
    if (this.#refs.writes > 0) await this.#until(call, 'flush', () => this.#refs.writes === 0 || undefined)
    await this.flush(call)
  }

  #may(bit: number): boolean {
    return this.#cap?.allows(bit) === true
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
    if (purpose === 'flush' && this.#dirty.isFlushing) {
      return { reason: 'slow', hint: `${name} has not acknowledged the size of the file` }
    }
    const suspect = 'another client may not be giving its cap back (see ceph health detail)'
    // An MDS of Ceph 16 ignores the request for a larger max size if the key does not allow the write.
    const key = purpose === 'write' && this.#may(Cap.FileWr) ? ', or a key with uid= may not write the file' : ''
    return { reason: 'cap', hint: `${name} has not granted the cap to ${purpose} the file: ${suspect}${key}` }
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
    this.#dirty.addWrite(end)
    this.#cancelFlushTimer ??= setTimer(this.#host.clock, FLUSH_DELAY_MS, () => {
      this.#cancelFlushTimer = undefined
      this.#dirty.requestFlush()
      // An MDS puts a flush off while the directory is frozen, and it then misses the request to write the journal.
      if (this.#dirty.isFlushing) this.#cap?.session.flushJournal()
      this.#check()
    })
  }

  /** Continues the waiting calls, and tells the MDS what it has to know: Ceph's `check_caps()`. */
  #check(): void {
    for (const retry of this.#waiters.keys()) if (retry()) this.#waiters.delete(retry)
    if (this.#isClosed) return
    if (this.#handles.all + this.#refs.reads + this.#refs.writes === 0 && this.#dirty.isClean) return this.#close()
    if (this.#cap !== undefined) this.#updateCap(this.#cap)
    if (this.#needsRefresh() && !this.#isRefreshing) void this.#refresh()
  }

  #updateCap(cap: HeldCap): void {
    const dirty = this.#dirty
    const isWriting = this.#refs.writes > 0
    const hasWriters = this.#handles.writes > 0
    const mustStopWriting = (cap.issued & Cap.FileWr) === 0 || !this.#isSnapContextCurrent || !hasWriters
    const flushes = (dirty.isDue || (dirty.hasUnsent && mustStopWriting && !isWriting)) && (cap.held & Cap.FileWr) !== 0
    // The last flush gives Fw back in the same message, which saves the MDS a journal entry. No truncation can come between.
    const isLast = flushes && !hasWriters && !isWriting
    if (isLast) {
      cap.stopWriting()
      this.#wantedMaxSize = 0
    }
    const wantsWrite = hasWriters || (dirty.hasUnsent && !isLast)
    const demand = {
      // Otherwise Fw is kept until the flush is acknowledged: a flush that is sent again must not undo a truncation.
      used: this.#usedBits | (!dirty.isClean && !isLast ? Cap.FileWr : 0),
      wanted: Cap.FileShared | bitsOf({ reads: this.#handles.reads > 0, writes: wantsWrite }),
      maxSize: hasWriters ? this.#wantedMaxSize : 0
    }
    if (flushes) this.#sendFlush(cap, demand, isLast)
    else if (cap.needsUpdate(demand)) cap.session.send(encodeMessage(clientCaps, this.#makeUpdate(cap, demand)))
  }

  #makeUpdate(cap: HeldCap, demand: CapDemand): MClientCaps {
    const flags = cap.needsMaxSize(demand) ? CapsFlag.Sync : 0
    return {
      ...cap.update(demand),
      ...this.#host.caller,
      ino: this.ino,
      snapFollows: this.#snapContext.seq,
      size: BigInt(this.size),
      truncateSeq: this.#data.truncateSeq,
      truncateSize: this.#data.truncateSize,
      mtime: this.#dirty.mtime,
      ctime: this.#dirty.mtime,
      changeAttr: this.#changeAttr,
      osdEpochBarrier: this.#host.epochBarrier(),
      flags
    }
  }

  #sendFlush(cap: HeldCap, demand: CapDemand, isLast: boolean): void {
    const tid = nextTid()
    this.#dirty.startFlush(tid)
    this.#changeAttr++
    // Sync costs a write of the journal for each message. The files that are closed in one turn share one instead.
    const sharesJournal = isLast && this.#cancelFlushTimer !== undefined
    if (sharesJournal) cap.session.flushJournal()
    this.#lastFlush = {
      ...this.#makeUpdate(cap, demand),
      dirty: Cap.FileWr,
      // The MDS gives the size to the snapshots that are newer than the context of the writes. So a flush has only the
      // end of those writes: the size of the file may include what another client did after such a snapshot.
      size: BigInt(this.#dirty.end),
      // A flush is never repeated with the same tid, so the MDS need not remember earlier ones.
      oldestFlushTid: tid,
      flags: sharesJournal ? 0 : CapsFlag.Sync
    }
    if (!this.#isSnapContextCurrent) this.#flushSnap(cap)
    cap.session.send({ tid, ...encodeMessage(clientCaps, this.#lastFlush) })
  }

  /** Gives the last flush to the snapshots. An update misses those of a file with hard links, and leaves the MDS waiting. */
  #flushSnap({ session }: HeldCap): void {
    if (this.#refs.writes > 0 || this.#dirty.end === 0) return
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
    this.uid = inode.uid
    if (cap !== undefined) {
      Object.assign(cap, { realm, issueSeq: seq, migrateSeq: mseq })
      this.#takeGrant(cap, { seq, caps, wanted, maxSize: inode.maxSize, layout: inode.layout, poolNs: inode.poolNs })
    }
    // The context changes only when all writes with the previous context have been flushed.
    const needsContext = !this.#isSnapContextCurrent && this.#isSettled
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
    else if (op === CapOp.FlushAck) this.#dirty.acknowledge(tid)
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
    return (this.#cap = new HeldCap(session, capId, isAuth))
  }

  #takeGrant(
    cap: HeldCap,
    grant: Pick<MClientCaps, 'seq' | 'caps' | 'wanted' | 'maxSize' | 'layout' | 'poolNs'>
  ): void {
    if ((cap.issued & ~grant.caps & (Cap.AuthShared | Cap.LinkShared)) !== 0) this.mayHaveNewPermissions = true
    this.hasCheckedFlushes ||= cap.session.checksFlushes
    cap.takeGrant(grant)
    const { truncateSeq, truncateSize } = this.#data
    this.#data = { layout: grant.layout, poolNs: grant.poolNs, truncateSeq, truncateSize }
  }

  /** A later truncation replaces the size, and so does a new cap if nothing is unflushed. Otherwise the larger size is the newer one. */
  #takeSize(from: Pick<InodeStat, 'size' | 'truncateSeq' | 'truncateSize' | 'changeAttr'>): void {
    const { truncateSeq, truncateSize, changeAttr } = from
    if (changeAttr > this.#changeAttr) this.#changeAttr = changeAttr
    // A failover can undo a truncation whose reply was unsafe. A write that carried it would truncate the objects.
    const replaces = this.#awaitsSize && this.#isSettled
    this.#awaitsSize = false
    if (!replaces && truncateSeq < this.#data.truncateSeq) return
    if (!replaces && truncateSeq === this.#data.truncateSeq) this.size = Math.max(this.size, Number(from.size))
    else {
      this.size = Number(from.size)
      this.#wantedMaxSize = this.chargedSize = 0
      // A size that was left unflushed when the cap was lost would undo the truncation.
      this.#dirty.discard()
    }
    this.#data = { layout: this.#data.layout, poolNs: this.#data.poolNs, truncateSeq, truncateSize }
  }

  /** Returns the inode with the size and mtime that are not flushed. The MDS does not ask a client that has Fx for them. */
  withUnflushed(inode: InodeStat): InodeStat {
    const isBehind = !this.#dirty.isClean && inode.truncateSeq === this.#data.truncateSeq
    return isBehind ? this.#dirty.applyTo(inode, this.size) : inode
  }

  /** Holds new writes back until those with the old snap context are flushed, and the new context is known. */
  invalidateSnapContext(): void {
    const cap = this.#cap
    // A flush in flight may have crossed the snap message. Once the session has lapsed, a truncation may have followed it.
    const hasCrossed = this.#isSnapContextCurrent && !this.#dirty.isClean && !this.#dirty.hasUnsent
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
    const lost = this.#lostCap!
    return this.#adopt(session, lost.capId, true).reclaim(lost, this.#usedBits)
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
    this.#dirty.requeue()
  }

  #needsCap(): boolean {
    return this.#cap === undefined || (!this.#cap.isAuth && (this.#handles.writes > 0 || !this.#dirty.isClean))
  }

  #needsRefresh(): boolean {
    if (this.#isClosed || this.#gone !== undefined) return false
    if (this.#needsCap()) return this.#waiters.size > 0 || !this.#dirty.isClean
    return !this.#isSnapContextCurrent && this.#isSettled && this.#handles.writes > 0 && this.#waiters.size > 0
  }

  /** Gets a new cap or a new snap context. A reply has no cap while the inode moves to another rank. */
  async #refresh(): Promise<void> {
    this.#isRefreshing = true
    for (let delay = 0; this.#needsRefresh(); delay = Math.min(2 * delay + 1, MAX_REFRESH_DELAY_MS)) {
      const access = { reads: this.#handles.reads > 0, writes: this.#handles.writes > 0 || !this.#dirty.isClean }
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
    this.#dirty.discard()
    this.#check()
  }
}
