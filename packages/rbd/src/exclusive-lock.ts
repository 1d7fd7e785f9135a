/*
  The exclusive lock of an image             src/librbd/managed_lock/, ImageWatcher.cc, WatchNotifyTypes.cc

  Who changes an image has the lock of its header. The lock names a watch of the header, by which others see that its owner
  lives. An owner that lives is asked for the lock, and gives it up when its writes are done; one that is gone is shut out by
  the blocklist first, since the objects of the image have no lock.
*/
import { setTimeout as sleep } from 'node:timers/promises'
import { decode, encode, errnoNumber, formatEntityAddr } from '@cephwire/codec'
import { string, u8, versioned } from '@cephwire/codec/struct'
import { ignoreErrno, isErrno, RadosError } from '@cephwire/rados'
import { headerOf } from './header.js'
import { mapOf } from './object-map.js'
import { NOT_SUPPORTED, NotifyOp, notifyMessage, ownerMessage, requestMessage, response } from './watch-notify.js'
import type { Locker, ObjectLock, OpOptions, Pool, Rados, Watch, WriteOp } from '@cephwire/rados'

/** cls_lock_assert_op */
const assertInput = versioned({ v: 1, compat: 1 }, { name: string, type: u8, cookie: string, tag: string })

const LOCK = 'rbd_lock'
const TAG = 'internal'
const EXCLUSIVE = 1
const EBUSY = errnoNumber('EBUSY')!
/** Milliseconds in which an owner has to give the lock up. */
const PATIENCE = 30_000
const PAUSE = 200

/** An image that belongs to this client for the time of a change. */
export interface Owned {
  /** An operation on the header that is only done while the lock is held. */
  changeHeader(): WriteOp
  /** The same for the object map, after lockMap(). */
  changeMap(): WriteOp
  /** Locks the object map until the change ends. */
  lockMap(): Promise<void>
}

/** Which image is changed. */
export interface OwnedImage {
  readonly rados: Rados
  /** With its namespace. */
  readonly pool: Pool
  readonly id: string
}

/** State that the watch of the header shares with the change. */
interface LockState {
  owns: boolean
  /** Called when another client announces that it has released the lock. */
  onReleased: (() => void) | undefined
}

/**
 * Changes an image while nobody else does, and tells all who have it open to look at its header again.
 *
 * @throws RadosError with EBUSY if somebody keeps the image; what the change throws
 */
export async function asOwner<T>(
  image: OwnedImage,
  change: (owned: Owned) => Promise<T>,
  options: OpOptions = {}
): Promise<T> {
  const { pool, id, rados } = image
  const oid = headerOf(id)
  // The signal must not end the watch: others put an owner without a watch on the blocklist.
  const always = { timeout: options.timeout }
  const watch = pool.watch(oid, always)
  await watch.ready()
  const state: LockState = { owns: false, onReleased: undefined }
  const answering = answerOthers(watch, state)
  const tell = (op: number): Promise<unknown> =>
    pool.notify(oid, encode(ownerMessage, { op, client: rados.mon.globalId, watch: watch.cookie }), always)
  try {
    const lock = await takeLock(image, watch, state, options)
    state.owns = true
    try {
      await tell(NotifyOp.AcquiredLock)
      let map: ObjectLock | undefined
      const asserted = (oid: string, cookie: string, tag: string): WriteOp => {
        const input = encode(assertInput, { name: LOCK, type: EXCLUSIVE, cookie, tag })
        return pool.writeOp(oid).exec('lock', 'assert_locked', input) as unknown as WriteOp
      }
      try {
        return await change({
          changeHeader: () => asserted(oid, lock.cookie, TAG),
          changeMap: () => asserted(mapOf(id), '', ''),
          lockMap: async () => {
            map = await takeMap(pool, id, always)
          }
        })
      } finally {
        // Also after an error: a writer that does not know of a new snapshot would write into it.
        const update = encode(notifyMessage, { op: NotifyOp.HeaderUpdate })
        await pool.notify(oid, update, always).finally(() => map && ignoreErrno('ENOLCK', map.release()))
      }
    } finally {
      state.owns = false
      // Each change asserts the lock, so a lock that was lost has failed the change already, or was lost after it.
      await ignoreErrno('ENOLCK', lock.release())
      await tell(NotifyOp.ReleasedLock).catch(() => undefined)
    }
  } finally {
    // The change does not depend on it, and the OSD drops a watch that is not pinged.
    await watch.close().catch(() => undefined)
    await answering
  }
}

/**
 * Replies as krbd does. The lock is about to be released, so a lock request succeeds. Other requests are not supported, which
 * makes librbd request the lock and do the work itself. Any other error would fail a quiesce, which goes to all watchers.
 */
async function answerOthers(watch: Watch, state: Readonly<LockState>): Promise<void> {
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
    // Operations say by themselves that the lock is lost.
  }
}

/** Returns the owner's reply to a notification, or undefined if an empty acknowledgement is due. */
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

async function takeLock(image: OwnedImage, watch: Watch, state: LockState, options: OpOptions): Promise<ObjectLock> {
  const { pool, id } = image
  const oid = headerOf(id)
  const patience = options.timeout ?? PATIENCE
  const deadline = patience === 0 ? Infinity : performance.now() + patience
  for (;;) {
    const lock = { cookie: `auto ${watch.cookie}`, tag: TAG, duration: 0, ...options }
    const taken = await pool.lock(oid, LOCK, lock).catch(unlessBusy)
    if (taken !== undefined) return taken
    const { lockers, tag } = await pool.listLockers(oid, LOCK, options)
    const [owner] = lockers
    if (owner === undefined) continue
    const who = `client.${owner.client} at ${formatEntityAddr(owner.addr)}`
    const busy = (why: string): RadosError => new RadosError(EBUSY, { pool: pool.name, oid }, why)
    if (tag !== TAG) throw busy(`${who} has locked the image by hand: rbd lock ls`)
    if (performance.now() >= deadline) throw busy(`${who} has not given the image up within ${patience} ms`)
    // An owner that is writing takes the lock back within milliseconds, so the next attempt follows its release at once.
    const released = new Promise<void>(resolve => (state.onReleased = resolve))
    const result = await askFor(image, owner, watch, options)
    if (result < 0) throw busy(`${who} keeps the image`)
    await Promise.race([released, sleep(PAUSE, undefined, { signal: options.signal })])
  }
}

/** EEXIST: this client has the lock still. */
const unlessBusy = (error: unknown): undefined => {
  if (!isErrno(error, 'EBUSY', 'EEXIST')) throw error
}

/** @returns what the owner says: 0 when it gives the lock up */
async function askFor(
  { rados, pool, id }: OwnedImage,
  owner: Locker,
  watch: Watch,
  options: OpOptions
): Promise<number> {
  const oid = headerOf(id)
  const watchers = await pool.listWatchers(oid, options)
  if (!watchers.some(({ client, cookie }) => client === owner.client && `auto ${cookie}` === owner.cookie)) {
    // An owner that has just finished has no watch either. It gave the lock back first.
    const { lockers } = await pool.listLockers(oid, LOCK, options)
    if (!lockers.some(({ client, cookie }) => client === owner.client && cookie === owner.cookie)) return 0
    const addr = formatEntityAddr({ ...owner.addr, type: 'any' })
    // This client may have failed to give it back. It writes no objects, and its changes of the header need the lock.
    const isOurs = owner.client === rados.mon.globalId || addr === rados.mon.addr
    if (!isOurs) await rados.mon.blocklistAdd(addr, { signal: options.signal, timeout: options.timeout })
    // Somebody else may have been faster.
    await pool.breakLock(oid, LOCK, owner, options).catch(() => undefined)
    return 0
  }
  const request = { op: NotifyOp.RequestLock, client: rados.mon.globalId, watch: watch.cookie, force: false }
  const { replies } = await pool.notify(oid, encode(requestMessage, request), options)
  const answer = replies.find(({ payload }) => payload.length > 0)
  return answer === undefined ? 0 : decode(response, answer.payload).result
}

/** Who owns the image owns its map: whoever has that still has died. */
async function takeMap(pool: Pool, id: string, options: OpOptions): Promise<ObjectLock> {
  for (;;) {
    const taken = await pool.lock(mapOf(id), LOCK, { cookie: '', duration: 0, ...options }).catch(unlessBusy)
    if (taken !== undefined) return taken
    const { lockers } = await pool.listLockers(mapOf(id), LOCK, options)
    for (const locker of lockers) await pool.breakLock(mapOf(id), LOCK, locker, options).catch(() => undefined)
  }
}
