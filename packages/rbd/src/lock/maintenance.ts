/*
  Common flow of all operations that modify an existing image        src/librbd/Operations.cc

    watch → lock, or a request to the lock owner → read the header → the body → notify HEADER_UPDATE → unlock, unwatch

  A writable handle is already watching the header, and keeps the lock afterwards. The body runs while writes are blocked,
  except in `Operation#forEachObject()`. There the lock is handed over on request, and the operation starts again as a request
  to the new owner.

    walk    one call of `forEachObject()`
    visit   the task of a walk, run for one object
    step    a visit while writes are unblocked
    pass    one round of steps: first for all objects, then for those that were written meanwhile
    batch   the first visits, made before writes are unblocked, so that a walk advances between two handovers
*/
import { encode } from '@cephwire/codec'
import { forEachConcurrent, onAbort, systemClock } from '@cephwire/internal'
import { PoolFullError } from '@cephwire/rados'
import { ignoreErrno, withView } from '@cephwire/rados/internal'
import * as cls from '../cls/rbd.js'
import { DEFAULT_CONCURRENCY, forEachObject } from '../core/bulk.js'
import { imageError } from '../core/errors.js'
import { checkOpFeatures, checkWritable, headerOid } from '../core/header.js'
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
import type { OperationGuard, LockSettings, ModifyListener } from './exclusive-lock.js'
import type { OwnerRequest } from './owner-requests.js'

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

/** The data objects that `Operation#forEachObject()` visits. */
export interface ObjectWalk {
  /** First object number. Default: 0. */
  readonly start?: number
  /** First object number that is not included. */
  readonly end: number
  readonly filter?: (writer: ObjectWriter, object: number) => boolean
  /**
   * Whether an object has to be visited again if it is written after its visit, as when the object map is rebuilt. Such
   * a walk starts over after a handover of the lock; any other resumes where it was. Default: false.
   */
  readonly revisits?: boolean
  /**
   * Called for each object that still needs another visit at the end, if there are too many to visit while writes are
   * blocked.
   */
  readonly onTooManyWrites?: (object: number) => void
}

/** A range of object numbers, of which only those that pass the filter are visited. */
interface FilteredRange {
  readonly start: number
  readonly end: number
  readonly filter: (object: number) => boolean
}

type ObjectTask = (writer: ObjectWriter, object: number) => Promise<unknown>

/** Thrown through the body of an operation when the lock has been handed over. */
class HandedOver extends Error {}

/** Position of a long operation, which outlasts a handover. */
interface Cursor {
  /** Number of the object at which the next attempt resumes. */
  resumeAt: number
  /**
   * Whether the next attempt requests the lock, because the owner has replied EOPNOTSUPP, as krbd does. Such an owner requests
   * it back for its next write, so the attempt visits one batch of objects before it allows a handover.
   */
  requestsLock: boolean
  wasHandedOver: boolean
}

interface RunSettings {
  readonly signal: AbortSignal | undefined
  /** Whether to request the lock from a live owner. */
  readonly requestsLock: boolean
  /** Whether the lock was open before the operation, and so outlives it. */
  readonly isBorrowed: boolean
  /** Whether the body conflicts with writes. Default: true. */
  readonly blocksWrites?: boolean
}

/** Maximum time in milliseconds for which a long operation, or another client's request, holds up writes or operations. */
const MAX_BLOCK_MS = 10_000

/** Requests that do not wait for writes. The removal of a snapshot may free the space that those are waiting for. */
const BESIDE_WRITES: readonly OwnerRequest['type'][] = ['SnapRemove', 'MetadataUpdate', 'Rename']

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
    return this.#lock!.writer(this)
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
  async forEachObject(walk: ObjectWalk, options: BulkOptions, task: ObjectTask): Promise<void> {
    const canResume = this.#cursor !== undefined
    if (canResume) return this.#walkBetweenWrites(walk, options, task)
    const writer = await this.writer()
    return forEachObject(await this.#objectsOf(walk), options, object => task(writer, object))
  }

  /** Returns the objects of a walk, filtered by the object map as it is now. Writes must be blocked. */
  async #objectsOf({ start = 0, end, filter }: ObjectWalk): Promise<FilteredRange> {
    if (filter === undefined) return { start, end, filter: () => true }
    const writer = await this.writer()
    return { start, end, filter: object => filter(writer, object) }
  }

  async #walkBetweenWrites(walk: ObjectWalk, options: BulkOptions, task: ObjectTask): Promise<void> {
    const { end, revisits = false } = walk
    const { concurrency = DEFAULT_CONCURRENCY } = options
    const cursor = this.#cursor!
    const objects = await this.#objectsOf(walk)
    // A walk with `revisits` starts over after each handover. A kernel client that keeps writing takes the lock back
    // each time, so after one handover the walk keeps the lock until it is done.
    if (revisits && cursor.requestsLock && cursor.wasHandedOver) return this.#walkAlone(objects, options, task)
    let first = revisits ? objects.start : Math.max(objects.start, cursor.resumeAt)
    if (cursor.requestsLock) first = await this.#visitBatch({ ...objects, start: first }, concurrency, task)
    if (first >= end) return options.progress?.(1)

    // Writes may change the object map before an object has its step, so each step applies the filter again.
    const visit: ObjectTask = async (writer, object) => walk.filter?.(writer, object) !== false && task(writer, object)
    const step = this.#createStepRunner(end, options.signal, visit)
    // The range keeps its start, from which progress counts.
    const remaining = { ...objects, filter: (object: number) => object >= first && objects.filter(object) }
    const firstPass = (): Promise<void> => forEachObject(remaining, options, step)
    if (!revisits) return this.#withWritesUnblocked(firstPass)
    const left = await this.#revisitModified(walk, concurrency, firstPass, step)
    return this.#visitLast(walk, left, concurrency, visit)
  }

  /** Visits all objects while the owner's writes wait for the lock, and fails if that takes too long. */
  async #walkAlone(objects: FilteredRange, options: BulkOptions, task: ObjectTask): Promise<void> {
    const { pool, header } = this.image
    const writer = await this.writer()
    const deadline = systemClock.now() + MAX_BLOCK_MS
    await forEachObject(objects, options, object => {
      if (systemClock.now() < deadline) return task(writer, object)
      const why = `A kernel client keeps writing, and this would block it for more than ${MAX_BLOCK_MS} ms: pause its writes or unmap the image, and try again`
      return Promise.reject(imageError('EBUSY', pool, headerOid(header.id), why))
    })
  }

  /** Visits the objects that `#revisitModified()` has left, while writes are blocked. */
  async #visitLast(walk: ObjectWalk, left: readonly number[], concurrency: number, visit: ObjectTask): Promise<void> {
    if (left.length > concurrency && walk.onTooManyWrites !== undefined) return left.forEach(walk.onTooManyWrites)
    if (left.length === 0) return
    const writer = await this.writer()
    await forEachConcurrent(left, object => visit(writer, object), concurrency)
  }

  /** Visits the first `count` objects of a range while writes are blocked, and returns the number of the next object. */
  async #visitBatch({ start, end, filter }: FilteredRange, count: number, task: ObjectTask): Promise<number> {
    const batch: number[] = []
    let next = start
    for (; next < end && batch.length < count; next++) if (filter(next)) batch.push(next)
    const writer = await this.writer()
    await forEachConcurrent(batch, object => task(writer, object), count)
    return next
  }

  /** Returns a function that visits an object between the writes, or throws HandedOver. */
  #createStepRunner(
    end: number,
    signal: AbortSignal | undefined,
    visit: ObjectTask
  ): (object: number) => Promise<void> {
    const lock = this.#lock!
    const cursor = this.#cursor!
    const { releaseCount } = lock
    // Steps start in ascending order, and a handover waits for the running ones. The walk therefore resumes at the lowest
    // object whose step is rejected, or at the end if there is none.
    cursor.resumeAt = end
    return async object => {
      const isVisited = await lock.step(this, { releaseCount, signal }, writer => visit(writer, object))
      if (isVisited) return
      cursor.resumeAt = Math.min(cursor.resumeAt, object)
      throw new HandedOver()
    }
  }

  /**
   * Runs the first pass, then visits the objects that others have modified meanwhile, for as long as those get fewer.
   * @returns the objects that are left once writes are blocked again
   */
  async #revisitModified(
    { start = 0, end }: ObjectWalk,
    concurrency: number,
    firstPass: () => Promise<void>,
    step: (object: number) => Promise<void>
  ): Promise<number[]> {
    const modified = new Set<number>()
    const listener: ModifyListener = (object, operation) => {
      if (operation !== this && object >= start && object < end) modified.add(object)
    }
    const passes = async (): Promise<void> => {
      await firstPass()
      for (let last = Infinity; modified.size > concurrency && modified.size < last;) {
        const objects = [...modified]
        modified.clear()
        last = objects.length
        await forEachConcurrent(objects, step, concurrency)
      }
    }
    const { modifyListeners } = this.#lock!
    modifyListeners.add(listener)
    await this.#withWritesUnblocked(passes).finally(() => modifyListeners.delete(listener))
    return [...modified]
  }

  /** Releases the guard for the duration of `work`, then takes a new one, which `run()` releases. */
  async #withWritesUnblocked(work: () => Promise<unknown>): Promise<void> {
    const lock = this.#lock!
    const { releaseCount } = lock
    this.#guard!.release()
    await work()
    this.#guard = await lock.beginOperation(this.options)
    if (lock.releaseCount !== releaseCount) throw new HandedOver()
    await this.refresh()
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
  { isLongLived }: Pick<LockSettings, 'isLongLived'>
): Promise<ExclusiveLock> {
  const { executeRequest } = image
  if (executeRequest === undefined) return ExclusiveLock.open(image, options, { isLongLived })
  const execute: LockSettings['execute'] = async (lock, rados, request, options) => {
    try {
      await executeRequest({ ...bindImageCtx(lock.lease.image, rados), lock, isRemoteRequest: true }, request, options)
      return true
    } catch (error) {
      if (error instanceof HandedOver) return false
      throw error
    }
  }
  return ExclusiveLock.open(image, options, { isLongLived, execute })
}

/**
 * Runs `work` with the lock of a writable handle, or else with a temporary one that is closed afterwards. The signal cancels the
 * ops that wait for space, except for the data ops of a handle, which are ordered with its writes.
 */
export async function withLock<T>(
  image: OpenImage,
  { signal, timeout }: OpOptions,
  work: (image: WritableImage) => Promise<T>
): Promise<T> {
  const run = (lock: ExclusiveLock): Promise<T> =>
    work({ ...image, lock, pool: withView(image.pool, { cancelIfFull: signal }) }).catch((error: unknown) => {
      if (error instanceof PoolFullError && !('leftover' in error)) signal?.throwIfAborted()
      throw error
    })
  if (image.lock !== undefined) return run(image.lock)
  const lock = await openLock(image, { signal, timeout }, { isLongLived: false })
  const unsubscribe = onAbort(signal, () => lock.giveUpOnSpace())
  let result: T
  try {
    result = await run(lock).finally(unsubscribe)
  } catch (error) {
    lock.giveUpOnSpace()
    // A lock that stays is broken by the next client that needs it.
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
): Promise<T> => withLock(image, options, writable => writable.lock.keep(() => work(writable)))

/**
 * Runs a maintenance operation under the exclusive lock. If another live client owns the lock, or asks for it during a long
 * operation, forwards the operation to that client.
 *
 * @param options.beforeForward called before each attempt to forward the operation, with the global_id of the owner
 * @param options.confirmDone returns whether the operation has taken effect. A repeated request fails if the first one has
 *   succeeded, such as a flatten with EINVAL. Pass this if that errno can also mean a real failure
 * @returns the result of `body`, or undefined if the lock owner performed the operation
 * @throws RadosError with the errno returned by the lock owner; the same errors as `withExclusiveLock()`
 */
export async function runMaintenance<T>(
  given: OpenImage,
  request: OwnerRequest,
  options: BulkOptions & {
    readonly beforeForward?: (image: WritableImage, owner: bigint) => Promise<void> | void
    readonly confirmDone?: () => Promise<boolean>
  },
  body: (operation: Operation) => Promise<T>
): Promise<T | undefined> {
  // Checked only under the lock, since another owner may know the op features.
  const checkedBody = (operation: Operation): Promise<T> => {
    checkOpFeatures(operation.image)
    return body(operation)
  }
  if (given.operation !== undefined) return withExclusiveLock(given, options, checkedBody)
  const { signal, beforeForward, confirmDone = () => Promise.resolve(true) } = options
  const settings = { signal, isBorrowed: given.lock !== undefined, blocksWrites: !BESIDE_WRITES.includes(request.type) }

  async function runOrForward(image: WritableImage, forwarded: ForwardedRequest): Promise<T | undefined> {
    const cursor: Cursor = { resumeAt: 0, requestsLock: false, wasHandedOver: false }
    for (;;) {
      const outcome = await new Operation(image, options, image.lock, cursor)
        .run({ ...settings, requestsLock: cursor.requestsLock }, checkedBody)
        .catch(ignoreHandover)
      if (outcome === undefined) {
        forwarded.restartTimeout()
        // The new owner may support the request.
        Object.assign(cursor, { requestsLock: false, wasHandedOver: true })
        continue
      }
      if ('result' in outcome) return outcome.result
      await beforeForward?.(image, outcome.owner.client)
      const reply = image.lock.locks.isHeld ? 'retry' : await forwarded.send(outcome.owner)
      if (reply === 'done') break
      cursor.requestsLock = reply === 'unsupported'
    }
    options.progress?.(1)
    return undefined
  }

  function ignoreHandover(error: unknown): undefined {
    if (!(error instanceof HandedOver) || given.isRemoteRequest === true) throw error
  }

  return withLock(given, options, async image => {
    const forwarded = new ForwardedRequest(image, image.lock.watch, request, options)
    try {
      return await runOrForward(image, forwarded)
    } catch (error) {
      if (!forwarded.isAlreadyDone(error) || !(await confirmDone())) throw error
      options.progress?.(1)
      return undefined
    } finally {
      forwarded.close()
    }
  })
}

/**
 * Runs an operation under the exclusive lock with writes blocked, and requests the lock from its owner if necessary.
 *
 * @param options.tryOnly whether to fail with EROFS if a live client owns the lock
 * @throws RadosError with EROFS if the owner refuses to release the lock; with EBUSY if it does not release it in time;
 *   with ENOTSUP for an image that only librbd can modify; any error thrown by `body`
 */
export async function withExclusiveLock<T>(
  given: OpenImage,
  options: OpOptions & { readonly tryOnly?: boolean | undefined },
  body: (operation: Operation) => Promise<T>
): Promise<T> {
  const { operation } = given
  if (operation !== undefined) return operation.refresh().then(() => body(operation))
  const settings = {
    signal: options.signal,
    requestsLock: options.tryOnly !== true,
    isBorrowed: given.lock !== undefined
  }
  const outcome = await withLock(given, options, image => new Operation(image, options, image.lock).run(settings, body))
  if ('result' in outcome) return outcome.result
  const why = `${nameOf(outcome.owner)} has the image open and owns its exclusive lock`
  throw imageError('EROFS', given.pool, headerOid(given.header.id), why)
}

/**
 * Runs an operation that librbd performs without the exclusive lock, such as protecting a snapshot.
 *
 * @param options.ignoresOpFeatures whether librbd allows the operation despite an unknown op feature. Default: false
 * @throws RadosError with ENOTSUP for an image that only librbd can modify; any error thrown by `body`
 */
export async function withoutLock<T>(
  image: OpenImage,
  { signal, timeout, ignoresOpFeatures = false }: OpOptions & { readonly ignoresOpFeatures?: boolean | undefined },
  body: (operation: Operation) => Promise<T>
): Promise<T> {
  if (image.operation !== undefined) return withExclusiveLock(image, { signal, timeout }, body)
  const operation = new Operation(await refreshImageCtx(atHead(image), { signal, timeout }), { timeout })
  checkWritable(image.pool, operation.header, image.ignoredFeatures)
  if (!ignoresOpFeatures) checkOpFeatures(operation.image)
  const result = await body(operation).catch(async (error: unknown) => {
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
