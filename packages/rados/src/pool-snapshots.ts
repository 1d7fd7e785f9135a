import { Errno, utimeToMillis } from '@cephwire/codec'
import { PoolFlag } from '@cephwire/maps'
import { PoolDeletedError, RadosError } from './errors.js'
import type { PgPool } from '@cephwire/maps'
import type { ObjectRef } from './errors.js'
import type { SnapContext } from './op.js'

/** A snapshot of a whole pool. */
export interface PoolSnapshot {
  readonly id: bigint
  readonly name: string
  /** Creation time. */
  readonly time: Date
}

/** A snapshot: a string is always its name, even `'8'`, and a bigint or a number is its id. */
export type SnapshotRef = string | bigint | number

/** The pool whose snapshots are meant. */
interface SnapshotHost {
  readonly name: string
  readonly pgPool: PgPool | undefined
}

const refOf = ({ name }: SnapshotHost): ObjectRef => ({ pool: name, oid: '' })

/** Returns the snapshots in the client's current osdmap, oldest first. @throws PoolDeletedError */
export function knownSnapshots(pool: SnapshotHost): PoolSnapshot[] {
  const { pgPool } = pool
  if (pgPool === undefined) throw new PoolDeletedError(refOf(pool))
  return Array.from(pgPool.snaps.values(), ({ snapid: id, name, stamp }) => ({
    id,
    name,
    time: new Date(utimeToMillis(stamp))
  }))
}

/** Finds a snapshot in the client's current osdmap. @throws RadosError with ENOENT; PoolDeletedError */
export function findSnapshot(pool: SnapshotHost, snapshot: SnapshotRef): PoolSnapshot {
  const wanted = nameOrId(snapshot)
  const found = knownSnapshots(pool).find(({ id, name }) => name === wanted || id === wanted)
  if (found !== undefined) return found
  const what = typeof wanted === 'string' ? wanted : `with the id ${wanted}`
  throw new RadosError(Errno.ENOENT, refOf(pool), `There is no snapshot ${what}`)
}

/** Resolves a name as findSnapshot() does. An id is not looked up, since it may be that of a self-managed snapshot. */
export function snapshotId(pool: SnapshotHost, snapshot: SnapshotRef): bigint {
  const wanted = nameOrId(snapshot)
  return typeof wanted === 'string' ? findSnapshot(pool, wanted).id : wanted
}

/**
 * Resolves the target of a rollback. An OSD removes an object that is rolled back to a snapshot which no longer exists, and reports
 * success. So an id is looked up too, unless it may be that of a self-managed snapshot, which no osdmap lists.
 */
export function rollbackId(
  pool: SnapshotHost & { readonly view: { readonly snapContext?: SnapContext | undefined } },
  snapshot: SnapshotRef
): bigint {
  const wanted = nameOrId(snapshot)
  const flags = pool.pgPool?.flags ?? 0n
  // The osdmap may be older than the pool's first self-managed snapshot.
  const isSelfManaged =
    (flags & PoolFlag.POOL_SNAPS) === 0n &&
    ((flags & PoolFlag.SELFMANAGED_SNAPS) !== 0n || pool.view.snapContext !== undefined)
  return isSelfManaged && typeof wanted === 'bigint' && wanted > 0n ? wanted : findSnapshot(pool, wanted).id
}

/** @throws TypeError; RangeError */
export function nameOrId(snapshot: unknown): string | bigint {
  if (typeof snapshot === 'string') return snapshot
  if (typeof snapshot !== 'bigint' && !Number.isSafeInteger(snapshot)) {
    throw new TypeError('The snapshot must be a name (string) or an id (bigint or integer)')
  }
  const id = BigInt(snapshot as bigint | number)
  if (id !== BigInt.asUintN(64, id)) throw new RangeError(`The snapshot id ${id} is not an unsigned 64-bit integer`)
  return id
}
