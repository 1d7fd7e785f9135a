import { CephError, Errno, errnoName, errnoText } from '@cephwire/codec'
import { FIRST_MISMATCH } from '@cephwire/messages/osd-ops'
import type { CephErrorCode, CephErrorOptions } from '@cephwire/codec'

/** The object that an error refers to. */
export interface ObjectRef {
  /** Name of the pool. */
  readonly pool: string
  /** Empty for an operation on a whole pool. */
  readonly oid: string
}

const objectText = ({ pool, oid }: ObjectRef): string =>
  oid !== '' ? ` (${pool}/${oid})` : pool !== '' ? ` (pool ${pool})` : ''

/** Options of a RadosError. */
export interface RadosErrorOptions extends CephErrorOptions {
  /** Default: false. */
  readonly mayHaveExecuted?: boolean
}

/** Creates the error for one of the many calls, locks and watches that end together. */
export type ErrorFactory = (place: ObjectRef, mayHaveExecuted: boolean) => RadosError

const withOutcome = (what: string, mayHaveExecuted: boolean): string =>
  mayHaveExecuted ? `${what}; the operation may have been executed` : what

/** An operation has failed. Base class of the errors of this package. */
export class RadosError extends CephError {
  /** Name of the errno, such as `ENOENT`, unless a subclass documents an `ERR_CEPH_RADOS_…` code. */
  override readonly code: CephErrorCode
  /** Negative errno of Linux, as in Node's system errors: -2 for ENOENT. */
  readonly errno: number
  readonly pool: string
  readonly oid: string
  /**
   * Whether the call may have changed something, or may still do so. If true, check the object before repeating a call that
   * is not idempotent, such as `append()`.
   */
  readonly mayHaveExecuted: boolean

  /** @param errno of either sign */
  constructor(
    errno: number,
    place: ObjectRef,
    what = errnoText(errno),
    { mayHaveExecuted = false, ...options }: RadosErrorOptions = {}
  ) {
    super(`${errnoName(errno)}: ${what}${objectText(place)}`, options)
    this.code = errnoName(errno)
    this.errno = -Math.abs(errno)
    this.pool = place.pool
    this.oid = place.oid
    this.mayHaveExecuted = mayHaveExecuted
  }
}

/** `ECANCELED`: the guard `compareExtent()` has found different bytes. */
export class ExtentMismatchError extends RadosError {
  /** Index of the first byte that differs, in the compared data. */
  readonly offset: number

  constructor(place: ObjectRef, offset: number) {
    super(Errno.ECANCELED, place, `The object has another byte than was expected, the one at ${offset}`)
    this.offset = offset
  }
}

/** `ERR_CEPH_RADOS_STRIPER`: the layout or the size of a striped object is missing or damaged. */
export class StriperFormatError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_STRIPER'
  /** Such as `striper.size`. */
  readonly attribute: string
  /** The fault, as a phrase for people. */
  readonly hint: string

  constructor(place: ObjectRef, attribute: string, what: string) {
    const hint = `the attribute ${attribute} ${what}`
    super(Errno.EINVAL, place, `Not a valid striped object: ${hint}`)
    this.attribute = attribute
    this.hint = hint
  }
}

/** Returns the error for the negative result of an op. */
export function refusal(result: number, place: ObjectRef): RadosError {
  return -result < FIRST_MISMATCH
    ? new RadosError(-result, place)
    : new ExtentMismatchError(place, -result - FIRST_MISMATCH)
}

/** Why an operation has timed out. */
export type TimeoutReason =
  /** The PG has no primary that is up. */
  | 'no-primary'
  /** The pool is full, or has reached its quota. */
  | 'pool-full'
  /** The cluster has paused reads or writes. */
  | 'paused'
  /** The OSD has sent a backoff, for example while it recovers the object. */
  | 'backoff'
  /** The OSD cannot be reached. */
  | 'unreachable'
  /** The op was sent, and the OSD has not replied. */
  | 'slow'

/** Diagnosis of an operation that has not completed. */
export interface TimeoutCause {
  readonly reason: TimeoutReason
  /** Id of the object's PG, such as `3.1f`; empty if unknown. */
  readonly pg: string
  /** Ids of the OSDs that should serve the PG. */
  readonly osds: readonly number[]
  /** The probable cause, as a phrase for people. */
  readonly hint: string
}

/** `ERR_CEPH_RADOS_TIMEOUT`: an operation has not completed within its timeout. */
export class RadosTimeoutError extends RadosError implements TimeoutCause {
  override readonly code = 'ERR_CEPH_RADOS_TIMEOUT'
  readonly reason: TimeoutReason
  readonly pg: string
  readonly osds: readonly number[]
  readonly hint: string

  constructor(place: ObjectRef, timeout: number, cause: TimeoutCause, mayHaveExecuted: boolean) {
    super(Errno.ETIMEDOUT, place, `Not done after ${timeout} ms: ${cause.hint}`, { mayHaveExecuted })
    this.reason = cause.reason
    this.pg = cause.pg
    this.osds = cause.osds
    this.hint = cause.hint
  }

  /** Whether the call can be repeated without the risk of executing it twice. */
  get retryable(): boolean {
    return !this.mayHaveExecuted
  }
}

/**
 * `ESHUTDOWN` (Ceph's EBLOCKLISTED): the cluster has fenced this client. It stays fenced after the blocklist entry has expired, as
 * does every Rados on the same MonClient.
 */
export class BlocklistedError extends RadosError {
  constructor(place: ObjectRef, mayHaveExecuted = false) {
    const what = withOutcome('This client was blocklisted, and stays fenced', mayHaveExecuted)
    super(Errno.ESHUTDOWN, place, what, { mayHaveExecuted })
  }
}

/** `ERR_CEPH_RADOS_UNKNOWN`: a write was sent, and its outcome cannot be determined. */
export class RadosOutcomeUnknownError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_UNKNOWN'

  constructor(place: ObjectRef, why: string, options: CephErrorOptions = {}) {
    super(Errno.ECONNRESET, place, withOutcome(why, true), { ...options, mayHaveExecuted: true })
  }
}

/** `ERR_CEPH_RADOS_CLOSED`: the client, or its MonClient, was closed or destroyed. */
export class RadosClosedError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_CLOSED'

  constructor(place: ObjectRef, mayHaveExecuted = false) {
    super(Errno.ESHUTDOWN, place, withOutcome('The client is closed', mayHaveExecuted), { mayHaveExecuted })
  }
}

/** `ENOENT`: no pool has this name or id. */
export class PoolNotFoundError extends RadosError {
  constructor(place: ObjectRef, mayHaveExecuted = false) {
    super(Errno.ENOENT, place, 'There is no such pool', { mayHaveExecuted })
  }
}

/**
 * `ERR_CEPH_RADOS_POOL_DELETED`: the pool of an open Pool was deleted. librados reports ENOENT, and `errno` is that; the code differs
 * so that `error.code === 'ENOENT'` never takes a deleted pool for a missing object.
 */
export class PoolDeletedError extends PoolNotFoundError {
  override readonly code = 'ERR_CEPH_RADOS_POOL_DELETED'
}

/** `ENOSPC`, or `EDQUOT` for a quota: a write to a full pool was abandoned to keep the order of calls on its object. */
export class PoolFullError extends RadosError {
  constructor(errno: number, place: ObjectRef, why: string, mayHaveExecuted: boolean) {
    super(errno, place, withOutcome(`The pool is full, and ${why}`, mayHaveExecuted), { mayHaveExecuted })
  }
}

/** `ERR_CEPH_RADOS_LOCK_LOST`: a lock has expired, was broken, or was removed with its object. The errno is ENOLCK. */
export class LockLostError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_LOCK_LOST'

  constructor(place: ObjectRef, name: string, why: string, options?: CephErrorOptions) {
    super(Errno.ENOLCK, place, `The lock ${name} was lost: ${why}`, options)
  }
}

/**
 * Returns whether `error` is a RadosError with one of these errnos. Unlike a test of `error.code`, it is false for errors of other
 * modules, such as `node:fs`, and for a PoolNotFoundError.
 */
export const isErrno = (error: unknown, ...names: readonly (keyof typeof Errno)[]): boolean =>
  error instanceof RadosError &&
  !(error instanceof PoolNotFoundError) &&
  names.some(name => Errno[name] === -error.errno)

/** Resolves to undefined if `call` rejects with an error that `isErrno()` matches: `await ignoreErrno('ENOENT', pool.read(oid))`. */
export async function ignoreErrno<T>(name: keyof typeof Errno, call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (isErrno(error, name)) return undefined
    throw error
  }
}

/** Returns the error, with `mayHaveExecuted` set if it is a RadosError: an earlier op of the same call may have had an effect. */
export const withMayHaveExecuted = (error: unknown): unknown =>
  error instanceof RadosError ? Object.assign(error, { mayHaveExecuted: true }) : error

export const closedError: ErrorFactory = (place, mayHaveExecuted) => new RadosClosedError(place, mayHaveExecuted)
export const blocklistedError: ErrorFactory = (place, mayHaveExecuted) => new BlocklistedError(place, mayHaveExecuted)
