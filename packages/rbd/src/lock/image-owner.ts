/*
  The owner of an open image: its watch, its exclusive lock and its lease        src/librbd/ExclusiveLock.cc, ImageWatcher.cc

  Writes hold an RwLock in shared mode, which keeps the lock from being released. Maintenance operations, lock release and
  close() hold it exclusively, and first wait for every data op that was sent: the lock is never released, and no snapshot is
  taken, while the outcome of a write is unknown. Timeouts and signals therefore apply to the caller's wait, not to data ops.

  As the lock owner, this class replies as krbd does: it releases the lock on request, and answers all other requests with
  EOPNOTSUPP, which makes librbd acquire the lock and do the work itself. Any other error would fail a quiesce.
*/
import { encode, Errno } from '@cephwire/codec'
import { RwLock, settleAll } from '@cephwire/internal'
import { isErrno, PoolFullError, RadosError } from '@cephwire/rados'
import { setModifyTimestamp } from '../cls/io.js'
import * as cls from '../cls/rbd.js'
import { imageError } from '../core/errors.js'
import { checkWritable, headerOid } from '../core/header.js'
import { bindImageCtx } from '../core/image-ctx.js'
import { Settings } from '../core/settings.js'
import { track, waitFor } from '../core/wait.js'
import { HeadMap } from '../io/head-map.js'
import { createWriteContext, ObjectWriter } from '../io/object-writer.js'
import { HeaderWatch } from './header-watch.js'
import { Lease, writesAlike } from './lease.js'
import { drainEndedOwners, fenceLocalOwner, registerOwner } from './local-owners.js'
import * as locking from './managed-lock.js'
import { OwnedLocks } from './owned-locks.js'
import { NOT_SUPPORTED, NOTIFY_TIMEOUT_MS, NotifyOp, ownerMessage } from './watch-notify.js'
import type { Locker, OpOptions, Pool, Rados, Watch } from '@cephwire/rados'
import type { Header } from '../core/header.js'
import type { ImageCtx } from '../core/image-ctx.js'
import type { WriteContext } from '../io/object-writer.js'
import type { HeaderEvent, Subscription } from './header-watch.js'
import type { LocalOwner } from './local-owners.js'

/**
 * Default time in milliseconds to wait for the lock owner to release the exclusive lock. This is longer than the 30 s
 * that an OSD takes to time out a dead owner's watch.
 */
const DEFAULT_LOCK_TIMEOUT_MS = 60_000
/** Delay in milliseconds before this client repeats a request to the owner of an image's exclusive lock. */
const RETRY_DELAY_MS = 200
/**
 * Maximum time in milliseconds to wait, after releasing the exclusive lock, for the requesting client to acquire it.
 */
const HANDOVER_MS = 1000
/**
 * Time in milliseconds that `Image#destroy()` waits for in-flight ops. If they complete in time, the exclusive lock is
 * released cleanly, and the next lock owner need not blocklist this client.
 */
const DESTROY_TIMEOUT_MS = 1000
/** Maximum size of `ImageOwner#modifiedObjects`. */
const MAX_MODIFIED_OBJECTS = 2 ** 20

/**
 * Callback that decides what to do when another live client owns an image's exclusive lock. It returns one of:
 *
 * - `request`: ask the owner to release the lock.
 * - `retry`: try to acquire the lock again.
 * - `progress`: reset the deadline, and try again.
 * - `stop`: give up, because the lock is no longer needed.
 */
export type OnBusy = (owner: Locker) => Promise<'request' | 'retry' | 'progress' | 'stop'>

/**
 * Manages the header watch and the exclusive lock of one image, and re-verifies both periodically while writing. An
 * instance lives as long as an open `Image`, or for a single maintenance operation.
 */
export class ImageOwner implements LocalOwner {
  readonly lease: Lease
  readonly watch: HeaderWatch
  readonly locks: OwnedLocks
  /** Numbers of the modified data objects, once a caller has assigned a set. Reset to undefined if the set is full. */
  modifiedObjects: Set<number> | undefined
  readonly #id: string
  /** Pool of the image header, for background ops that are not part of any API call. */
  readonly #control: Pool
  readonly #followsHeader: boolean
  readonly #rwLock = new RwLock()
  /** Controller that `close()` aborts, to cancel a lock acquisition that no caller is waiting for. */
  readonly #closing = new AbortController()
  /**
   * Whether this client holds the exclusive lock and has refreshed both the osdmap and the image header since acquiring
   * it.
   */
  #isLockReady = false
  #isReleaseQueued = false
  /** Number of running `keepingLock()` calls. */
  #lockKeepers = 0
  #context: WriteContext | undefined
  /** Pending lock acquisition and object map load, shared by all writes that are waiting for it. */
  #preparing: Promise<void> | undefined
  /** Image write requests that have been submitted and have not yet completed. */
  readonly #requests = new Set<Promise<unknown>>()
  /** In-flight modifications of data objects. */
  readonly #inFlight = new Set<Promise<unknown>>()
  /**
   * Whether a failed write op might still be executed by an OSD. If so, this client never releases the exclusive lock,
   * so the next client that needs the lock has to break it.
   */
  #hasUnknownOutcome = false
  /** Minimum interval between updates of the modification time; 0 for no updates. */
  readonly #mtimeIntervalMs: number
  #mtimeUpdatedAt = -Infinity

  /**
   * Registers a watch on the header of an image.
   * @param settings.followsHeader whether to refresh the header on every update instead of lazily before the next I/O
   */
  static async open(
    image: ImageCtx,
    options: OpOptions,
    settings: { readonly followsHeader: boolean }
  ): Promise<ImageOwner> {
    options.signal?.throwIfAborted()
    const mtimeIntervalMs = new Settings(image.rados, image.pool.name).number('rbd_mtime_update_interval') * 1000
    // The signal must not close the watch, because other clients blocklist a lock owner that is not a watcher.
    const watch = image.pool.watch(headerOid(image.header.id), { timeout: options.timeout })
    const owner = new ImageOwner(image, watch, settings.followsHeader, mtimeIntervalMs)
    try {
      await waitFor(watch.ready(), { signal: options.signal }, owner.lease.ref)
      await owner.lease.ensure(options)
      return owner
    } catch (error) {
      await owner.destroy(error)
      throw error
    }
  }

  private constructor(image: ImageCtx, watch: Watch, followsHeader: boolean, mtimeIntervalMs: number) {
    this.#mtimeIntervalMs = mtimeIntervalMs
    this.#id = image.header.id
    this.#control = image.pool.with({ background: true })
    this.#followsHeader = followsHeader
    const locked = { rados: image.rados, pool: this.#control, id: this.#id }
    this.locks = new OwnedLocks(locked, watch.cookie, { isLongLived: followsHeader })
    this.lease = new Lease(image, { control: this.#control, watch, verifyLock: options => this.#verifyLock(options) })
    this.watch = new HeaderWatch(headerOid(this.#id), watch, {
      onEvent: event => this.#handleEvent(event),
      onError: error => this.lease.end(error)
    })
    void registerOwner(this, this.watch.ended)
  }

  get lockCookie(): string {
    return locking.cookieOf(this.watch.cookie)
  }

  async drainWrites(): Promise<boolean> {
    await Promise.allSettled(this.#inFlight)
    return !this.#hasUnknownOutcome
  }

  get hasWritesInFlight(): boolean {
    return this.#inFlight.size > 0
  }

  // Writes

  /**
   * Runs a write request once this client is allowed to write. Retries it if another client changes the header
   * concurrently.
   *
   * @param isAbandoned returns whether the caller has stopped waiting; if so, a request that has not started is dropped
   */
  write(rados: Rados, isAbandoned: () => boolean, work: (writer: ObjectWriter) => Promise<void>): Promise<void> {
    const request = async (): Promise<void> => {
      for (;;) {
        while (!this.#isPrepared()) {
          if (isAbandoned()) return
          await (this.#preparing ??= this.#prepare(rados).finally(() => (this.#preparing = undefined)))
        }
        if (isAbandoned()) return
        const writer = new ObjectWriter(this.#context!, rados)
        try {
          return await settleAll([work(writer), this.#updateMtime(rados)])
        } catch (error) {
          if (!isErrno(error, 'ESTALE') || writesAlike(writer.header, this.lease.image.header)) throw error
        }
      }
    }
    return track(this.#requests, this.#rwLock.shared(request))
  }

  /** Waits for all write requests submitted so far, and throws the first error among them. */
  async flush(): Promise<void> {
    await settleAll(this.#requests)
    this.lease.ended.throwIfAborted()
  }

  #isPrepared(): boolean {
    const { isValid, image } = this.lease
    const mayWrite = isValid && (this.#isLockReady || !image.header.features.has('exclusive-lock'))
    return mayWrite && this.#hasContextFor(image.header)
  }

  #hasContextFor(header: Header): boolean {
    const known = this.#context?.image.header
    // Writes in flight may still name a removed snapshot, but later ones would create clones that are never trimmed.
    return known !== undefined && writesAlike(known, header) && known.snapshots.length === header.snapshots.length
  }

  async #prepare(rados: Rados): Promise<void> {
    const options = { signal: this.#closing.signal }
    await this.acquire(rados, options)
    await this.#loadContext(rados, options)
  }

  /**
   * Returns the `WriteContext` that all writes to the image share, creating it if needed. The context is reused while
   * the exclusive lock is held and the image header is unchanged.
   */
  async #loadContext(rados: Rados, options: OpOptions): Promise<WriteContext> {
    const image = bindImageCtx(this.lease.image, rados)
    if (this.#hasContextFor(image.header)) return this.#context!
    // Writes from a timed-out operation may still be in flight, and would not be ordered with those of a new context.
    await waitFor(Promise.allSettled(this.#inFlight), options, this.lease.ref)
    const beforeSend = this.lease.guardFor(image.header)
    const guarded = this.#control.with({ beforeSend })
    const map = await HeadMap.load(image, options, {
      headerOp: () => this.locks.headerOp(image.pool),
      mapOp: () => this.locks.objectMapOp(guarded)
    })
    return (this.#context = createWriteContext(image, map, beforeSend, (work, object) =>
      this.#trackWrite(work, object)
    ))
  }

  #trackWrite<T>(work: Promise<T>, object: number): Promise<T> {
    if (this.modifiedObjects?.add(object).size === MAX_MODIFIED_OBJECTS) this.modifiedObjects = undefined
    work.catch((error: unknown) => {
      // After ESTALE the write is retried, and a write rejected because the pool is full never executes later.
      const isKnown = isErrno(error, 'ESTALE') || error instanceof PoolFullError
      if (isKnown || !(error instanceof RadosError && error.mayHaveExecuted)) return
      this.#hasUnknownOutcome = true
      this.locks.abandon()
      this.lease.end(error)
      // Once the watch is gone, the next client that needs the lock will blocklist this one.
      void this.watch.close()
    })
    return track(this.#inFlight, work)
  }

  /**
   * Updates the modification time of the image, at most once per rbd_mtime_update_interval. As in librbd, a failure is ignored.
   */
  async #updateMtime(rados: Rados): Promise<void> {
    if (this.#mtimeIntervalMs === 0 || performance.now() - this.#mtimeUpdatedAt < this.#mtimeIntervalMs) return
    this.#mtimeUpdatedAt = performance.now()
    const op = this.locks.headerOp(rados.bind(this.lease.image.pool))
    await cls
      .addUpdates(op, setModifyTimestamp)
      .run()
      .catch(() => undefined)
  }

  // Maintenance operations

  /**
   * Waits for the writes in flight, then runs `work` while new writes are blocked. `signal` and `timeout` apply only to
   * the wait.
   */
  async exclusive<T>(options: OpOptions, work: () => Promise<T>): Promise<T> {
    let isAbandoned = false
    let enter: () => void
    const entered = new Promise<void>(resolve => (enter = resolve))
    const done = this.#rwLock.exclusive(async () => {
      await Promise.allSettled(this.#inFlight)
      enter()
      if (isAbandoned) return undefined
      try {
        return await work()
      } catch (error) {
        // The operation may have changed the header without the notification that would tell this client so.
        this.lease.invalidate()
        throw error
      } finally {
        // The operation may have changed the object map, or stopped waiting for its data ops.
        this.#context = undefined
      }
    })
    done.catch(() => undefined)
    try {
      await waitFor(entered, options, this.lease.ref)
    } catch (error) {
      isAbandoned = true
      throw error
    }
    return done as Promise<T>
  }

  /**
   * Re-reads the image header, and locks the object map if the `object-map` feature is now enabled. Must be called
   * within `exclusive()`.
   */
  async refresh(rados: Rados, options: OpOptions): Promise<void> {
    this.#context = undefined
    await this.lease.refresh(options)
    if (!this.locks.isHeld) return
    const { pool, header } = this.lease.image
    if (header.features.has('object-map')) await this.locks.lockMap(rados.bind(pool), options)
    else await this.locks.unlockMap(options)
  }

  /** Returns the ObjectWriter for a maintenance operation. Must be called within `exclusive()`. */
  async writer(rados: Rados, options: OpOptions): Promise<ObjectWriter> {
    return new ObjectWriter(await this.#loadContext(rados, options), rados, { timeout: options.timeout })
  }

  // The exclusive lock

  /**
   * Acquires the image's exclusive lock if the `exclusive-lock` feature is enabled. On return, the cached image header
   * has been verified recently enough to write. The caller must hold the in-process readers-writer lock (`RwLock`).
   *
   * @returns false if `onBusy` cancelled the attempt
   * @throws RadosError with EBUSY if the owner does not release the lock in time; with EROFS if it refuses to; with
   *   ENOTSUP for an image that only librbd can modify
   */
  async acquire(rados: Rados, { signal, timeout }: OpOptions, onBusy?: OnBusy): Promise<boolean> {
    const options = { signal, timeout }
    const image = { rados, pool: rados.bind(this.lease.image.pool), id: this.#id }
    const lockTimeout = timeout ?? DEFAULT_LOCK_TIMEOUT_MS
    const limit = { signal, timeout: lockTimeout }
    await drainEndedOwners(this, limit)
    for (let since = performance.now(); ;) {
      await this.lease.ensure(options)
      const { header } = this.lease.image
      // Checked before the lock is requested, so that the owner of an unsupported image keeps its lock.
      checkWritable(image.pool, header)
      if (this.locks.isHeld && !this.#isLockReady) await this.#finishAcquire(rados, options)
      else if (this.locks.isHeld || !header.features.has('exclusive-lock')) return true
      else {
        const events = this.watch.subscribe()
        try {
          const fenceOwn = (locker: Locker): Promise<void> => fenceLocalOwner(this, locker, limit)
          const owner = await this.locks.tryAcquire(image, fenceOwn, options)
          if (owner === undefined) continue
          if (lockTimeout > 0 && performance.now() - since >= lockTimeout) {
            const why = `${locking.nameOf(owner)} has not released the exclusive lock within ${lockTimeout} ms`
            throw imageError('EBUSY', image.pool, this.watch.oid, why)
          }
          const next = (await onBusy?.(owner)) ?? 'request'
          if (next === 'stop') return false
          if (next === 'progress') since = performance.now()
          if (next === 'request') await locking.requestLock(image, owner, this.watch.cookie, options)
          // An owner that is writing reacquires the lock within milliseconds, so retry as soon as it announces the release.
          await untilOp(events, NotifyOp.ReleasedLock, RETRY_DELAY_MS, signal)
        } finally {
          events.close()
        }
      }
    }
  }

  /**
   * Runs `work`, and meanwhile refuses to hand the exclusive lock over, as `rbd-nbd --exclusive` does. Other clients
   * fail with EROFS instead of modifying the image between two steps of `work`.
   */
  async keepingLock<T>(work: () => Promise<T>): Promise<T> {
    this.#lockKeepers++
    try {
      return await work()
    } finally {
      this.#lockKeepers--
    }
  }

  async #finishAcquire(rados: Rados, options: OpOptions): Promise<void> {
    // A third client may have blocklisted the previous owner, and the previous owner may have changed the header.
    await settleAll([
      locking.fetchLatestOsdmap(rados, options),
      this.#announce(rados.bind(this.lease.image.pool), NotifyOp.AcquiredLock, options),
      this.refresh(rados, options)
    ])
    this.#isLockReady = true
  }

  async #verifyLock(options: OpOptions): Promise<void> {
    const loss = await this.locks.findLoss(options)
    if (loss === undefined) return
    this.lease.end(loss)
    throw loss
  }

  /** Releases the exclusive lock if it is held. Must be called within `exclusive()`. */
  async release({ timeout }: OpOptions): Promise<void> {
    if (!this.locks.mayBeHeld) return
    this.#context = undefined
    this.#isLockReady = false
    if (!(await this.locks.release({ timeout }))) return
    await this.#announce(this.#control, NotifyOp.ReleasedLock, { timeout }).catch(() => undefined)
  }

  async #announce(pool: Pool, op: number, options: OpOptions): Promise<void> {
    const message = encode(ownerMessage, { op, client: this.lease.image.rados.mon.globalId, watch: this.watch.cookie })
    await pool.notify(this.watch.oid, message, { ...options, replyTimeout: NOTIFY_TIMEOUT_MS })
  }

  // Notifications

  async #handleEvent({ op }: HeaderEvent): Promise<number | undefined> {
    if (op === 'gap' || op === NotifyOp.HeaderUpdate) return this.#handleHeaderUpdate().then(() => undefined)
    if (this.lease.ended.aborted) return undefined
    if (!this.locks.isHeld) {
      // No reply has a result, because the real owner may be another client.
      if (this.locks.mayBeHeld && op > NotifyOp.ReleasedLock && !this.#isReleaseQueued) void this.#handOver()
      return undefined
    }
    if (op !== NotifyOp.RequestLock) return op > NotifyOp.AsyncComplete ? NOT_SUPPORTED : undefined
    if (this.#lockKeepers > 0) return -Errno.EROFS
    if (!this.#isReleaseQueued) void this.#handOver()
    return 0
  }

  async #handleHeaderUpdate(): Promise<void> {
    this.lease.invalidate()
    // If we do not hold the lock, the notifier may have taken a snapshot that writes with the old snap context would
    // modify.
    const oldWrites = this.locks.isHeld ? [] : [...this.#inFlight]
    const refreshed = this.#followsHeader ? [this.lease.ensure({})] : []
    // Other notifications are queued behind this one, and the notifier times out after this long anyway.
    const limit = { signal: this.lease.ended, timeout: NOTIFY_TIMEOUT_MS }
    await waitFor(Promise.allSettled([...oldWrites, ...refreshed]), limit, this.lease.ref).catch(() => undefined)
  }

  /**
   * Releases the exclusive lock because another client has requested it. Delays this client's next writes, so that they
   * do not take the lock back immediately.
   */
  async #handOver(): Promise<void> {
    this.#isReleaseQueued = true
    const handOver = async (): Promise<void> => {
      this.#isReleaseQueued = false
      if (!this.locks.mayBeHeld || this.#lockKeepers > 0) return
      const events = this.watch.subscribe()
      try {
        await this.release({})
        await untilOp(events, NotifyOp.AcquiredLock, HANDOVER_MS, this.#closing.signal)
      } finally {
        events.close()
      }
    }
    // If the unlock fails, the next request repeats it.
    await this.exclusive({}, handOver).catch(() => undefined)
  }

  // Shutdown

  /**
   * Waits for the writes in flight, releases the image's exclusive lock, and unregisters the watch on the image header.
   */
  async close(options: OpOptions = {}): Promise<void> {
    const closed = new RadosError(Errno.EBADF, this.lease.ref, 'The image handle is closed')
    this.#closing.abort(closed)
    try {
      await this.exclusive({}, () => this.release(options))
    } finally {
      this.lease.end(closed)
      await this.watch.close()
      await this.watch.ended
    }
  }

  /**
   * Stops sending writes, and releases the exclusive lock once the ops in flight have completed. If those ops take too
   * long, the header watch is unregistered first, so that another client can blocklist this client and break the lock.
   */
  async destroy(reason: unknown): Promise<void> {
    this.lease.end(reason)
    this.#closing.abort(reason)
    const closed = this.close().catch(() => undefined)
    const limit = { timeout: DESTROY_TIMEOUT_MS }
    await waitFor(closed, limit, this.lease.ref).catch(() => this.watch.close())
  }
}

/** Waits for a notification with the given opcode, for at most `timeout` milliseconds. */
async function untilOp(events: Subscription, op: number, timeout: number, signal?: AbortSignal): Promise<void> {
  const deadline = performance.now() + timeout
  for (;;) {
    const event = await events.next(deadline - performance.now(), signal)
    if (event === undefined || event.op === op) return
  }
}
