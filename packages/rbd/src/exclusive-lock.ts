/*
  The exclusive lock of an image             src/librbd/managed_lock/, ImageWatcher.cc, WatchNotifyTypes.cc

  A client must hold the lock on the header to modify an image. The lock cookie names a watch on the header, which shows other
  clients that the lock owner is alive. A live owner is sent a lock request, and releases the lock after flushing its writes. A
  dead owner is blocklisted before its lock is broken, since the lock does not protect the data objects.
*/
import { setTimeout as sleep } from 'node:timers/promises'
import { decode, encode, Errno, formatEntityAddr } from '@cephwire/codec'
import { string, u8, versioned } from '@cephwire/codec/struct'
import { ignoreErrno, isErrno, RadosError } from '@cephwire/rados'
import { headerOid } from './header.js'
import { objectMapOid } from './object-map.js'
import { NOT_SUPPORTED, NotifyOp, notifyMessage, ownerMessage, requestMessage, response } from './watch-notify.js'
import type { Locker, ObjectLock, OpOptions, Pool, Rados, Watch, WriteOp } from '@cephwire/rados'

/** Input of the cls_lock method `assert_locked`: `cls_lock_assert_op`. */
const assertInput = versioned({ v: 1, compat: 1 }, { name: string, type: u8, cookie: string, tag: string })

const LOCK = 'rbd_lock'
const TAG = 'internal'
const EXCLUSIVE = 1
/** Default time in milliseconds to wait for the lock owner to release the exclusive lock. */
const DEFAULT_LOCK_TIMEOUT_MS = 30_000
const RETRY_DELAY_MS = 200

/** Write access to an image while this client holds its exclusive lock. */
export interface ExclusiveLock {
  /** Returns a write op on the image header that is guarded by the exclusive lock. */
  headerOp(): WriteOp
  /** Returns a write op on the object map that is guarded by the object map's lock. Requires `lockObjectMap()`. */
  objectMapOp(): WriteOp
  /** Locks the object map until the exclusive lock is released. */
  lockObjectMap(): Promise<void>
}

/** Client, pool and ID of the image to lock. */
export interface LockedImage {
  readonly rados: Rados
  /** I/O context (pool and namespace) of the image header. */
  readonly pool: Pool
  readonly id: string
}

/** Lock state shared between the header watcher and the operation that holds the lock. */
interface LockState {
  owns: boolean
  /** Called when another client announces that it has released the lock. */
  onReleased: (() => void) | undefined
}

/**
 * Runs `change` under the image's exclusive lock, then notifies all watchers of the header update.
 *
 * @throws RadosError with EBUSY if another client does not release the lock; the error of `change`
 */
export async function withExclusiveLock<T>(
  image: LockedImage,
  change: (held: ExclusiveLock) => Promise<T>,
  options: OpOptions = {}
): Promise<T> {
  const { pool, id, rados } = image
  const oid = headerOid(id)
  // The signal must not close the watch: other clients blocklist a lock owner that has no watch.
  const withoutSignal = { timeout: options.timeout }
  const watch = pool.watch(oid, withoutSignal)
  await watch.ready()
  const state: LockState = { owns: false, onReleased: undefined }
  const handling = handleNotifications(watch, state)
  const announce = (op: number): Promise<unknown> =>
    pool.notify(oid, encode(ownerMessage, { op, client: rados.mon.globalId, watch: watch.cookie }), withoutSignal)
  try {
    const lock = await acquireLock(image, watch, state, options)
    state.owns = true
    try {
      await announce(NotifyOp.AcquiredLock)
      let map: ObjectLock | undefined
      const asserted = (oid: string, cookie: string, tag: string): WriteOp => {
        const input = encode(assertInput, { name: LOCK, type: EXCLUSIVE, cookie, tag })
        return pool.writeOp(oid).exec('lock', 'assert_locked', input) as unknown as WriteOp
      }
      try {
        return await change({
          headerOp: () => asserted(oid, lock.cookie, TAG),
          objectMapOp: () => asserted(objectMapOid(id), '', ''),
          lockObjectMap: async () => {
            map = await lockObjectMap(pool, id, withoutSignal)
          }
        })
      } finally {
        // Sent even after an error: a writer with a stale snapshot context would modify the new snapshot.
        const update = encode(notifyMessage, { op: NotifyOp.HeaderUpdate })
        await pool.notify(oid, update, withoutSignal).finally(() => map && ignoreErrno('ENOLCK', map.release()))
      }
    } finally {
      state.owns = false
      // Each write asserts the lock, so a lost lock has either failed the change already or was lost after it.
      await ignoreErrno('ENOLCK', lock.release())
      await announce(NotifyOp.ReleasedLock).catch(() => undefined)
    }
  } finally {
    // The result does not depend on the unwatch, and the OSD drops a watch that is not pinged.
    await watch.close().catch(() => undefined)
    await handling
  }
}

/**
 * Replies to header notifications as krbd does. A lock request succeeds, since the lock is about to be released. Other
 * requests get EOPNOTSUPP, which makes librbd acquire the lock and do the work itself. Any other error would fail a
 * quiesce, which is sent to all watchers.
 */
async function handleNotifications(watch: Watch, state: Readonly<LockState>): Promise<void> {
  try {
    for await (const event of watch) {
      if (event.kind !== 'notify') continue
      const op = opOf(event.payload)
      if (op === NotifyOp.ReleasedLock) state.onReleased?.()
      const result = state.owns && op !== undefined ? resultFor(op) : undefined
      // Leaving the loop would close the watch, and other clients blocklist an owner that has none.
      if (result !== undefined) await event.reply(encode(response, { result })).catch(() => undefined)
    }
  } catch {
    // If the watch fails, the guarded writes detect a lost lock by themselves.
  }
}

/** Returns the lock owner's result for a notification, or undefined if it only needs an empty acknowledgement. */
function resultFor(op: number): number | undefined {
  if (op === NotifyOp.RequestLock) return 0
  return op > NotifyOp.HeaderUpdate ? NOT_SUPPORTED : undefined
}

function opOf(payload: Uint8Array): number | undefined {
  try {
    return decode(notifyMessage, payload).op
  } catch {
    // Not a NotifyMessage: old clients announce a header update with an empty payload.
    return undefined
  }
}

/** Acquires the exclusive lock, requesting it from the current owner or breaking it as needed. */
async function acquireLock(
  image: LockedImage,
  watch: Watch,
  state: LockState,
  options: OpOptions
): Promise<ObjectLock> {
  const { pool, id } = image
  const oid = headerOid(id)
  const lockTimeout = options.timeout ?? DEFAULT_LOCK_TIMEOUT_MS
  const deadline = lockTimeout === 0 ? Infinity : performance.now() + lockTimeout
  for (;;) {
    const lock = { cookie: `auto ${watch.cookie}`, tag: TAG, duration: 0, ...options }
    const taken = await pool.lock(oid, LOCK, lock).catch(ignoreBusy)
    if (taken !== undefined) return taken
    const { lockers, tag } = await pool.listLockers(oid, LOCK, options)
    const [owner] = lockers
    if (owner === undefined) continue
    const ownerName = `client.${owner.client} at ${formatEntityAddr(owner.addr)}`
    const busy = (why: string): RadosError => new RadosError(Errno.EBUSY, { pool: pool.name, oid }, why)
    if (tag !== TAG) throw busy(`${ownerName} holds a manual lock on the image: see rbd lock ls`)
    if (performance.now() >= deadline)
      throw busy(`${ownerName} has not released the exclusive lock within ${lockTimeout} ms`)
    // An owner that is writing reacquires the lock within milliseconds, so retry as soon as it announces the release.
    const released = new Promise<void>(resolve => (state.onReleased = resolve))
    const result = await requestLock(image, owner, watch, options)
    if (result < 0) throw busy(`${ownerName} refuses to release the exclusive lock`)
    await Promise.race([released, sleep(RETRY_DELAY_MS, undefined, { signal: options.signal })])
  }
}

/**
 * Swallows EBUSY (another client holds the lock) and EEXIST (this client still holds it), and rethrows other errors.
 */
const ignoreBusy = (error: unknown): undefined => {
  if (!isErrno(error, 'EBUSY', 'EEXIST')) throw error
}

/**
 * Requests the exclusive lock from a live owner, or blocklists a dead owner and breaks its lock.
 *
 * @returns 0 to retry, or the negative errno with which the owner refused
 */
async function requestLock(
  { rados, pool, id }: LockedImage,
  owner: Locker,
  watch: Watch,
  options: OpOptions
): Promise<number> {
  const oid = headerOid(id)
  const watchers = await pool.listWatchers(oid, options)
  if (!watchers.some(({ client, cookie }) => client === owner.client && `auto ${cookie}` === owner.cookie)) {
    // An owner that has just finished has no watch either, but it released the lock first.
    const { lockers } = await pool.listLockers(oid, LOCK, options)
    if (!lockers.some(({ client, cookie }) => client === owner.client && cookie === owner.cookie)) return 0
    const addr = formatEntityAddr({ ...owner.addr, type: 'any' })
    // This client may have failed to release the lock. It needs no fencing: it writes no data, and its header writes
    // assert the lock.
    const isOurs = owner.client === rados.mon.globalId || addr === rados.mon.addr
    if (!isOurs) await rados.mon.blocklistAdd(addr, { signal: options.signal, timeout: options.timeout })
    // Another client may have broken the lock first.
    await pool.breakLock(oid, LOCK, owner, options).catch(() => undefined)
    return 0
  }
  const request = { op: NotifyOp.RequestLock, client: rados.mon.globalId, watch: watch.cookie, force: false }
  const { replies } = await pool.notify(oid, encode(requestMessage, request), options)
  const reply = replies.find(({ payload }) => payload.length > 0)
  return reply === undefined ? 0 : decode(response, reply.payload).result
}

/**
 * Locks the object map. Only the owner of the exclusive lock may hold that lock, so any other holder is stale and is
 * broken.
 */
async function lockObjectMap(pool: Pool, id: string, options: OpOptions): Promise<ObjectLock> {
  for (;;) {
    const taken = await pool.lock(objectMapOid(id), LOCK, { cookie: '', duration: 0, ...options }).catch(ignoreBusy)
    if (taken !== undefined) return taken
    const { lockers } = await pool.listLockers(objectMapOid(id), LOCK, options)
    for (const locker of lockers) await pool.breakLock(objectMapOid(id), LOCK, locker, options).catch(() => undefined)
  }
}
