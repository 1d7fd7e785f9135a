/*
  Common flow of all operations that modify an existing image        src/librbd/Operations.cc

    watch → lock, or a request to the lock owner → read the header → the steps → notify HEADER_UPDATE → unlock, unwatch

  A writable handle is already watching the header, and keeps the lock afterwards. The steps run while writes are blocked,
  except in `Operation#forEachObject()`. There the lock is handed over on request, and the operation starts again as a request
  to the new owner.
*/
import { encode } from '@cephwire/codec'
import { forEachConcurrent } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados'
import * as cls from '../cls/rbd.js'
import { DEFAULT_CONCURRENCY, forEachObject } from '../core/bulk.js'
import { imageError } from '../core/errors.js'
import { checkWritable, headerOid } from '../core/header.js'
import { atHead, bindImageCtx, refreshImageCtx } from '../core/image-ctx.js'
import { objectMapOid } from '../core/object-map.js'
import { ExclusiveLock } from './exclusive-lock.js'
import { nameOf } from './managed-lock.js'
import { ForwardedRequest } from './owner-requests.js'
import { NOTIFY_TIMEOUT_MS, notifyMessage, NotifyOp } from './watch-notify.js'
import type { Locker, OpOptions, WriteOp } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { Header } from '../core/header.js'
import type { ImageCtx } from '../core/image-ctx.js'
import type { ObjectWriter } from '../io/object-writer.js'
import type { LockSettings, ModifyListener } from './exclusive-lock.js'
import type { OwnerRequest } from './owner-requests.js'

/** Image context of one API call, with the lock that the call uses. */
export interface OpenImage extends ImageCtx {
  /** Set for a writable handle, and inside `withLock()`. */
  readonly lock?: ExclusiveLock | undefined
  /** The operation that holds the lock, so that nested operations do not acquire it again. */
  readonly operation?: Operation | undefined
  /** Runs the requests of other clients while this call owns the lock. */
  readonly execute?: ((image: OpenImage, request: OwnerRequest, options: BulkOptions) => Promise<unknown>) | undefined
  /** Whether the call is a request of another client, which is never passed on. */
  readonly isForwarded?: boolean | undefined
}

/** An OpenImage that has its lock, and therefore accepts writes. */
export type WritableImage = OpenImage & { readonly lock: ExclusiveLock }

/** The data objects that `Operation#forEachObject()` visits. */
export interface ObjectWalk {
  /** First object number. Default: 0. */
  readonly start?: number
  /** First object number that is not included. */
  readonly end: number
  readonly filter?: (writer: ObjectWriter, object: number) => boolean
  /**
   * Whether a write undoes the visit of its object, which is then visited again. Otherwise a visit is final, and the walk
   * resumes after a handover. Default: false.
   */
  readonly revisits?: boolean
}

/** Thrown through the steps of an operation when the lock has been handed over. */
class HandedOver extends Error {}

/** Position of a long operation, which outlasts a handover. */
interface Cursor {
  /** Number of the first object that the last attempt has not visited. */
  next: number
  /** Whether the last owner has refused to run the operation, as the kernel client does. */
  isRefused: boolean
}

/** One attempt of a maintenance operation: its view of the header, and its access to the image. */
export class Operation {
  /** Context of the image's HEAD, as read when the operation started or last called `refresh()`. */
  image: OpenImage
  /** Options for RADOS ops. They have no signal, because a short operation runs to completion once it has started. */
  readonly options: OpOptions
  readonly #lock: ExclusiveLock | undefined
  /** Set if the operation may let writes and a handover through. */
  readonly #cursor: Cursor | undefined
  #unblock: (() => void) | undefined

  constructor(image: OpenImage, { timeout }: OpOptions, lock?: ExclusiveLock, cursor?: Cursor) {
    this.image = image
    this.options = { timeout }
    this.#lock = lock
    this.#cursor = cursor
  }

  get header(): Header {
    return this.image.header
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
    else await this.#lock.refresh(this.image.rados, this.options).then(() => this.#followLease())
  }

  #followLease(): void {
    const { rados, pool } = this.image
    this.image = { ...bindImageCtx(this.#lock!.lease.image, rados), pool, operation: this }
  }

  /** Returns a writer for the image's data objects that uses the current header. Needs the lock. */
  writer(): Promise<ObjectWriter> {
    return this.#lock!.writer(this)
  }

  /**
   * Runs the steps under the lock, and notifies the watchers.
   * @returns the result of the steps; the live owner of the lock, if it was not asked
   */
  async run<T>(
    {
      signal,
      asksOwner,
      isLongLived
    }: { readonly signal: AbortSignal | undefined; readonly asksOwner: boolean; readonly isLongLived: boolean },
    steps: (operation: Operation) => Promise<T>
  ): Promise<{ readonly result: T } | { readonly owner: Locker }> {
    const lock = this.#lock!
    const { rados, isForwarded } = this.image
    const options = { ...this.options, signal }
    let notified: Promise<void> | undefined
    let result: T
    this.#unblock = await lock.blockWrites(options)
    try {
      if (isForwarded === true && !lock.locks.isHeld) throw new HandedOver()
      // Some changes are made without the lock, and their notification may still be in flight.
      if (isLongLived) await lock.refresh(rados, options)
      const owner = await lock.acquire(rados, options, { asksOwner })
      if (owner !== undefined) return { owner }
      this.#followLease()
      try {
        result = await steps(this)
      } finally {
        // Even after a failure: a writer with a stale snapshot context would modify a snapshot.
        notified = lock.releaseAfter(notifyHeaderUpdate(this.image, this.options))
      }
      if (isLongLived) await this.#applyFeatures()
    } catch (error) {
      lock.lease.invalidate()
      this.#unblockWrites()
      await notified?.catch(() => undefined)
      throw error
    } finally {
      this.#unblockWrites()
    }
    await notified
    return { result }
  }

  /** Takes or releases the locks that go with the features, which the steps may have changed. */
  async #applyFeatures(): Promise<void> {
    await this.refresh()
    if (!this.header.features.has('exclusive-lock')) await this.#lock!.release(this.options)
  }

  /** Runs a step that may be slow and does not conflict with writes, and refreshes the header afterwards. */
  async besideWrites(step: () => Promise<unknown>): Promise<void> {
    if (this.#cursor === undefined) await step()
    else await this.#lock!.keep({ runsRequests: true }, () => this.#unblocked(step))
  }

  /**
   * Runs a task for each object, between the writes to the image. A nested operation keeps writes blocked. Otherwise other
   * operations may run meanwhile, and the header is refreshed afterwards.
   */
  async forEachObject(
    { start = 0, end, filter = () => true, revisits = false }: ObjectWalk,
    options: BulkOptions,
    task: (writer: ObjectWriter, object: number) => Promise<unknown>
  ): Promise<void> {
    const { concurrency = DEFAULT_CONCURRENCY } = options
    const [lock, cursor] = [this.#lock!, this.#cursor]
    const visit = async (writer: ObjectWriter, object: number): Promise<unknown> =>
      filter(writer, object) && task(writer, object)
    const first = await this.writer()
    if (cursor === undefined) {
      return forEachObject({ start, end, filter: object => filter(first, object) }, options, object =>
        task(first, object)
      )
    }

    let from = revisits ? start : Math.max(start, cursor.next)
    // An owner that runs no requests takes the lock back at once, so each attempt makes some progress first.
    const batch: number[] = []
    for (; cursor.isRefused && from < end && batch.length < concurrency; from++)
      if (filter(first, from)) batch.push(from)
    await forEachConcurrent(batch, object => task(first, object), concurrency)
    if (from >= end) return options.progress?.(1)

    const { releases } = lock
    const step = async (object: number): Promise<void> => {
      if (await lock.step(this, releases, writer => visit(writer, object))) return
      cursor.next = Math.min(cursor.next, object)
      throw new HandedOver()
    }
    const modified = new Set<number>()
    const takeModified = (): number[] => [...modified].filter(object => modified.delete(object))
    const listener: ModifyListener = (object, operation) => {
      if (revisits && operation !== this && object >= start && object < end) modified.add(object)
    }
    lock.modifyListeners.add(listener)
    try {
      await this.#unblocked(async () => {
        cursor.next = end
        await forEachObject({ start, end, filter: object => object >= from && filter(first, object) }, options, step)
        // The last pass blocks writes, so it should be short.
        for (let last = Infinity; modified.size > concurrency && modified.size < last;) {
          last = modified.size
          await forEachConcurrent(takeModified(), step, concurrency)
        }
      })
    } finally {
      lock.modifyListeners.delete(listener)
    }
    if (modified.size === 0) return
    const last = await this.writer()
    await forEachConcurrent(takeModified(), object => visit(last, object), concurrency)
  }

  async #unblocked(work: () => Promise<unknown>): Promise<void> {
    const lock = this.#lock!
    const { releases } = lock
    this.#unblockWrites()
    await work()
    this.#unblock = await lock.blockWrites(this.options)
    if (lock.releases !== releases) throw new HandedOver()
    await this.refresh()
  }

  #unblockWrites(): void {
    this.#unblock?.()
    this.#unblock = undefined
  }
}

/** Throws EROFS if the handle refers to a snapshot, as librbd does. */
export function assertHead({ pool, header, view }: ImageCtx): void {
  if (view.id !== cls.HEAD) throw imageError('EROFS', pool, headerOid(header.id), 'A snapshot is read-only')
}

/** Watches the header of an image, and returns its lock, which is not acquired yet. */
export function openLock(
  image: OpenImage,
  options: OpOptions,
  { followsHeader }: LockSettings
): Promise<ExclusiveLock> {
  const { execute } = image
  const executeForwarded: LockSettings['execute'] = async (lock, rados, request, options) => {
    try {
      await execute!({ ...bindImageCtx(lock.lease.image, rados), lock, isForwarded: true }, request, options)
      return true
    } catch (error) {
      if (error instanceof HandedOver) return false
      throw error
    }
  }
  return ExclusiveLock.open(image, options, { followsHeader, execute: execute && executeForwarded })
}

/** Runs `work` with the lock of a writable handle, or else with a temporary one that is closed afterwards. */
export async function withLock<T>(
  image: OpenImage,
  { signal, timeout }: OpOptions,
  work: (image: WritableImage) => Promise<T>
): Promise<T> {
  if (image.lock !== undefined) return work(image as WritableImage)
  const lock = await openLock(image, { signal, timeout }, { followsHeader: false })
  let result: T
  try {
    result = await work({ ...image, lock })
  } catch (error) {
    await lock.close({ timeout }).catch(() => undefined)
    throw error
  }
  await lock.close({ timeout })
  return result
}

/**
 * Runs an import or a copy into an image like `withLock()`. Once the lock has been acquired, other clients wait until `work`
 * has ended, since their changes would become part of the imported snapshots.
 */
export const asSoleWriter = <T>(
  image: OpenImage,
  options: OpOptions,
  work: (image: WritableImage) => Promise<T>
): Promise<T> => withLock(image, options, writable => writable.lock.keep({ runsRequests: false }, () => work(writable)))

/**
 * Runs a maintenance operation under the exclusive lock. If another live client owns the lock, or asks for it during a long
 * operation, forwards the operation to that client.
 *
 * @param options.beforeForward called before each attempt to forward the operation
 * @returns the result of `steps`, or undefined if the lock owner performed the operation
 * @throws RadosError with the errno returned by the lock owner; the same errors as `withExclusiveLock()`
 */
export async function runMaintenance<T>(
  given: OpenImage,
  request: OwnerRequest,
  options: BulkOptions & { readonly beforeForward?: () => void },
  steps: (operation: Operation) => Promise<T>
): Promise<T | undefined> {
  if (given.operation !== undefined) return withExclusiveLock(given, options, steps)
  return withLock(given, options, async image => {
    const cursor = { next: 0, isRefused: false }
    let forwarded: ForwardedRequest | undefined
    try {
      for (let furthest = 0; ;) {
        try {
          const settings = {
            signal: options.signal,
            asksOwner: cursor.isRefused,
            isLongLived: given.lock !== undefined
          }
          const outcome = await new Operation(image, options, image.lock, cursor).run(settings, steps)
          if ('result' in outcome) return outcome.result
          options.beforeForward?.()
          forwarded ??= new ForwardedRequest(image, image.lock.watch, request, options)
          const reply = await forwarded.send(outcome.owner)
          if (reply === 'done') break
          cursor.isRefused = reply === 'unsupported'
        } catch (error) {
          if (forwarded?.isAlreadyDone(error) === true) break
          if (!(error instanceof HandedOver) || image.isForwarded === true) throw error
          if (!cursor.isRefused || cursor.next > furthest) forwarded?.touch()
          furthest = Math.max(furthest, cursor.next)
          cursor.isRefused = false
        }
      }
    } finally {
      forwarded?.close()
    }
    options.progress?.(1)
    return undefined
  })
}

/**
 * Runs an operation under the exclusive lock with writes blocked, and requests the lock from its owner if necessary.
 *
 * @param options.tryOnly whether to fail with EROFS if a live client owns the lock
 * @throws RadosError with EROFS if the owner refuses to release the lock; with EBUSY if it does not release it in time;
 *   with ENOTSUP for an image that only librbd can modify; any error thrown by `steps`
 */
export async function withExclusiveLock<T>(
  given: OpenImage,
  options: OpOptions & { readonly tryOnly?: boolean | undefined },
  steps: (operation: Operation) => Promise<T>
): Promise<T> {
  const { operation } = given
  if (operation !== undefined) return operation.refresh().then(() => steps(operation))
  const settings = {
    signal: options.signal,
    asksOwner: options.tryOnly !== true,
    isLongLived: given.lock !== undefined
  }
  const outcome = await withLock(given, options, image =>
    new Operation(image, options, image.lock).run(settings, steps)
  )
  if ('result' in outcome) return outcome.result
  const why = `${nameOf(outcome.owner)} has the image open and owns its exclusive lock`
  throw imageError('EROFS', given.pool, headerOid(given.header.id), why)
}

/**
 * Runs an operation that librbd performs without the exclusive lock, such as protecting a snapshot.
 *
 * @throws RadosError with ENOTSUP for an image that only librbd can modify; any error thrown by `steps`
 */
export async function withoutLock<T>(
  image: OpenImage,
  { signal, timeout }: OpOptions,
  steps: (operation: Operation) => Promise<T>
): Promise<T> {
  if (image.operation !== undefined) return withExclusiveLock(image, { signal, timeout }, steps)
  const operation = new Operation(await refreshImageCtx(atHead(image), { signal, timeout }), { timeout })
  checkWritable(image.pool, operation.header)
  const result = await steps(operation).catch(async (error: unknown) => {
    await notifyHeaderUpdate(image, { timeout }).catch(() => undefined)
    throw error
  })
  await notifyHeaderUpdate(image, { timeout })
  return result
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
