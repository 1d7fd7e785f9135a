import { CephError } from '@cephwire/codec'
import { FIRST_MISMATCH } from '@cephwire/messages/osd-ops'
import { errnoName, errnoNumber, errnoText } from '@cephwire/mon-client'
import type { CephErrorOptions } from '@cephwire/codec'

/** Which object an error is about. */
export interface ObjectPlace {
  /** The pool's name. */
  readonly pool: string
  /** Empty for operations on a whole pool. */
  readonly oid: string
}

const objectText = ({ pool, oid }: ObjectPlace): string =>
  oid !== '' ? ` (${pool}/${oid})` : pool !== '' ? ` (pool ${pool})` : ''

/** Options of a RadosError. */
export interface RadosErrorOptions extends CephErrorOptions {
  /** Default: false. */
  readonly mayHaveExecuted?: boolean
}

/** Creates the error for one of the many calls, locks and watches that end together. */
export type ErrorFactory = (place: ObjectPlace, mayHaveExecuted: boolean) => RadosError

const withOutcome = (what: string, mayHaveExecuted: boolean): string =>
  mayHaveExecuted ? `${what}; the operation may have been executed` : what

/** `ERR_CEPH_RADOS`: an OSD has refused an operation. */
export class RadosError extends CephError {
  override readonly code: `ERR_CEPH_${string}` = 'ERR_CEPH_RADOS'
  /** Of Linux, positive: 2 for ENOENT. */
  readonly errno: number
  /** `ENOENT` */
  readonly errnoName: string
  readonly pool: string
  readonly oid: string
  /**
   * Whether the call may have changed something, or may still do so. If true, check the object before repeating a call that
   * is not idempotent, such as `append()`.
   */
  readonly mayHaveExecuted: boolean

  constructor(
    errno: number,
    place: ObjectPlace,
    what = errnoText(errno),
    { mayHaveExecuted = false, ...options }: RadosErrorOptions = {}
  ) {
    super(`${errnoName(errno)}: ${what}${objectText(place)}`, options)
    this.errno = Math.abs(errno)
    this.errnoName = errnoName(errno)
    this.pool = place.pool
    this.oid = place.oid
    this.mayHaveExecuted = mayHaveExecuted
  }
}

/** `ERR_CEPH_RADOS_EXTENT`: an object has other bytes than compareExtent() has been given. */
export class ExtentMismatchError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_EXTENT'
  /** Of the first byte that differs, in what was given. */
  readonly offset: number

  constructor(place: ObjectPlace, offset: number) {
    super(errnoNumber('ECANCELED')!, place, `The object has another byte than was expected, the one at ${offset}`)
    this.offset = offset
  }
}

/** `ERR_CEPH_RADOS_STRIPER`: the layout or the size of a striped object is missing or damaged. */
export class StriperFormatError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_STRIPER'
  /** Such as `striper.size`. */
  readonly attribute: string
  /** What is wrong, for people. */
  readonly likely: string

  constructor(place: ObjectPlace, attribute: string, what: string) {
    const likely = `the attribute ${attribute} ${what}`
    super(errnoNumber('EINVAL')!, place, `Not a valid striped object: ${likely}`)
    this.attribute = attribute
    this.likely = likely
  }
}

/** What an OSD has against an operation. @param result less than 0 */
export function refusal(result: number, place: ObjectPlace): RadosError {
  return -result < FIRST_MISMATCH
    ? new RadosError(-result, place)
    : new ExtentMismatchError(place, -result - FIRST_MISMATCH)
}

/** Why an operation has had no answer. */
export type SilenceReason =
  /** No OSD that is up leads the placement group. */
  | 'no-primary'
  /** The pool is full, or has reached its quota. */
  | 'pool-full'
  /** The cluster pauses reads or writes. */
  | 'paused'
  /** The OSD has asked to wait: it repairs the object. */
  | 'backoff'
  /** The OSD cannot be reached. */
  | 'unreachable'
  /** It was sent, and there is no answer yet. */
  | 'slow'

/** What is known of an operation that waits. */
export interface Silence {
  readonly reason: SilenceReason
  /** Such as `3.1f`. */
  readonly pg: string
  /** The OSDs that should serve it. */
  readonly osds: readonly number[]
  /** For people. */
  readonly likely: string
}

/** `ERR_CEPH_RADOS_TIMEOUT`: an operation was not done in time. */
export class RadosTimeoutError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_TIMEOUT'
  readonly reason: SilenceReason
  readonly pg: string
  readonly osds: readonly number[]
  readonly likely: string

  constructor(place: ObjectPlace, timeout: number, silence: Silence, mayHaveExecuted: boolean) {
    super(errnoNumber('ETIMEDOUT')!, place, `Not done after ${timeout} ms: ${silence.likely}`, { mayHaveExecuted })
    this.reason = silence.reason
    this.pg = silence.pg
    this.osds = silence.osds
    this.likely = silence.likely
  }

  /** Whether the call can be repeated without the risk of executing it twice. */
  get retryable(): boolean {
    return !this.mayHaveExecuted
  }
}

/**
 * `ERR_CEPH_RADOS_BLOCKLISTED`: the cluster has fenced this client. It stays fenced after the blocklist entry has expired, as
 * does every Rados on the same MonClient.
 */
export class BlocklistedError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_BLOCKLISTED'

  constructor(place: ObjectPlace, mayHaveExecuted = false) {
    const what = withOutcome('This client was blocklisted, and stays fenced', mayHaveExecuted)
    super(errnoNumber('ESHUTDOWN')!, place, what, { mayHaveExecuted })
  }
}

/** `ERR_CEPH_RADOS_UNKNOWN`: a write was sent, and its outcome cannot be determined. */
export class RadosOutcomeUnknownError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_UNKNOWN'

  constructor(place: ObjectPlace, why: string, options: CephErrorOptions = {}) {
    super(errnoNumber('ECONNRESET')!, place, withOutcome(why, true), { ...options, mayHaveExecuted: true })
  }
}

/** `ERR_CEPH_RADOS_CLOSED`: the client, or its MonClient, was closed or destroyed. */
export class RadosClosedError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_CLOSED'

  constructor(place: ObjectPlace, mayHaveExecuted = false) {
    super(errnoNumber('ESHUTDOWN')!, place, withOutcome('The client is closed', mayHaveExecuted), { mayHaveExecuted })
  }
}

/**
 * `ERR_CEPH_RADOS_POOL_NOT_FOUND`: the pool does not exist, or was deleted. The errno is ENOENT, as in librados: use
 * `isErrno()` of `@cephwire/rados/work` to test for a missing object.
 */
export class PoolNotFoundError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_POOL_NOT_FOUND'

  constructor(place: ObjectPlace, mayHaveExecuted = false) {
    super(errnoNumber('ENOENT')!, place, 'There is no such pool', { mayHaveExecuted })
  }
}

/**
 * `ERR_CEPH_RADOS_POOL_FULL`: a write to a full pool was given up to keep the order of calls on its object. The errno is
 * ENOSPC, or EDQUOT for a quota.
 */
export class PoolFullError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_POOL_FULL'

  constructor(errno: number, place: ObjectPlace, why: string, mayHaveExecuted: boolean) {
    super(errno, place, withOutcome(`The pool is full, and ${why}`, mayHaveExecuted), { mayHaveExecuted })
  }
}

/** `ERR_CEPH_RADOS_LOCK_LOST`: a lock has expired, was broken, or was removed with its object. The errno is ENOLCK. */
export class LockLostError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_LOCK_LOST'

  constructor(place: ObjectPlace, name: string, why: string, options?: CephErrorOptions) {
    super(errnoNumber('ENOLCK')!, place, `The lock ${name} was lost: ${why}`, options)
  }
}

/** Returns the error, with `mayHaveExecuted` set if it is a RadosError: an earlier op of the same call may have had an effect. */
export const withMayHaveExecuted = (error: unknown): unknown =>
  error instanceof RadosError ? Object.assign(error, { mayHaveExecuted: true }) : error

export const closedError: ErrorFactory = (place, mayHaveExecuted) => new RadosClosedError(place, mayHaveExecuted)
export const blocklistedError: ErrorFactory = (place, mayHaveExecuted) => new BlocklistedError(place, mayHaveExecuted)
