/*
  The cap messages of an open file to the MDS

    update      gives revoked bits back, and names the wanted bits and the max size
    flush       an update that also carries the size and the mtime, and is acknowledged
    flushsnap   gives the last flush to a snapshot
*/
import { setTimer } from '@cephwire/internal'
import { encodeMessage } from '@cephwire/messages'
import { Cap, CapOp, CapsFlag, clientCaps } from '@cephwire/messages/internal/mds'
import { bitsOf } from '../mds/held-cap.js'
import { nextTid } from '../mds/mds-client.js'
import type { Clock } from '@cephwire/internal'
import type { MClientCaps } from '@cephwire/messages/internal/mds'
import type { CapDemand, HeldCap } from '../mds/held-cap.js'
import type { FileState } from './file-state.js'

/** The parts of a cap message that are the same for all files of a client. */
export interface CapReporterHost {
  readonly clock: Clock
  /** The user that an MDS of Ceph 16 checks a cap update for, as it does a request. */
  readonly caller: Pick<MClientCaps, 'callerUid' | 'callerGid'>
  epochBarrier(): number
}

/** Time after a write at which size and mtime are flushed, for recursive statistics, quotas and listings. */
const FLUSH_DELAY_MS = 1000

/** Reports the state of an open file to the MDS: `send_cap()` of libcephfs. */
export class CapReporter {
  readonly #host: CapReporterHost
  readonly #file: FileState
  #lastFlush: MClientCaps | undefined
  #cancelFlushTimer: (() => void) | undefined

  constructor(host: CapReporterHost, file: FileState) {
    this.#host = host
    this.#file = file
  }

  /** Requests a flush after a delay, and then calls `onDue`. Does nothing if a flush is scheduled already. */
  scheduleFlush(onDue: () => void): void {
    this.#cancelFlushTimer ??= setTimer(this.#host.clock, FLUSH_DELAY_MS, () => {
      this.#cancelFlushTimer = undefined
      this.#file.dirty.requestFlush()
      onDue()
    })
  }

  cancelScheduledFlush(): void {
    this.#cancelFlushTimer?.()
  }

  /**
   * Makes the next report acknowledge a revoke. If Fw is revoked, that report repeats the flushes in flight: the MDS defers
   * a flush while it freezes the directory, and the freeze may now be waiting for Fw.
   */
  takeRevoke(cap: HeldCap): void {
    const { dirty } = this.#file
    cap.needsAck = true
    if ((cap.held & ~cap.issued & Cap.FileWr) === 0 || !dirty.isFlushing) return
    dirty.requeue()
    dirty.requestFlush()
  }

  /** Sends a flush or an update, if the MDS needs one. */
  report(cap: HeldCap): void {
    const file = this.#file
    const { dirty, handles } = file
    const isWriting = file.refs.writes > 0
    const hasWriters = handles.writes > 0
    const mustStopWriting = (cap.issued & Cap.FileWr) === 0 || !file.isSnapContextCurrent || !hasWriters
    // A flush whose acknowledgement was lost in a failover must not undo a truncation that has followed it.
    const mayFlush = (cap.held & Cap.FileWr) !== 0 && !file.awaitsSize
    const flushes = mayFlush && (dirty.isDue || (dirty.hasUnsent && mustStopWriting && !isWriting))
    // The last flush gives Fw back in the same message, which saves the MDS a journal entry. No truncation can come between.
    const isLast = flushes && !hasWriters && !isWriting
    if (isLast) {
      cap.stopWriting()
      file.wantedMaxSize = 0
    }
    // close() does not wait for this flush. Its caller may block the event loop, and could then not answer a revoke.
    const isClosed = handles.all === 0 && !isWriting && dirty.isStored && (isLast || dirty.isFlushing)
    if (isClosed) cap.issued &= Cap.Pin
    const wantsWrite = hasWriters || (dirty.hasUnsent && !isLast)
    const demand = {
      // Otherwise Fw is kept until the flush is acknowledged: a flush that is sent again must not undo a truncation.
      used: file.usedBits | (!dirty.isClean && !isLast ? Cap.FileWr : 0),
      wanted: isClosed ? 0 : Cap.FileShared | bitsOf({ reads: handles.reads > 0, writes: wantsWrite }),
      maxSize: hasWriters ? file.wantedMaxSize : 0
    }
    if (flushes) this.#sendFlush(cap, demand, isLast)
    else if (cap.needsUpdate(demand)) cap.session.send(encodeMessage(clientCaps, this.#makeUpdate(cap, demand)))
  }

  #makeUpdate(cap: HeldCap, demand: CapDemand): MClientCaps {
    const { ino, snapContext, size, data, dirty, changeAttr } = this.#file
    const flags = cap.needsMaxSize(demand) ? CapsFlag.Sync : 0
    return {
      ...cap.update(demand),
      ...this.#host.caller,
      ino,
      snapFollows: snapContext.seq,
      size: BigInt(size),
      truncateSeq: data.truncateSeq,
      truncateSize: data.truncateSize,
      mtime: dirty.mtime,
      ctime: dirty.mtime,
      changeAttr,
      osdEpochBarrier: this.#host.epochBarrier(),
      flags
    }
  }

  #sendFlush(cap: HeldCap, demand: CapDemand, isLast: boolean): void {
    const file = this.#file
    const tid = nextTid()
    file.dirty.startFlush(tid)
    file.account(file.dirty.end)
    file.changeAttr++
    // Sync costs a write of the journal for each message. The files that are closed in one turn share one instead.
    const sharesJournal = isLast && this.#cancelFlushTimer !== undefined
    if (sharesJournal) cap.session.flushJournal()
    this.#lastFlush = {
      ...this.#makeUpdate(cap, demand),
      dirty: Cap.FileWr,
      // The MDS gives the size to the snapshots that are newer than the context of the writes. So a flush has only the
      // end of those writes: the size of the file may include what another client did after such a snapshot.
      size: BigInt(file.dirty.end),
      // A flush is never repeated with the same tid, so the MDS need not remember earlier ones.
      oldestFlushTid: tid,
      flags: sharesJournal ? 0 : CapsFlag.Sync
    }
    if (!file.isSnapContextCurrent) this.flushSnap(cap)
    cap.session.send({ tid, ...encodeMessage(clientCaps, this.#lastFlush) })
  }

  /** Gives the last flush to the snapshots. An update misses those of a file with hard links, and leaves the MDS waiting. */
  flushSnap({ session }: HeldCap): void {
    if (this.#file.refs.writes > 0 || this.#file.dirty.end === 0) return
    session.send(encodeMessage(clientCaps, { ...this.#lastFlush!, op: CapOp.Flushsnap, oldestFlushTid: 0n, flags: 0 }))
  }
}
