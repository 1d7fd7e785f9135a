/*
  The exclusive lock of an open image        src/librbd/ExclusiveLock.cc, ImageWatcher.cc

  Writes, and the steps of a long operation, hold an RwLock in shared mode. Short operations, a handover and close() block
  writes: they hold it exclusively, and first wait for every data op that was sent. The lock is therefore never released, and
  no snapshot is taken, while the outcome of a write is unknown. Timeouts and signals end the caller's wait, not data ops.

  The owner hands the lock over on request, and runs the operations that other clients forward to it.
*/
import { isErrno, PoolFullError, RadosClosedError, RadosError, RadosTimeoutError } from '@cephwire/rados'
import { raceSignal, settleAll, systemClock } from '@cephwire/internal'
import { RwLock } from '@cephwire/internal/tasks'
import { encode, Errno } from '@cephwire/codec'
import { bindPool, withView } from '@cephwire/rados/internal'
import { setModifyTimestamp } from '../cls/io.js'
import * as cls from '../cls/rbd.js'
import { checkWritable, headerOid } from '../core/header.js'
import { bindImageCtx } from '../core/image-ctx.js'
import { mirroringOf } from '../core/mirroring.js'
import { Settings } from '../core/settings.js'
import { probeForStall, timeoutOf, track, waitFor, wasStalled } from '../core/wait.js'
import { HeadMap } from '../io/head-map.js'
import { ObjectQueue } from '../io/object-queue.js'
import { dataPoolFor, ObjectWriter } from '../io/object-writer.js'
import { HeaderWatch } from './header-watch.js'
import { Lease, isSameForWrites } from './lease.js'
import { drainEndedOwners, fenceLocalOwner, registerOwner } from './local-owners.js'
import * as locking from './managed-lock.js'
import { OwnedLocks } from './owned-locks.js'
import { RequestServer, RETRY_DELAY_MS } from './owner-requests.js'
import { NOT_SUPPORTED, NOTIFY_TIMEOUT_MS, NotifyOp, ownerMessage } from './watch-notify.js'
import type { Locker, OpOptions, Pool, Rados, Watch } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { ImageCtx } from '../core/image-ctx.js'
import type { WriteProgress } from '../core/wait.js'
import type { WriteContext } from '../io/object-writer.js'
import type { HeaderEvent, Subscription } from './header-watch.js'
import type { LocalOwner } from './local-owners.js'
import type { OwnerRequest } from './owner-requests.js'

/**
 * Maximum time in milliseconds to wait, after releasing the exclusive lock, for the requesting client to acquire it.
 */
const HANDOVER_MS = 1000
/**
 * Time in milliseconds that `Image#destroy()` waits for in-flight ops. If they complete in time, the exclusive lock is
 * released cleanly, and the next lock owner need not blocklist this client.
 */
export const DESTROY_TIMEOUT_MS = 1000
/** Maximum size of `ExclusiveLock#modifiedObjects`. */
const MAX_MODIFIED_OBJECTS = 2 ** 20

/** Settings of an ExclusiveLock. */
export interface LockSettings {
  /**
   * Whether the lock belongs to an open handle rather than to one operation. Such a lock reads the header on every update,
   * instead of before the next I/O.
   */
  readonly isLongLived: boolean
  /** Runs a request of another client, as `RequestHost#execute` does. Without it, requesters take the lock instead. */
  readonly execute?:
    | ((lock: ExclusiveLock, rados: Rados, request: OwnerRequest, options: BulkOptions) => Promise<boolean>)
    | undefined
}

/** The caller of `ExclusiveLock#write()`. */
export interface WriteCaller {
  readonly rados: Rados
  /** Limits the wait for the exclusive lock. */
  readonly timeout: number | undefined
  /** Signal that the caller has stopped waiting. The parts of the request that have not been sent are then dropped. */
  readonly abandoned?: AbortSignal | undefined
  readonly progress?: WriteProgress | undefined
}

/** The result of `ExclusiveLock#beginOperation()`. */
export interface OperationGuard {
  readonly blocksWrites: boolean
  /** Admits the next operation and unblocks writes. Idempotent. */
  readonly release: () => void
}

/** Callback for a data object whose modification has ended, with the operation that has made it, if any. */
export type ModifyListener = (object: number, operation: object | undefined) => void

/**
 * The header watch and the exclusive lock of one image, whether or not this client owns the lock at the moment. An
 * instance lives as long as an open `Image`, or for a single maintenance operation.
 */
export class ExclusiveLock implements LocalOwner {
  readonly lease: Lease
  readonly watch: HeaderWatch
  readonly locks: OwnedLocks
  readonly modifyListeners = new Set<ModifyListener>()
  /**
   * Numbers of the modified data objects. An import assigns a set, so that it knows which objects to remove if it fails.
   * Reset to undefined if the set is full.
   */
  modifiedObjects: Set<number> | undefined
  /** Number of times that the lock has been released. An operation compares it to detect a handover. */
  releaseCount = 0
  readonly #id: string
  /** Pool of the image header, for background ops that are not part of any API call. */
  readonly #control: Pool
  readonly #isLongLived: boolean
  readonly #server: RequestServer | undefined
  /** Held in shared mode by each write and each step, and in exclusive mode to block them. */
  readonly #ioLock = new RwLock()
  /** Mutex that admits one operation, handover or close() at a time. It is acquired before `#ioLock`. */
  readonly #operations = new RwLock()
  /** Controller that `close()` aborts, to cancel a lock acquisition or a quiesce that no caller is waiting for. */
  readonly #closing = new AbortController()
  /** Controller that cancels the writes that wait for space in a full pool. */
  readonly #givenUp = new AbortController()
  #closed: Promise<void> | undefined
  /** Whether this client holds the lock, and has refreshed both the osdmap and the header since acquiring it. */
  #isLockReady = false
  /** Whether the lock was acquired by hand, so that requests for it are refused. */
  #isManual = false
  /** Whether another client is waiting for the lock. */
  #isWanted = false
  #isHandoverQueued = false
  /** Number of running `keep()` calls. */
  #keepers = 0
  /** The owner that this client has asked for the lock, and how often the lock has been released since. */
  #asked: { readonly owner: Locker; releases: number } | undefined
  #context: WriteContext | undefined
  /** Pending lock acquisition and object map load, shared by all writes that are waiting for it. */
  #preparing: Promise<void> | undefined
  /** Image write requests that have been submitted and have not yet completed. */
  readonly #requests = new Set<Promise<unknown>>()
  /** In-flight modifications of data objects. */
  readonly #inFlight = new Set<Promise<unknown>>()
  /** In-flight notifications of header updates, which the next owner has to receive before it gets the lock. */
  readonly #updates = new Set<Promise<unknown>>()
  /**
   * Whether a failed write op might still be executed by an OSD. If so, this client never releases the exclusive lock,
   * so the next client that needs the lock has to break it.
   */
  #hasUnknownOutcome = false
  /** Minimum interval between updates of the modification time; 0 for no updates. */
  readonly #mtimeIntervalMs: number
  #mtimeUpdatedAt = -Infinity

  /** Registers a watch on the header of an image. */
  static async open(image: ImageCtx, options: OpOptions, settings: LockSettings): Promise<ExclusiveLock> {
    options.signal?.throwIfAborted()
    const mtimeIntervalMs = new Settings(image.rados, image.pool.name).number('rbd_mtime_update_interval') * 1000
    // The signal must not close the watch, because other clients blocklist a lock owner that is not a watcher.
    const watch = fullTry(image.pool).watch(headerOid(image.header.id), { timeout: options.timeout })
    const lock = new ExclusiveLock(image, watch, settings, mtimeIntervalMs)
    try {
      await raceSignal(watch.ready(), options.signal)
      await lock.lease.ensure(options)
      return lock
    } catch (error) {
      await lock.destroy(error)
      throw error
    }
  }

  private constructor(image: ImageCtx, watch: Watch, { isLongLived, execute }: LockSettings, mtimeIntervalMs: number) {
    this.#mtimeIntervalMs = mtimeIntervalMs
    this.#id = image.header.id
    this.#control = fullTry(image.pool).with({ background: true })
    this.#isLongLived = isLongLived
    const locked = { rados: image.rados, pool: this.#control, id: this.#id }
    this.locks = new OwnedLocks(locked, watch.cookie, { isLongLived })
    this.lease = new Lease(image, { control: this.#control, watch, verifyLock: options => this.#verifyLock(options) })
    this.watch = new HeaderWatch(headerOid(this.#id), watch, {
      onEvent: event => this.#handleEvent(event),
      onError: error => this.lease.end(error)
    })
    this.#server =
      execute &&
      new RequestServer({
        execute: (request, options) =>
          image.rados
            .keepOpen(rados => execute(this, rados, request, options))
            .catch((error: unknown) => {
              if (this.lease.ended.aborted || error instanceof RadosClosedError) return false
              throw error
            }),
        notify: message => this.#notify(message, {})
      })
    void registerOwner(this, this.watch.ended)
  }

  get lockCookie(): string {
    return locking.cookieOf(this.watch.cookie)
  }

  /** Signal that is aborted when `close()` or `destroy()` begins. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  async drainWrites(): Promise<boolean> {
    await Promise.allSettled(this.#inFlight)
    return !this.#hasUnknownOutcome
  }

  get hasWritesInFlight(): boolean {
    return this.#inFlight.size > 0
  }

  /** Returns the error for a wait that has timed out, if another client's lock is the cause. */
  busyError(timeout: number): Error | undefined {
    if (this.#asked === undefined) return undefined
    const { owner, releases } = this.#asked
    const why =
      releases === 0
        ? `${locking.nameOf(owner)} has not released the exclusive lock within ${timeout} ms`
        : `${locking.nameOf(owner)} has released the exclusive lock ${releases} times within ${timeout} ms, but taken it back ` +
          'before this client could get it: pause its writes, or run this closer to the cluster'
    return new RadosError(Errno.EBUSY, this.lease.ref, why)
  }

  // Writes

  /** Runs a write request once this client is allowed to write. */
  write(caller: WriteCaller, work: (writer: ObjectWriter) => Promise<void>): Promise<void> {
    const { rados, abandoned } = caller
    const write = (context: WriteContext): Promise<void> => {
      const writer = new ObjectWriter(
        context,
        rados,
        (modification, object) => this.#trackModification(modification, object),
        caller
      )
      return settleAll([work(writer), this.#updateMtime(rados)])
    }
    const written = this.#ioLock
      .shared(() => this.#withContext(caller, write), abandoned)
      .catch((error: unknown) => {
        // The caller has had its error, which flush() must not repeat.
        if (error !== abandoned?.reason) throw error
      })
    return track(this.#requests, written)
  }

  /**
   * Runs one step of a long operation between the writes.
   * @returns false, without running the step, if the lock has been released since it had the given `releaseCount`
   */
  async step(
    operation: LockHolder,
    { releaseCount, signal }: { readonly releaseCount: number; readonly signal: AbortSignal | undefined },
    work: (writer: ObjectWriter) => Promise<unknown>
  ): Promise<boolean> {
    const { image, options } = operation
    const caller = { rados: image.rados, timeout: options.timeout }
    // A handover that is ahead in the queue may be waiting for a write that is stuck.
    const acquired = this.#ioLock.acquire('shared')
    const release = await waitFor(acquired, image, { ...options, signal }).catch((error: unknown) => {
      void acquired.then(release => release())
      throw error
    })
    try {
      if (this.releaseCount !== releaseCount) return false
      await this.#withContext(caller, context => work(this.#writerFor(operation, context)))
      return true
    } finally {
      release()
    }
  }

  /** Waits for all write requests submitted so far, and throws the first error among them. */
  async flush(): Promise<void> {
    await settleAll(this.#requests)
    this.lease.ended.throwIfAborted()
  }

  /** Runs `work` with the context of the current header, and again if another client changes the header meanwhile. */
  async #withContext(caller: WriteCaller, work: (context: WriteContext) => Promise<unknown>): Promise<void> {
    for (;;) {
      caller.abandoned?.throwIfAborted()
      while (!this.#isPrepared()) await this.#prepare(caller).finally(() => caller.abandoned?.throwIfAborted())
      const context = this.#context!
      try {
        await work(context)
        return
      } catch (error) {
        const isOutdated = isErrno(error, 'ESTALE') && !isSameForWrites(context.image.header, this.lease.image.header)
        if (!isOutdated) throw error
      }
    }
  }

  #isPrepared(): boolean {
    const { isValid, image } = this.lease
    const mayWrite = isValid && (this.#isLockReady || !image.header.features.has('exclusive-lock'))
    return mayWrite && this.#context?.image.header === image.header
  }

  /** Acquires the lock and loads the write context, or joins the write that is doing so. */
  async #prepare({ rados, timeout, abandoned }: WriteCaller): Promise<void> {
    const prepare = async (): Promise<void> => {
      const options = { signal: this.#closing.signal, timeout }
      await this.acquire(rados, options)
      await this.#loadContext(rados, options)
    }
    if (this.#preparing === undefined) {
      this.#preparing = prepare().finally(() => (this.#preparing = undefined))
      return this.#preparing
    }
    await raceSignal(this.#preparing, abandoned).catch((error: unknown) => {
      // Another write's timeout does not apply to this one, which then starts its own attempt.
      if (!(error instanceof RadosTimeoutError || isErrno(error, 'EBUSY'))) throw error
    })
  }

  /** Returns the `WriteContext` for the current header, which all writes share. */
  async #loadContext(rados: Rados, options: OpOptions): Promise<WriteContext> {
    const image = bindImageCtx(this.lease.image, rados)
    const beforeSend = this.lease.guardFor(image.header)
    const data = withView(dataPoolFor(image, beforeSend), { cancelIfFull: this.#givenUp.signal })
    const known = this.#context
    if (known !== undefined && isSameForWrites(known.image.header, image.header)) {
      this.#context = { ...known, image, data, beforeSend }
      return this.#context
    }
    // Writes from a timed-out operation may still be in flight, and would not be ordered with those of a new context.
    await waitFor(Promise.allSettled(this.#inFlight), image, options)
    // A mark needs no space. If it waited for some, so would the removal of a snapshot, which updates the same map.
    const guarded = fullTry(image.pool).with({ background: true, beforeSend })
    const map = await HeadMap.load(image, options, {
      headerOp: () => this.locks.headerOp(guarded),
      mapOp: () => this.locks.objectMapOp(guarded),
      relockMap: options => this.locks.relockMap(this.#control, options)
    })
    const currentSnapshots: WriteContext['currentSnapshots'] = () => this.lease.image.header.snapshots
    this.#context = { image, data, beforeSend, map, currentSnapshots, queue: new ObjectQueue(), copiedUp: new Set() }
    return this.#context
  }

  /** Records a modification as in flight, and reports its end to the listeners. */
  #trackModification(modification: Promise<void>, object: number, operation?: LockHolder): Promise<void> {
    if (this.modifiedObjects?.add(object).size === MAX_MODIFIED_OBJECTS) this.modifiedObjects = undefined
    const onEnd = (): void => this.modifyListeners.forEach(listener => listener(object, operation))
    modification.then(onEnd, (error: unknown) => {
      onEnd()
      // After ESTALE the write is retried, and a write rejected because the pool is full never executes later.
      const isKnown = isErrno(error, 'ESTALE') || error instanceof PoolFullError
      if (!isKnown && error instanceof RadosError && error.mayHaveExecuted) this.#abandonLock(error)
    })
    return track(this.#inFlight, modification)
  }

  /** Stops writing without releasing the lock, because a failed op may still execute. */
  #abandonLock(cause: RadosError): void {
    this.#hasUnknownOutcome = true
    this.locks.abandon()
    this.lease.end(cause)
    // Once the watch is gone, the next client that needs the lock will blocklist this one.
    void this.watch.close()
  }

  /**
   * Updates the modification time of the image, at most once per rbd_mtime_update_interval. As in librbd, a failure is ignored.
   */
  async #updateMtime(rados: Rados): Promise<void> {
    if (this.#mtimeIntervalMs === 0 || systemClock.now() - this.#mtimeUpdatedAt < this.#mtimeIntervalMs) return
    this.#mtimeUpdatedAt = systemClock.now()
    const op = this.locks.headerOp(fullTry(bindPool(rados, this.lease.image.pool)))
    await cls
      .addUpdates(op, setModifyTimestamp)
      .run()
      .catch(() => undefined)
  }

  // Maintenance operations

  /**
   * Waits for the other operations, blocks new writes, and waits for the writes in flight.
   *
   * @param settings.blocksWrites whether to block writes even if this client has the lock. Default: true
   */
  async beginOperation(options: OpOptions, { blocksWrites = true } = {}): Promise<OperationGuard> {
    const givenUp = new AbortController()
    const { signal } = givenUp
    const cleanups: (() => void)[] = []
    const release = (): void => cleanups.splice(0).forEach(cleanup => cleanup())
    const begin = async (): Promise<OperationGuard> => {
      cleanups.push(await this.#operations.acquire('exclusive', signal))
      if (!blocksWrites && this.#isLockReady) return { release, blocksWrites }
      cleanups.push(await this.#ioLock.acquire('exclusive', signal))
      await raceSignal(Promise.allSettled(this.#inFlight), signal)
      // Drop the write context before writes resume: the operation may change the object map, or stop waiting for its data ops.
      cleanups.unshift(() => (this.#context = undefined))
      return { release, blocksWrites: true }
    }
    const begun = begin()
    try {
      return await waitFor(begun, this.lease.image, options, { onTimeout: timeout => this.busyError(timeout) })
    } catch (error) {
      givenUp.abort(error)
      begun.then(release, release)
      throw error
    }
  }

  async #whileBlocked<T>(options: OpOptions, work: () => Promise<T>): Promise<T> {
    const { release } = await this.beginOperation(options)
    return work().finally(release)
  }

  /** Re-reads the header, and locks the object map if the feature `object-map` is now enabled. Writes must be blocked. */
  async refresh(rados: Rados, options: OpOptions): Promise<void> {
    this.#context = undefined
    await this.lease.refresh(options)
    if (!this.locks.isHeld) return
    const { pool, header } = this.lease.image
    if (header.features.has('object-map')) await this.locks.lockMap(fullTry(bindPool(rados, pool)), options)
    else await this.locks.unlockMap(options)
  }

  /** Returns the ObjectWriter of a maintenance operation. Writes must be blocked. */
  async writer(operation: LockHolder): Promise<ObjectWriter> {
    return this.#writerFor(operation, await this.#loadContext(operation.image.rados, operation.options))
  }

  #writerFor(operation: LockHolder, context: WriteContext): ObjectWriter {
    const { image, options } = operation
    return new ObjectWriter(context, image.rados, (modification, object) =>
      waitFor(this.#trackModification(modification, object, operation), image, options, { writes: true })
    )
  }

  /** Keeps the lock from being released until the notification of a header update has been delivered. */
  releaseAfter(notification: Promise<void>): Promise<void> {
    return track(this.#updates, notification)
  }

  // Acquiring and releasing

  /**
   * Acquires the lock if the feature `exclusive-lock` is enabled. On return, the cached header has been verified recently
   * enough to write. Must be called by a write, or while writes are blocked.
   *
   * @param settings.requestsLock whether to request the lock from a live owner. Default: true
   * @returns the live owner, unless `requestsLock` is set
   * @throws RadosError with EBUSY if the owner does not release the lock in time; with EROFS if it refuses to; with
   *   ENOTSUP for an image that only librbd can modify
   */
  async acquire(
    rados: Rados,
    { signal, timeout }: OpOptions,
    { requestsLock = true } = {}
  ): Promise<Locker | undefined> {
    const options = { signal, timeout }
    const image = { rados, pool: fullTry(bindPool(rados, this.lease.image.pool)), id: this.#id }
    const limit = timeoutOf(rados, options)
    await drainEndedOwners(this, options)
    let stopProbing: (() => void) | undefined
    try {
      // Each pass advances by at most one state: not held → held → ready.
      for (let since = systemClock.now(); ;) {
        await this.lease.ensure(options)
        const { header, ignoredFeatures } = this.lease.image
        // Checked before the lock is requested, so that the owner of an unsupported image keeps its lock.
        checkWritable(image.pool, header, ignoredFeatures)
        // Ready: held and initialized, or the image needs no lock.
        const isReady = this.locks.isHeld ? this.#isLockReady : !header.features.has('exclusive-lock')
        if (isReady) return undefined
        if (this.locks.isHeld) await this.#finishAcquire(rados, options)
        else {
          const events = this.watch.subscribe()
          try {
            const owner = await this.locks.tryAcquire(image, locker => fenceLocalOwner(this, locker, options), options)
            if (owner !== undefined && !requestsLock) return owner
            this.#asked = owner && { owner, releases: this.#asked?.releases ?? 0 }
            const isAcquired = owner === undefined
            if (isAcquired) continue
            if (wasStalled(rados, options)) since = systemClock.now()
            if (limit > 0 && systemClock.now() - since >= limit) throw this.busyError(limit)!
            stopProbing ??= probeForStall(bindImageCtx(this.lease.image, rados))
            await locking.requestLock(image, owner, this.watch.cookie, options)
            // An owner that is writing reacquires the lock within milliseconds, so retry as soon as it announces the release.
            await untilOp(events, NotifyOp.ReleasedLock, RETRY_DELAY_MS, signal)
          } finally {
            events.close()
          }
        }
      }
    } finally {
      this.#asked = undefined
      stopProbing?.()
    }
  }

  async #finishAcquire(rados: Rados, options: OpOptions): Promise<void> {
    // Not awaited, as in librbd: a watcher that has just died would delay the first write until the notification times out.
    void this.#announce(NotifyOp.AcquiredLock, options)
    // A third client may have blocklisted the previous owner, and the previous owner may have changed the header.
    await settleAll([locking.fetchLatestOsdmap(rados, options), this.refresh(rados, options)])
    this.#isLockReady = true
  }

  /**
   * Waits for the writes in flight, acquires the lock, and returns the image with its current header.
   * @throws the errors of `acquire()`
   */
  acquireAfterWrites(rados: Rados, options: OpOptions): Promise<ImageCtx> {
    return this.#whileBlocked(options, async () => {
      const wasReady = this.#isLockReady
      await this.acquire(rados, options)
      // Taking the lock reads the header.
      if (wasReady || !this.#isLockReady) await this.lease.refresh(options)
      return bindImageCtx(this.lease.image, rados)
    })
  }

  /**
   * Acquires the lock, and refuses all requests for it until `releaseManually()`.
   * @throws the errors of `acquire()`; RadosError with EINVAL if the image does not have the feature `exclusive-lock`;
   *   with ENOTSUP if the image is mirrored by snapshots
   */
  acquireManually(rados: Rados, options: OpOptions): Promise<void> {
    return this.#whileBlocked(options, async () => {
      const mirroring = await mirroringOf(bindPool(rados, this.lease.image.pool), this.#id, options)
      if (mirroring?.mode === 'snapshot' && mirroring.state !== 'disabled') {
        const why =
          'Keeping the exclusive lock would stop the mirroring of the image, since only librbd takes mirror snapshots: write without keeping the lock'
        throw new RadosError(Errno.ENOTSUP, this.lease.ref, why)
      }
      await this.acquire(rados, options)
      if (!this.locks.isHeld)
        throw new RadosError(Errno.EINVAL, this.lease.ref, 'The image does not have the feature exclusive-lock')
      this.#isManual = true
    })
  }

  /** Releases the lock if it is held, after the writes in flight. */
  releaseManually(options: OpOptions): Promise<void> {
    return this.#whileBlocked(options, () => this.release(options))
  }

  /** Runs `work` without handing the lock over or running requests. Other clients wait, and repeat their requests. */
  async keep<T>(work: () => Promise<T>): Promise<T> {
    this.#keepers++
    try {
      return await work()
    } finally {
      this.#keepers--
      // A waiting client might not ask again for many seconds.
      if (this.#isWanted) this.#handOver()
    }
  }

  async #verifyLock(options: OpOptions): Promise<void> {
    const loss = await this.locks.findLoss(options)
    if (loss === undefined) return
    this.lease.end(loss)
    throw loss
  }

  /** Releases the lock if it is held. Writes must be blocked. */
  async release(options: OpOptions): Promise<void> {
    if (await this.#unlock(options)) await this.#announce(NotifyOp.ReleasedLock, options)
  }

  /** Releases the lock without announcing it. Returns whether it was released. */
  async #unlock({ timeout }: OpOptions): Promise<boolean> {
    if (!this.locks.mayBeHeld) return false
    await Promise.allSettled(this.#updates)
    this.releaseCount++
    this.#server?.dropAccepted()
    this.#context = undefined
    this.#isManual = false
    this.#isLockReady = false
    return this.locks.release({ timeout })
  }

  // Notifications

  #announce(op: number, { timeout }: OpOptions): Promise<void> {
    const owner = { client: this.lease.image.rados.mon.globalId, watch: this.watch.cookie }
    return this.#notify(encode(ownerMessage, { op, ...owner }), { timeout })
  }

  /** Sends a notification that may be lost, because a client that waits for it repeats its request. */
  async #notify(message: Uint8Array, options: OpOptions): Promise<void> {
    await this.#control
      .notify(this.watch.oid, message, { ...options, replyTimeout: NOTIFY_TIMEOUT_MS })
      .catch(() => undefined)
  }

  async #handleEvent(event: HeaderEvent): Promise<number | undefined> {
    const { op } = event
    if (op === NotifyOp.ReleasedLock && this.#asked !== undefined) this.#asked.releases++
    if (op === 'gap' || op === NotifyOp.HeaderUpdate) return this.#handleHeaderUpdate().then(() => undefined)
    const isForOwner = op === NotifyOp.RequestLock || op > NotifyOp.AsyncComplete
    if (!isForOwner || this.lease.ended.aborted) return undefined
    if (!this.locks.isHeld) {
      // A lock or unlock op that has failed may have left the lock with this client.
      if (this.locks.mayBeHeld) this.#handOver()
      // Only the owner may reply with a result code.
      return undefined
    }
    if (op === NotifyOp.RequestLock) {
      if (this.#isManual) return -Errno.EROFS
      this.#handOver()
      return 0
    }
    // EOPNOTSUPP makes the requester ask for the lock. Any other error would fail a quiesce.
    return (this.#keepers === 0 ? this.#server?.accept(event) : undefined) ?? NOT_SUPPORTED
  }

  async #handleHeaderUpdate(): Promise<void> {
    this.lease.invalidate()
    // If we do not hold the lock, the notifier may have taken a snapshot that writes with the old snap context would
    // modify.
    const oldWrites = this.locks.isHeld ? [] : [...this.#inFlight]
    const refreshed = this.#isLongLived ? [this.lease.ensure({})] : []
    // Other notifications are queued behind this one, and the notifier times out after this long anyway.
    const limit = { signal: this.lease.ended, timeout: NOTIFY_TIMEOUT_MS }
    await waitFor(Promise.allSettled([...oldWrites, ...refreshed]), this.lease.image, limit).catch(() => undefined)
  }

  /**
   * Releases the lock because another client has requested it. Delays this client's next writes, so that they do not take
   * the lock back immediately.
   */
  #handOver(): void {
    this.#isWanted = true
    if (this.#isHandoverQueued || this.#keepers > 0) return
    this.#isHandoverQueued = true
    const handOver = async (): Promise<void> => {
      this.#isHandoverQueued = false
      if (this.#keepers > 0) return
      this.#isWanted = false
      if (!this.locks.mayBeHeld || this.#isManual) return
      const events = this.watch.subscribe()
      try {
        await this.release({})
        await untilOp(events, NotifyOp.AcquiredLock, HANDOVER_MS, this.#closing.signal)
      } finally {
        events.close()
      }
    }
    // If the unlock fails, the next request repeats it.
    this.#whileBlocked({ timeout: 0 }, handOver).catch(() => undefined)
  }

  // Shutdown

  /** Cancels the writes that wait for space in a full pool, now and later. They would keep the lock from being released. */
  giveUpOnSpace(): void {
    this.#givenUp.abort()
  }

  /**
   * Waits for the writes in flight, releases the lock, and unregisters the watch. Calls `destroy()` if that times out.
   * @throws RadosTimeoutError; RadosError if the lock could not be released
   */
  async close({ timeout }: OpOptions): Promise<void> {
    try {
      await waitFor(this.#close({ timeout }), this.lease.image, { timeout })
    } catch (error) {
      await this.destroy(error)
      throw error
    }
  }

  /**
   * Stops sending writes, and releases the lock once the ops in flight have completed. If those ops take too long, the
   * header watch is unregistered first, so that another client can blocklist this client and break the lock.
   */
  async destroy(reason: unknown): Promise<void> {
    this.lease.end(reason)
    this.#closing.abort(reason)
    this.giveUpOnSpace()
    const closed = this.#close({}).catch(() => undefined)
    await waitFor(closed, this.lease.image, { timeout: DESTROY_TIMEOUT_MS }).catch(() => this.watch.close())
  }

  #close(options: OpOptions): Promise<void> {
    const close = async (): Promise<void> => {
      const closed = new RadosError(Errno.EBADF, this.lease.ref, 'The image handle is closed')
      let isReleased = false
      try {
        this.#closing.abort(closed)
        await this.#server?.stop()
        isReleased = await this.#whileBlocked({ timeout: 0 }, () => this.#unlock(options))
      } finally {
        this.lease.end(closed)
        // In this order, the announcement does not wait for the reply of this client's own watch.
        await Promise.all([this.watch.close(), isReleased && this.#announce(NotifyOp.ReleasedLock, options)])
        await this.watch.ended
      }
    }
    return (this.#closed ??= close())
  }
}

/** The parts of a maintenance operation that the lock needs for its writes. */
interface LockHolder {
  readonly image: ImageCtx
  readonly options: OpOptions
}

/** Returns a pool whose ops are allowed even if it is full. Watches and locks use it, since removing data needs them. */
const fullTry = (pool: Pool): Pool => pool.with({ full: 'try' })

/** Waits for a notification with the given opcode, for at most `timeout` milliseconds. */
async function untilOp(events: Subscription, op: number, timeout: number, signal?: AbortSignal): Promise<void> {
  const deadline = systemClock.now() + timeout
  for (;;) {
    const event = await events.next(deadline - systemClock.now(), signal)
    if (event === undefined || event.op === op) return
  }
}
