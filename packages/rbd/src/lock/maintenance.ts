/*
  Common flow of all operations that modify an existing image        src/librbd/Operations.cc

    watch → lock, or a request to the lock owner → read the header → the steps → notify HEADER_UPDATE → unlock, unwatch

  A writable handle is already watching the header, and keeps the lock afterwards.
*/
import { randomBytes } from 'node:crypto'
import { encode } from '@cephwire/codec'
import { ignoreErrno } from '@cephwire/rados'
import * as cls from '../cls/rbd.js'
import { imageError } from '../core/errors.js'
import { checkWritable, headerOid, readHeader } from '../core/header.js'
import { bindImageCtx } from '../core/image-ctx.js'
import { objectMapOid } from '../core/object-map.js'
import { waitFor } from '../core/wait.js'
import { ImageOwner } from './image-owner.js'
import { nameOf } from './managed-lock.js'
import { askOwner } from './owner-requests.js'
import { NOTIFY_TIMEOUT_MS, notifyMessage, NotifyOp } from './watch-notify.js'
import type { OpOptions, WriteOp } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { Header } from '../core/header.js'
import type { ImageCtx } from '../core/image-ctx.js'
import type { ObjectWriter } from '../io/object-writer.js'
import type { OnBusy } from './image-owner.js'
import type { OwnerRequest } from './owner-requests.js'

/** Image context for the duration of one API call. */
export interface OpenImage extends ImageCtx {
  /** Manager of the header watch and exclusive lock. Set for a writable image and inside `withOwner()`. */
  readonly owner?: ImageOwner | undefined
  /**
   * Access to the image under its exclusive lock. Set while a maintenance operation holds the lock, so that nested
   * operations do not acquire it again.
   */
  readonly held?: Held | undefined
}

/** An image that accepts writes. */
export interface OwnedImage extends OpenImage {
  readonly owner: ImageOwner
}

/** Access to the image header and object map, for operations that do not require the exclusive lock. */
export interface HeaderAccess {
  /** Context of the image's HEAD, as read when the maintenance operation started or last called `refresh()`. */
  readonly image: OpenImage
  readonly header: Header
  /**
   * Options for the RADOS ops of a maintenance operation. They carry no abort signal, because a short operation runs to
   * completion once it has started.
   */
  readonly options: OpOptions
  /** Returns a write op on the image header, guarded by the exclusive lock if one is held. */
  headerOp(): WriteOp
  /** Returns a write op on HEAD's object map, guarded by the map's lock if one is held. */
  objectMapOp(): WriteOp
  /** Re-reads the image header. */
  refresh(): Promise<void>
}

/**
 * Access to an image while this client holds its exclusive lock. For an image without the `exclusive-lock` feature, no
 * lock is taken, and the client only watches the image header.
 */
export interface Held extends HeaderAccess {
  /** Cookie of this client's watch on the header. */
  readonly watchCookie: bigint
  /** Returns a writer for the image's data objects that uses the current image header. */
  writer(): Promise<ObjectWriter>
}

/**
 * Default time in milliseconds that a failed maintenance operation waits for its in-flight writes. If they do not
 * complete in time, the exclusive lock is not released, and the next client has to break it.
 */
const DRAIN_TIMEOUT_MS = 30_000

/** Throws EROFS if the handle refers to a snapshot, as librbd does. */
export function assertHead({ pool, header, view }: ImageCtx): void {
  if (view.id !== cls.HEAD) throw imageError('EROFS', pool, headerOid(header.id), 'A snapshot is read-only')
}

/**
 * Runs `work` with an `ImageOwner`, which manages the image's header watch and exclusive lock. A writable handle
 * already has one. Otherwise a temporary `ImageOwner` is opened, and closed afterwards.
 */
export async function withOwner<T>(
  image: OpenImage,
  { signal, timeout }: OpOptions,
  work: (image: OwnedImage) => Promise<T>
): Promise<T> {
  if (image.owner !== undefined) return work(image as OwnedImage)
  const owner = await ImageOwner.open(image, { signal, timeout }, { followsHeader: false })
  let result: T
  try {
    result = await work({ ...image, owner })
  } catch (error) {
    const limit = { timeout: owner.hasWritesInFlight ? (timeout ?? DRAIN_TIMEOUT_MS) : 0 }
    await waitFor(owner.close({ timeout }), limit, owner.lease.ref).catch(() => owner.destroy(error))
    throw error
  }
  await owner.close({ timeout })
  return result
}

/**
 * Runs an import or a copy into an image like `withOwner()`. Once the exclusive lock has been acquired, it is not handed
 * over before `work` ends, since another client's write would become part of the imported snapshots.
 */
export const withSoleOwner = <T>(
  image: OpenImage,
  options: OpOptions,
  work: (image: OwnedImage) => Promise<T>
): Promise<T> => withOwner(image, options, owned => owned.owner.keepingLock(() => work(owned)))

/**
 * Runs a maintenance operation under the exclusive lock. If another live client owns the lock, forwards the operation
 * to that client.
 *
 * @returns the result of `steps`, or undefined if the lock owner performed the operation
 * @throws RadosError with the errno returned by the lock owner; the same errors as `withExclusiveLock()`
 */
export function runMaintenance<T>(
  image: OpenImage,
  request: OwnerRequest,
  options: BulkOptions,
  steps: (held: Held) => Promise<T>
): Promise<T | undefined> {
  const counter = randomBytes(8).readBigUInt64LE()
  const onBusy = ({ watch }: ImageOwner): OnBusy => {
    const id = { client: image.rados.mon.globalId, watch: watch.cookie, request: counter }
    return async () => {
      const attempt = await askOwner(image.pool, watch, request, id, options)
      if (attempt === 'done') options.progress?.(1)
      return ({ done: 'stop', unsupported: 'request', progressing: 'progress', unanswered: 'retry' } as const)[attempt]
    }
  }
  return runLocked(image, options, onBusy, steps)
}

/**
 * Runs an operation locally under the exclusive lock, requesting the lock from its owner if necessary.
 *
 * @param options.tryOnly whether to fail with EROFS if a live client owns the lock
 * @throws RadosError with EROFS if the owner refuses to release the lock; with EBUSY if it does not release it in time;
 *   with ENOTSUP for an image that only librbd can modify; any error thrown by `steps`
 */
export function withExclusiveLock<T>(
  image: OpenImage,
  options: OpOptions & { readonly tryOnly?: boolean | undefined },
  steps: (held: Held) => Promise<T>
): Promise<T> {
  const onBusy: OnBusy = owner => {
    if (options.tryOnly !== true) return Promise.resolve('request')
    const why = `${nameOf(owner)} has the image open and owns its exclusive lock`
    throw imageError('EROFS', image.pool, headerOid(image.header.id), why)
  }
  return runLocked(image, options, () => onBusy, steps) as Promise<T>
}

async function runLocked<T>(
  image: OpenImage,
  { signal, timeout }: OpOptions,
  onBusy: (owner: ImageOwner) => OnBusy,
  steps: (held: Held) => Promise<T>
): Promise<T | undefined> {
  const options = { signal, timeout }
  const { held, rados } = image
  if (held !== undefined) {
    await held.refresh()
    return steps(held)
  }
  const isLongLived = image.owner !== undefined
  return withOwner(image, options, ({ owner }) =>
    owner.exclusive(options, async () => {
      // Some changes are made without the lock, and their notification may still be in flight.
      if (isLongLived) await owner.refresh(rados, options)
      if (!(await owner.acquire(rados, options, onBusy(owner)))) return undefined
      const result = await notifying(image, { timeout }, () => steps(heldBy(owner, image, { timeout })))
      if (!isLongLived) return result
      // The steps may have changed the features.
      await owner.refresh(rados, { timeout })
      if (!owner.lease.image.header.features.has('exclusive-lock')) await owner.release({ timeout })
      return result
    })
  )
}

function heldBy(owner: ImageOwner, { rados, pool }: ImageCtx, options: OpOptions): Held {
  const current = (): OpenImage => ({ ...bindImageCtx(owner.lease.image, rados), held })
  let image: OpenImage | undefined
  const held: Held = {
    get image() {
      return image!
    },
    get header() {
      return image!.header
    },
    options,
    watchCookie: owner.watch.cookie,
    headerOp: () => owner.locks.headerOp(pool),
    objectMapOp: () => owner.locks.objectMapOp(pool),
    writer: () => owner.writer(rados, options),
    async refresh() {
      await owner.refresh(rados, options)
      image = current()
    }
  }
  image = current()
  return held
}

/**
 * Runs an operation that librbd performs without the exclusive lock, such as protecting a snapshot.
 *
 * @throws RadosError with ENOTSUP for an image that only librbd can modify; any error thrown by `steps`
 */
export async function withoutLock<T>(
  image: OpenImage,
  { signal, timeout }: OpOptions,
  steps: (access: HeaderAccess) => Promise<T>
): Promise<T> {
  if (image.held !== undefined) return withExclusiveLock(image, { signal, timeout }, steps)
  const { pool } = image
  const { id } = image.header
  const read = async (options: OpOptions): Promise<Pick<HeaderAccess, 'image' | 'header'>> => {
    const header = await readHeader(pool, id, options)
    return { image: { ...image, header, view: header.head, cache: {} }, header }
  }
  const access: HeaderAccess = {
    ...(await read({ signal, timeout })),
    options: { timeout },
    headerOp: () => pool.writeOp(headerOid(id)),
    objectMapOp: () => pool.writeOp(objectMapOid(id)),
    refresh: async () => void Object.assign(access, await read({ timeout }))
  }
  checkWritable(pool, access.header)
  return notifying(image, { timeout }, () => steps(access))
}

/**
 * Runs an operation on an image, then notifies the watchers of the image header, even if the operation failed. Without
 * the notification, a writer could keep using a stale snapshot context and modify a snapshot.
 */
async function notifying<T>(image: ImageCtx, options: OpOptions, steps: () => Promise<T>): Promise<T> {
  let result: T
  try {
    result = await steps()
  } catch (error) {
    await notifyHeaderUpdate(image, options).catch(() => undefined)
    throw error
  }
  await notifyHeaderUpdate(image, options)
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
