/*
  One attempt of a maintenance operation under the exclusive lock

  The body runs while writes are blocked, except in `Operation#forEachObject()`. There the lock is handed over on request, and
  the attempt ends with HandedOver.
*/
import { encode } from '@cephwire/codec'
import { ignoreErrno } from '@cephwire/rados/internal'
import { headerOid } from '../core/header.js'
import { bindImageCtx, refreshImageCtx } from '../core/image-ctx.js'
import { objectMapOid } from '../core/object-map.js'
import { HandedOver, MAX_BLOCK_MS, ObjectWalker } from './object-walk.js'
import { NOTIFY_TIMEOUT_MS, notifyMessage, NotifyOp } from './watch-notify.js'
import type { Locker, OpOptions, WriteOp } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { Header } from '../core/header.js'
import type { ImageCtx } from '../core/image-ctx.js'
import type { ObjectWriter } from '../io/object-writer.js'
import type { ExclusiveLock } from './exclusive-lock.js'
import type { OperationGuard } from './io-gate.js'
import type { Cursor, ObjectTask, ObjectWalk } from './object-walk.js'
import type { OwnerRequest } from './owner-requests.js'
import type { Ownership } from './ownership.js'

/** Image context of one API call, with the lock that the call uses. */
export interface OpenImage extends ImageCtx {
  /** Set for a writable handle, and inside `withLock()`. */
  readonly lock?: ExclusiveLock | undefined
  /** The operation that holds the lock, so that nested operations do not acquire it again. */
  readonly operation?: Operation | undefined
  /** Runs the requests of other clients while this call owns the lock. */
  readonly executeRequest?:
    | ((image: OpenImage, request: OwnerRequest, options: BulkOptions) => Promise<unknown>)
    | undefined
  /** Whether the call is a request of another client, which is never passed on. */
  readonly isRemoteRequest?: boolean | undefined
}

/** An OpenImage that has its lock, and therefore accepts writes. */
export type WritableImage = OpenImage & { readonly lock: ExclusiveLock }

interface RunSettings {
  readonly signal: AbortSignal | undefined
  /** Whether to request the lock from a live owner. */
  readonly requestsLock: boolean
  /** Whether the lock was open before the operation, and so outlives it. */
  readonly isBorrowed: boolean
  /** Whether the body conflicts with writes. Default: true. */
  readonly blocksWrites?: boolean
}

/** One attempt of a maintenance operation: its view of the header, and its access to the image. */
export class Operation {
  /** Context of the image's HEAD, as read when the operation started or last called `refresh()`. */
  image: OpenImage
  /** Options for RADOS ops. They have no signal, because a short operation runs to completion once it has started. */
  readonly options: OpOptions
  readonly #lock: ExclusiveLock | undefined
  /** Set if the operation can resume after a handover. */
  readonly #cursor: Cursor | undefined
  /** Held during `run()`, except while `forEachObject()` lets writes proceed. */
  #guard: OperationGuard | undefined
  /** The ownership under which the body runs. */
  #ownership: Ownership | undefined

  constructor(image: OpenImage, { timeout }: OpOptions, lock?: ExclusiveLock, cursor?: Cursor) {
    this.image = image
    this.options = { timeout }
    this.#lock = lock
    this.#cursor = cursor
  }

  get header(): Header {
    return this.image.header
  }

  /** Whether this client's writes, and the steps of its long operations, go on during the operation. */
  get runsBesideWrites(): boolean {
    return this.#guard?.blocksWrites === false
  }

  /** Cookie of this client's watch on the header. */
  get watchCookie(): bigint | undefined {
    return this.#lock?.watch.cookie
  }

  /** Returns a write op on the image header, guarded by the exclusive lock if one is held. */
  headerOp(): WriteOp {
    const { pool, header } = this.image
    return this.#lock?.locks.headerOp(pool) ?? pool.writeOp(headerOid(header.id))
  }

  /** Returns a write op on HEAD's object map, guarded by the map's lock if one is held. */
  objectMapOp(): WriteOp {
    const { pool, header } = this.image
    return this.#lock?.locks.objectMapOp(pool) ?? pool.writeOp(objectMapOid(header.id))
  }

  /** Re-reads the image header. */
  async refresh(): Promise<void> {
    if (this.#lock === undefined) this.image = await refreshImageCtx(this.image, this.options)
    else await this.#refreshLock(this.options).then(() => this.#followLease())
  }

  #refreshLock(options: OpOptions): Promise<unknown> {
    const lock = this.#lock!
    return this.#guard!.blocksWrites ? lock.refresh(this.image.rados, options) : lock.lease.refresh(options)
  }

  #followLease(): void {
    const { rados, pool } = this.image
    this.image = { ...bindImageCtx(this.#lock!.lease.image, rados), pool, operation: this }
  }

  /** Returns a writer for the image's data objects that uses the current header. Needs the lock. */
  writer(): Promise<ObjectWriter> {
    return this.#lock!.writes.writer(this)
  }

  /**
   * Runs the body under the lock, and notifies the watchers.
   * @returns the result of the body; the live owner of the lock, unless `requestsLock` is set
   */
  async run<T>(
    { signal, requestsLock, isBorrowed, blocksWrites = true }: RunSettings,
    body: (operation: Operation) => Promise<T>
  ): Promise<{ readonly result: T } | { readonly owner: Locker }> {
    const lock = this.#lock!
    const { rados, isRemoteRequest } = this.image
    const options = { ...this.options, signal }
    let notified: Promise<void> | undefined
    let result: T
    // Another client's request waits at most MAX_BLOCK_MS for the writes in flight, and its sender then repeats it. In
    // a full pool those writes hang, and the request would hold up a later one that frees space by removing a snapshot.
    const limit = isRemoteRequest === true ? { signal, timeout: MAX_BLOCK_MS } : options
    this.#guard = await lock.beginOperation(limit, { blocksWrites })
    try {
      if (isRemoteRequest === true && !lock.locks.isHeld) throw new HandedOver()
      // Some changes are made without the lock, and their notification may still be in flight.
      if (isBorrowed) await this.#refreshLock(options)
      const owner = await lock.acquire(rados, options, { requestsLock })
      if (owner !== undefined) return { owner }
      this.#ownership = lock.ownership
      this.#followLease()
      try {
        result = await body(this)
      } finally {
        // Even after a failure or a handover: a writer with a stale snapshot context would modify a snapshot.
        notified = lock.releaseAfter(notifyHeaderUpdate(this.image, this.options))
      }
      // The body may have changed the header. What runs next under this lock, such as a walk for another client, must
      // not use the cached one.
      if (isBorrowed && this.#guard.blocksWrites) await this.#applyFeatures()
      else lock.lease.invalidate()
    } catch (error) {
      lock.lease.invalidate()
      // Writes need not wait for the notification. After a handover they are unblocked already.
      this.#guard.release()
      await notified?.catch(() => undefined)
      throw error
    } finally {
      this.#guard.release()
    }
    await notified
    return { result }
  }

  /** Takes or releases the locks that go with the features, which the body may have changed. */
  async #applyFeatures(): Promise<void> {
    await this.refresh()
    if (!this.header.features.has('exclusive-lock')) await this.#lock!.release(this.options)
  }

  /**
   * Runs a task for each object. If the operation can resume after a handover, writes and other operations run meanwhile,
   * and the header is refreshed afterwards. Otherwise writes stay blocked.
   */
  forEachObject(walk: ObjectWalk, options: BulkOptions, task: ObjectTask): Promise<void> {
    const host = {
      operation: this,
      ownership: this.#ownership!,
      writes: this.#lock!.writes,
      writer: () => this.writer(),
      withWritesUnblocked: (work: () => Promise<unknown>) => this.#withWritesUnblocked(work)
    }
    return new ObjectWalker(host, this.#cursor).run(walk, options, task)
  }

  /** Releases the guard for the duration of `work`, then takes a new one, which `run()` releases. */
  async #withWritesUnblocked(work: () => Promise<unknown>): Promise<void> {
    const lock = this.#lock!
    this.#guard!.release()
    await work()
    this.#guard = await lock.beginOperation(this.options)
    if (this.#ownership!.signal.aborted) throw new HandedOver()
    await this.refresh()
  }
}

/**
 * Notifies an image's watchers that the header has changed, and waits for their acknowledgements. Succeeds if the
 * header no longer exists.
 */
export async function notifyHeaderUpdate(
  { pool, header }: Pick<ImageCtx, 'pool'> & { readonly header: Pick<Header, 'id'> },
  { signal, timeout }: OpOptions
): Promise<void> {
  const update = encode(notifyMessage, { op: NotifyOp.HeaderUpdate })
  await ignoreErrno(
    'ENOENT',
    pool.notify(headerOid(header.id), update, { signal, timeout, replyTimeout: NOTIFY_TIMEOUT_MS })
  )
}
