import { Reader } from '@cephwire/codec'
import { decodeFront, encodeMessage, poolOp, PoolOpCode, poolOpReply } from '@cephwire/messages'
import { checkCall, createPoolOptions, requestOptions } from '../call-options.js'
import { invalidArgument, MonCommandError } from '../errors.js'
import { changeSnap, createPool, inSteps, listSnaps, nameOrId } from './named-pools.js'
import type { MPoolOp, MPoolOpReply } from '@cephwire/messages'
import type { Message } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { CreatePoolOptions, PoolOpResult, PoolRef, PoolSnapshot } from './named-pools.js'
import type { BareRequest, RequestOptions } from './request.js'

/**
 * Operations on pools as librados has them. They throw as `command` does: EPERM or EACCES without write caps, ENOENT for a
 * pool that does not exist. A pool is given by its name or id: a string is always a name.
 *
 * Of several clients that create the same pool or snapshot at once, one succeeds, and the others get EEXIST. A request whose
 * session is lost goes again: to find one's own work is a success.
 */
export interface PoolOps {
  /**
   * Creates a replicated pool with the cluster's defaults. Refused with EEXIST for a name in use, ENOENT for a rule that does
   * not exist, EINVAL for an empty name. Until the call ends, the pool has a small random `target_size_bytes`.
   */
  create(name: string, options?: CreatePoolOptions): Promise<PoolOpResult>
  /**
   * Deletes a pool and everything in it, for good. Several clients that do so at the same moment all succeed. Refused with
   * EPERM unless mon_allow_pool_delete is on, EBUSY for a pool of a file system.
   */
  delete(pool: PoolRef, options?: RequestOptions): Promise<PoolOpResult>
  /**
   * Creates a snapshot of a whole pool. Implements `rados_ioctx_snap_create()`. Refused with EEXIST for a name in use, EINVAL
   * for a pool that has had self-managed snapshots, ENOTSUP for a pool of a file system.
   *
   * If the session is lost or the monitors elect a leader meanwhile, success may mean that another client took the snapshot
   * during this call: `resend: false` makes that a MonOutcomeUnknownError.
   */
  createSnapshot(pool: PoolRef, name: string, options?: RequestOptions): Promise<PoolOpResult>
  /**
   * Removes a pool snapshot, given by its name (a string) or its id. Implements `rados_ioctx_snap_remove()`.
   *
   * @throws MonCommandError with ENOENT for a missing snapshot; otherwise as `createSnapshot()`
   */
  removeSnapshot(pool: PoolRef, snapshot: string | number | bigint, options?: RequestOptions): Promise<PoolOpResult>
  /** Returns the pool's snapshots, oldest first, without self-managed ones. Implements `rados_ioctx_snap_list()`. */
  listSnapshots(pool: PoolRef, options?: RequestOptions): Promise<readonly PoolSnapshot[]>
  /**
   * Allocates a unique id for a self-managed snapshot. Implements `rados_ioctx_selfmanaged_snap_create()`. A lost session may
   * leak one id, unless `resend` is false.
   *
   * @throws MonCommandError with EINVAL for a pool that has had pool snapshots, ENOTSUP for a pool of a file system
   */
  createSelfManagedSnapshot(pool: PoolRef, options?: RequestOptions): Promise<SelfManagedSnapshot>
  /**
   * Removes a self-managed snapshot. Idempotent. Implements `rados_ioctx_selfmanaged_snap_remove()`.
   *
   * @throws MonCommandError with ENOENT for an id that was never allocated
   */
  removeSelfManagedSnapshot(pool: PoolRef, snapid: number | bigint, options?: RequestOptions): Promise<PoolOpResult>
}

export function createPoolOps(core: Core): PoolOps {
  const { calls, requests, monmaps } = core
  const ops = poolRequests
  /** Resolves the pool to its id first, so that a resent request cannot reach a new pool of the same name. */
  const withListedId = <T>(
    what: string,
    pool: PoolRef,
    options: RequestOptions,
    request: RequestFor<T>
  ): Promise<T> => {
    const ref = nameOrId(core, pool)
    return inSteps(core, what, options, async steps =>
      steps.run(request(monmaps.monmap.fsid, (await steps.pool(ref)).pool_id))
    )
  }
  /** Sends the request at once if the pool is given by its id. */
  const withId = <T>(what: string, pool: PoolRef, options: RequestOptions, request: RequestFor<T>): Promise<T> => {
    const ref = nameOrId(core, pool)
    if (typeof ref === 'string') return withListedId(what, ref, options, request)
    return requests.run({ ...options, ...request(monmaps.monmap.fsid, ref) })
  }
  const call = <T>(method: keyof PoolOps, options: RequestOptions, run: () => Promise<T>): Promise<T> =>
    calls.run(() => {
      checkCall(options, method === 'create' ? createPoolOptions : requestOptions, `mon.pools.${method}`)
      return run()
    })
  return {
    create: (name, options = {}) => call('create', options, () => createPool(core, name, options)),
    delete: (pool, options = {}) =>
      call('delete', options, () => withListedId('pool delete', pool, options, ops.delete)),
    createSnapshot: (pool, name, options = {}) =>
      call('createSnapshot', options, () => changeSnap(core, 'mksnap', pool, name, options)),
    removeSnapshot: (pool, snapshot, options = {}) =>
      call('removeSnapshot', options, () => changeSnap(core, 'rmsnap', pool, snapshot, options)),
    listSnapshots: (pool, options = {}) => call('listSnapshots', options, () => listSnaps(core, pool, options)),
    createSelfManagedSnapshot: (pool, options = {}) =>
      call('createSelfManagedSnapshot', options, () =>
        withId('pool selfmanaged mksnap', pool, options, ops.createSelfManagedSnapshot)
      ),
    removeSelfManagedSnapshot: (pool, snapid, options = {}) =>
      call('removeSelfManagedSnapshot', options, () => {
        const id = snapshotIdOf(snapid)
        return withId('pool selfmanaged rmsnap', pool, options, (fsid, poolId) =>
          ops.removeSelfManagedSnapshot(fsid, poolId, id)
        )
      })
  }
}

/** @throws TypeError unless the value is an unsigned 64-bit integer */
function snapshotIdOf(snapid: number | bigint): bigint {
  const id = Number.isSafeInteger(snapid) ? BigInt(snapid) : snapid
  if (typeof id === 'bigint' && id === BigInt.asUintN(64, id)) return id
  throw invalidArgument('snapid', 'The snapshot id must be an unsigned 64-bit integer')
}

type RequestFor<T> = (fsid: string, pool: number) => BareRequest<T>

/** A new self-managed snapshot. */
export interface SelfManagedSnapshot extends PoolOpResult {
  readonly snapid: bigint
}

/** Other fields stay at their defaults: an unknown number may make a monitor abort. */
type PoolOpInit = Pick<MPoolOp, 'fsid' | 'op' | 'pool'> & Partial<Pick<MPoolOp, 'snapid'>>

/** The default rule. */
const NO_RULE = -1

function request<T>(what: string, init: PoolOpInit, decode: (reply: MPoolOpReply) => T): BareRequest<T> {
  const message: MPoolOp = { version: 0n, snapid: 0n, name: '', crushRule: NO_RULE, ...init }
  return {
    what,
    encode: tid => ({ tid, ...encodeMessage(poolOp, message) }),
    replyType: poolOpReply.type,
    decode: reply => decode(acceptedReply(reply, what))
  }
}

/** @throws MonCommandError for a negative code; CodecError */
function acceptedReply(message: Message, what: string): MPoolOpReply {
  const reply = decodeFront(poolOpReply, message)
  if (reply.replyCode < 0) throw new MonCommandError({ code: reply.replyCode, status: '' }, what)
  return reply
}

const epochOf = ({ epoch }: MPoolOpReply): PoolOpResult => ({ epoch })

type PoolRequest = BareRequest<PoolOpResult>

/** What each operation sends. */
export const poolRequests = {
  // No name: with that of any pool that exists, monitors answer 0 and delete nothing.
  delete: (fsid: string, pool: number): PoolRequest =>
    request('pool delete', { fsid, op: PoolOpCode.Delete, pool }, epochOf),
  createSelfManagedSnapshot: (fsid: string, pool: number): BareRequest<SelfManagedSnapshot> =>
    request('pool selfmanaged mksnap', { fsid, op: PoolOpCode.CreateUnmanagedSnap, pool }, decodeUnmanagedSnap),
  removeSelfManagedSnapshot: (fsid: string, pool: number, snapid: bigint): PoolRequest =>
    request('pool selfmanaged rmsnap', { fsid, op: PoolOpCode.DeleteUnmanagedSnap, pool, snapid }, epochOf)
}

/*
  response_data                              src/mon/OSDMonitor.cc
    u64 snapid
*/
/** @throws CodecError for an answer without a number */
function decodeUnmanagedSnap({ epoch, responseData }: MPoolOpReply): SelfManagedSnapshot {
  const r = new Reader(responseData ?? new Uint8Array(0))
  return { epoch, snapid: r.field('snapid', r => r.u64()) }
}
