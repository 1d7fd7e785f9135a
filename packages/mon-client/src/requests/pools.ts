import { Reader } from '@cephwire/codec'
import { decodeFront, encodeMessage, poolOp, PoolOpCode, poolOpReply } from '@cephwire/messages'
import { MonCommandError } from '../errors.js'
import { checkOptions } from '../options.js'
import { changeSnap, checkPoolRef, createPool, inSteps } from './named-pools.js'
import { requestOptions } from './request.js'
import type { MPoolOp, MPoolOpReply } from '@cephwire/messages'
import type { Message } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { CreatePoolOptions, PoolOpResult, PoolRef } from './named-pools.js'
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
   * Takes a snapshot of a whole pool. Refused with EEXIST for a name in use, EINVAL for a pool that has had unmanaged
   * snapshots, ENOTSUP for a pool of a file system.
   *
   * If the session is lost or the monitors elect a leader meanwhile, success may mean that another client took the snapshot
   * during this call: `resend: false` makes that a MonOutcomeUnknownError.
   */
  createSnap(pool: PoolRef, name: string, options?: RequestOptions): Promise<PoolOpResult>
  /** Deletes a snapshot of a whole pool. Refused with ENOENT for a missing one, and otherwise as createSnap is. */
  deleteSnap(pool: PoolRef, name: string, options?: RequestOptions): Promise<PoolOpResult>
  /**
   * Takes a number for a snapshot that the caller manages: nobody else gets the same. If the session is lost, one more may be
   * taken, but not with `resend: false`. Refused with EINVAL for a pool that has had snapshots of the other kind, ENOTSUP
   * for a pool of a file system.
   */
  createUnmanagedSnap(pool: PoolRef, options?: RequestOptions): Promise<UnmanagedSnap>
  /** Gives such a number back; twice does no harm. Refused with ENOENT for a number that was never given out. */
  deleteUnmanagedSnap(pool: PoolRef, snapid: bigint, options?: RequestOptions): Promise<PoolOpResult>
}

export function createPoolOps(core: Core): PoolOps {
  const { calls, requests, monmaps } = core
  const ops = poolRequests
  /** Resolves the pool to its id first, so that a resent request cannot reach a new pool of the same name. */
  const withListedId = <T>(what: string, pool: PoolRef, options: RequestOptions, request: RequestFor<T>): Promise<T> =>
    inSteps(core, what, options, async steps =>
      steps.run(request(monmaps.monmap.fsid, (await steps.pool(pool)).pool_id))
    )
  const unmanaged = <T>(what: string, pool: PoolRef, options: RequestOptions, request: RequestFor<T>): Promise<T> =>
    calls.run(() => {
      checkPoolRef(pool)
      if (typeof pool === 'string') return withListedId(what, pool, options, request)
      checkOptions(options, requestOptions)
      return requests.run({ ...options, ...request(monmaps.monmap.fsid, Number(pool)) })
    })
  return {
    create: (name, options = {}) => calls.run(() => createPool(core, name, options)),
    delete: (pool, options = {}) =>
      calls.run(() => {
        checkPoolRef(pool)
        return withListedId('pool delete', pool, options, ops.delete)
      }),
    createSnap: (pool, name, options = {}) => calls.run(() => changeSnap(core, 'mksnap', pool, name, options)),
    deleteSnap: (pool, name, options = {}) => calls.run(() => changeSnap(core, 'rmsnap', pool, name, options)),
    createUnmanagedSnap: (pool, options = {}) =>
      unmanaged('pool selfmanaged mksnap', pool, options, ops.createUnmanagedSnap),
    deleteUnmanagedSnap: (pool, snapid, options = {}) =>
      unmanaged('pool selfmanaged rmsnap', pool, options, (fsid, id) => ops.deleteUnmanagedSnap(fsid, id, snapid))
  }
}

type RequestFor<T> = (fsid: string, pool: number) => BareRequest<T>

/** A new snapshot whose number the caller keeps. */
export interface UnmanagedSnap extends PoolOpResult {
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
  createUnmanagedSnap: (fsid: string, pool: number): BareRequest<UnmanagedSnap> =>
    request('pool selfmanaged mksnap', { fsid, op: PoolOpCode.CreateUnmanagedSnap, pool }, decodeUnmanagedSnap),
  deleteUnmanagedSnap: (fsid: string, pool: number, snapid: bigint): PoolRequest =>
    request('pool selfmanaged rmsnap', { fsid, op: PoolOpCode.DeleteUnmanagedSnap, pool, snapid }, epochOf)
}

/*
  response_data                              src/mon/OSDMonitor.cc
    u64 snapid
*/
/** @throws CodecError for an answer without a number */
function decodeUnmanagedSnap({ epoch, responseData }: MPoolOpReply): UnmanagedSnap {
  const r = new Reader(responseData ?? new Uint8Array(0))
  return { epoch, snapid: r.field('snapid', r => r.u64()) }
}
