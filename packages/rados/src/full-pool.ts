/*
  Order on one object in a full pool

  Writes wait in the client until there is space. Some later ops on the same object must not wait behind them:

    a read                             passes the waiting writes, and sees the object without them
    a removal, or `full: 'force'`      fails the waiting writes: executed later, they would undo it
    `full: 'try'`                      fails itself, since it may neither wait nor pass

  An OSD that knows of the full pool before the client does drops a write silently, and may execute the removal after it.
*/
import { PoolFlag } from '@cephwire/maps'
import { OsdFlag } from '@cephwire/messages/osd-ops'
import { Errno } from '@cephwire/codec'
import { PoolFullError } from './errors.js'
import { mayHaveExecuted, objectKey } from './op.js'
import { isFull } from './target.js'
import type { OSDMap } from '@cephwire/maps'
import type { Op, Request } from './op.js'

/** Whether a full pool lets the op proceed. */
const ignoresFull = ({ frees, writes, flags = 0 }: Request): boolean =>
  frees || !writes || (flags & (OsdFlag.FullTry | OsdFlag.FullForce)) !== 0

/** Whether the op bypasses the throttle, which the writes that wait in a full pool may have filled. */
export const bypassesThrottle = (map: OSDMap | undefined, request: Request): boolean =>
  request.upkeep === true || (ignoresFull(request) && map !== undefined && isFull(map, request.locator.pool))

/** Returns the ops on the same object that were called before `op`. */
export function opsBefore(op: Op, ops: Iterable<Op>): Op[] {
  const key = objectKey(op)
  return [...ops].filter(
    other => other.tid < op.tid && other.request.oid === op.request.oid && objectKey(other) === key
  )
}

/** Marks the writes that a write has overtaken which has just succeeded. OSDs reply to writes on one object in order. */
export function markOvertaken(op: Op, started: Iterable<Op>): void {
  const isWrite = ({ request }: Op): boolean => request.writes && request.upkeep !== true
  if (isWrite(op) && ignoresFull(op.request))
    for (const other of opsBefore(op, started)) other.isOvertaken = isWrite(other)
}

export const waitsForSpace = ({ request, timeoutCause }: Op): boolean =>
  request.writes && timeoutCause?.reason === 'pool-full'

/** Returns what an op does about `first`, the first op on its object that cannot be sent now. */
export function resolveConflict(op: Op, first: Op): 'pass' | 'wait' | 'supersede' | 'fail' {
  const { upkeep, writes, frees, flags = 0 } = op.request
  if (first === op || upkeep === true) return 'pass'
  if (!waitsForSpace(first)) return 'wait'
  // A write that was sent before the pool became full may have been executed, and the read must then see it.
  if (!writes) return first.attempts === 0 ? 'pass' : 'wait'
  if (op.tid < first.tid) return 'pass'
  if (frees || (flags & OsdFlag.FullForce) !== 0) return 'supersede'
  return (flags & OsdFlag.FullTry) !== 0 ? 'fail' : 'wait'
}

/** Returns the error of a write that must not go on waiting, with the errno that an OSD gives for this pool. */
export function poolFullError(
  map: OSDMap,
  op: Op,
  why = 'a later call on the object has superseded this write'
): PoolFullError {
  const { flags = 0n } = map.pools.get(op.request.locator.pool) ?? {}
  const errno = (flags & PoolFlag.FULL_QUOTA) === 0n ? Errno.ENOSPC : Errno.EDQUOT
  return new PoolFullError(errno, op.request.place, why, mayHaveExecuted(op))
}
