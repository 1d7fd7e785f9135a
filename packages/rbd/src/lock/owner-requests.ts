/*
  Requests to the lock owner                 src/librbd/WatchNotifyTypes.cc, ImageWatcher.cc, Operations.cc

  If a live client owns the exclusive lock, operations are forwarded to it. The owner's reply only confirms that the
  operation has started; progress and the result follow as notifications that carry the request ID.
*/
import { encode, Errno } from '@cephwire/codec'
import { blob, bool, byteString, record, rest, s32, u32, u64, versioned } from '@cephwire/codec/struct'
import { RadosError } from '@cephwire/rados'
import { SnapshotKind } from '../cls/rbd.js'
import { NOT_SUPPORTED, NOTIFY, NOTIFY_TIMEOUT_MS, NotifyOp, resultOf, tryDecode } from './watch-notify.js'
import type { Value } from '@cephwire/codec/struct'
import type { Pool } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { HeaderWatch } from './header-watch.js'

/** ID of a request to the owner of an image's exclusive lock: librbd's `AsyncRequestId`. */
const requestId = record({ client: u64, watch: u64, request: u64 })
export type RequestId = Value<typeof requestId>

/** Encodes the notification that asks the lock owner to perform an operation. */
export type OwnerRequest = (id: RequestId) => Uint8Array

/** Encoded namespace of user snapshots: `cls::rbd::SnapshotNamespace`. */
export const USER_NAMESPACE: Uint8Array = encode(versioned({ v: 1, compat: 1 }, { kind: u32 }), {
  kind: SnapshotKind.User
})
/**
 * Snapshot creation flag SNAP_CREATE_FLAG_SKIP_NOTIFY_QUIESCE. It tells the owner of the exclusive lock not to quiesce
 * the image's watchers, because the requesting client does that itself.
 */
const SKIP_QUIESCE = 2n

// Requests are never decoded here, so `rest` can insert an encoded snapshot namespace between other fields.
const plain = versioned(NOTIFY, { op: u32, id: requestId })
const resize = versioned(NOTIFY, { op: u32, size: u64, id: requestId, allowShrink: bool })
const snapCreate = versioned(NOTIFY, { op: u32, name: byteString, kind: rest, id: requestId, flags: u64 })
const snapRemove = versioned(NOTIFY, { op: u32, name: byteString, kind: rest, id: requestId })
const snapRename = versioned(NOTIFY, { op: u32, snapshot: u64, name: byteString, kind: rest, id: requestId })
const rename = versioned(NOTIFY, { op: u32, name: byteString, id: requestId })
const features = versioned(NOTIFY, { op: u32, features: u64, enabled: bool, id: requestId })
const sparsify = versioned(NOTIFY, { op: u32, id: requestId, grain: u64 })
const metadataSet = versioned(NOTIFY, { op: u32, key: byteString, isSet: bool, value: blob, id: requestId })
const metadataRemove = versioned(NOTIFY, { op: u32, key: byteString, isSet: bool, id: requestId })
const progressMessage = versioned(NOTIFY, { op: u32, id: requestId, done: u64, total: u64 })
const completeMessage = versioned(NOTIFY, { op: u32, id: requestId, result: s32 })

/**
 * Encoders for the maintenance requests that can be sent to a librbd client that owns an image's exclusive lock. The
 * parameter `kind` is an encoded snapshot namespace.
 */
export const requests = {
  flatten: (): OwnerRequest => id => encode(plain, { op: NotifyOp.Flatten, id }),
  resize:
    (size: number, allowShrink: boolean): OwnerRequest =>
    id =>
      encode(resize, { op: NotifyOp.Resize, size: BigInt(size), id, allowShrink }),
  createSnapshot:
    (name: string, kind: Uint8Array = USER_NAMESPACE): OwnerRequest =>
    id =>
      encode(snapCreate, { op: NotifyOp.SnapCreate, name, kind, id, flags: SKIP_QUIESCE }),
  removeSnapshot:
    (name: string, kind: Uint8Array = USER_NAMESPACE): OwnerRequest =>
    id =>
      encode(snapRemove, { op: NotifyOp.SnapRemove, name, kind, id }),
  renameSnapshot:
    (snapshot: bigint, name: string): OwnerRequest =>
    id =>
      encode(snapRename, { op: NotifyOp.SnapRename, snapshot, name, kind: USER_NAMESPACE, id }),
  rebuildObjectMap: (): OwnerRequest => id => encode(plain, { op: NotifyOp.RebuildObjectMap, id }),
  rename:
    (name: string): OwnerRequest =>
    id =>
      encode(rename, { op: NotifyOp.Rename, name, id }),
  updateFeatures:
    (bits: bigint, enabled: boolean): OwnerRequest =>
    id =>
      encode(features, { op: NotifyOp.UpdateFeatures, features: bits, enabled, id }),
  sparsify:
    (grain: number): OwnerRequest =>
    id =>
      encode(sparsify, { op: NotifyOp.Sparsify, id, grain: BigInt(grain) }),
  updateMetadata:
    (key: string, value: Uint8Array | undefined): OwnerRequest =>
    id =>
      value === undefined
        ? encode(metadataRemove, { op: NotifyOp.MetadataUpdate, key, isSet: false, id })
        : encode(metadataSet, { op: NotifyOp.MetadataUpdate, key, isSet: true, value, id })
} as const

/**
 * Time in milliseconds after which a request to the exclusive lock owner is resent if the owner reports no progress:
 * `rbd_request_timed_out_seconds`.
 */
const REQUEST_TIMEOUT_MS = 30_000
/** Result code that a lock owner returns when it cannot handle a request right now: -ERESTART. */
const RESTART = -85

/**
 * Outcome of one request to the owner of the exclusive lock.
 *
 * - `done`: the owner has run the operation.
 * - `unsupported`: the requester has to run the operation itself.
 * - `progressing`: the owner has reported progress, but no result yet.
 * - `unanswered`: neither a result nor progress has arrived.
 */
export type Attempt = 'done' | 'unsupported' | 'progressing' | 'unanswered'

/**
 * Sends a request to the lock owner and waits for the result. The owner detects duplicate requests by their ID.
 *
 * @throws RadosError with the errno returned by the lock owner
 */
export async function askOwner(
  pool: Pool,
  watch: HeaderWatch,
  request: OwnerRequest,
  id: RequestId,
  { signal, timeout, progress }: BulkOptions
): Promise<Attempt> {
  const isOurs = (other: RequestId): boolean =>
    other.client === id.client && other.watch === id.watch && other.request === id.request
  // Subscribe first, because the completion notification can arrive before the reply.
  const events = watch.subscribe()
  const outcomeOf = (result: number): Attempt => {
    if (result >= 0) return 'done'
    if (result === NOT_SUPPORTED) return 'unsupported'
    if (result === RESTART || result === -Errno.ETIMEDOUT) return 'unanswered'
    throw new RadosError(-result, { pool: pool.name, oid: watch.oid })
  }
  try {
    const { replies } = await pool.notify(watch.oid, request(id), { signal, timeout, replyTimeout: NOTIFY_TIMEOUT_MS })
    const reply = replies.find(({ payload }) => payload.length > 0)
    if (reply === undefined) return 'unanswered'
    if (resultOf(reply.payload) < 0) return outcomeOf(resultOf(reply.payload))
    const maxSilence = Math.min(timeout === undefined || timeout === 0 ? Infinity : timeout, REQUEST_TIMEOUT_MS)
    let attempt: Attempt = 'unanswered'
    for (let deadline = performance.now() + maxSilence; ;) {
      const event = await events.next(deadline - performance.now(), signal)
      // The result may have been lost in a watch gap, and a new lock owner knows nothing about the request.
      if (event === undefined || event.op === 'gap' || event.op === NotifyOp.AcquiredLock) return attempt
      const complete = event.op === NotifyOp.AsyncComplete ? tryDecode(completeMessage, event.payload) : undefined
      if (complete !== undefined && isOurs(complete.id)) return outcomeOf(complete.result)
      const report = event.op === NotifyOp.AsyncProgress ? tryDecode(progressMessage, event.payload) : undefined
      if (report === undefined || !isOurs(report.id)) continue
      deadline = performance.now() + maxSilence
      attempt = 'progressing'
      if (report.total > 0n) progress?.(Math.min(1, Number(report.done) / Number(report.total)))
    }
  } finally {
    events.close()
  }
}
