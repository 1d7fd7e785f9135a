/*
  Notifications on the header of an image    src/librbd/WatchNotifyTypes.cc
*/
import { bool, s32, u32, u64, versioned } from '@cephwire/codec/struct'

/**
 * Opcodes of header notifications: librbd's `NotifyOp`. Those after HeaderUpdate are requests to the lock owner and
 * progress reports.
 */
export const NotifyOp = {
  AcquiredLock: 0,
  ReleasedLock: 1,
  RequestLock: 2,
  HeaderUpdate: 3,
  Quiesce: 18,
  Unquiesce: 19
} as const

const NOTIFY = { v: 7, compat: 1 } as const

/** Common prefix of all header notifications: librbd's `NotifyMessage` without its payload. */
export const notifyMessage = versioned(NOTIFY, { op: u32 })
/** Notification that the exclusive lock was acquired or released: `AcquiredLockPayload`, `ReleasedLockPayload`. */
export const ownerMessage = versioned(NOTIFY, { op: u32, client: u64, watch: u64 })
/** Notification that requests the exclusive lock from its owner: `RequestLockPayload`. */
export const requestMessage = versioned(NOTIFY, { op: u32, client: u64, watch: u64, force: bool })
/** Quiesce or unquiesce notification with its `AsyncRequestId`: `QuiescePayload`, `UnquiescePayload`. */
export const quiesceMessage = versioned(NOTIFY, { op: u32, client: u64, watch: u64, request: u64 })
/** A watcher's reply to a notification, with 0 or a negative errno: `ResponseMessage`. */
export const response = versioned({ v: 1, compat: 1 }, { result: s32 })

/** Result of a request that the watcher does not implement: -EOPNOTSUPP. */
export const NOT_SUPPORTED = -95
