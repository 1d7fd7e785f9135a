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

const objectText = ({ pool, oid }: ObjectPlace): string => (oid === '' ? `pool ${pool}` : `${pool}/${oid}`)

/** `ERR_CEPH_RADOS`: an OSD has refused an operation. */
export class RadosError extends CephError {
  override readonly code: `ERR_CEPH_${string}` = 'ERR_CEPH_RADOS'
  /** Of Linux, positive: 2 for ENOENT. */
  readonly errno: number
  /** `ENOENT` */
  readonly errnoName: string
  readonly pool: string
  readonly oid: string

  constructor(errno: number, place: ObjectPlace, what = errnoText(errno), options: CephErrorOptions = {}) {
    super(`${errnoName(errno)}: ${what} (${objectText(place)})`, options)
    this.errno = Math.abs(errno)
    this.errnoName = errnoName(errno)
    this.pool = place.pool
    this.oid = place.oid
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
  readonly retryable = true
  readonly reason: SilenceReason
  readonly pg: string
  readonly osds: readonly number[]
  readonly likely: string
  /** A write may still be done. */
  readonly mayHaveExecuted: boolean

  constructor(place: ObjectPlace, timeout: number, silence: Silence, mayHaveExecuted: boolean) {
    super(errnoNumber('ETIMEDOUT')!, place, `Not done after ${timeout} ms: ${silence.likely}`)
    this.reason = silence.reason
    this.pg = silence.pg
    this.osds = silence.osds
    this.likely = silence.likely
    this.mayHaveExecuted = mayHaveExecuted
  }
}

/** `ERR_CEPH_RADOS_BLOCKLISTED`: the cluster has shut this client out, for good: connect again. */
export class BlocklistedError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_BLOCKLISTED'

  constructor(place: ObjectPlace) {
    super(errnoNumber('ESHUTDOWN')!, place, 'This client is on the blocklist of the cluster: connect again')
  }
}

/** `ERR_CEPH_RADOS_UNKNOWN`: nobody can tell whether a write was done. */
export class RadosOutcomeUnknownError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_UNKNOWN'
  readonly mayHaveExecuted = true

  constructor(place: ObjectPlace) {
    const what = 'The client has got another global_id, under which the write might be done twice'
    super(errnoNumber('ECONNRESET')!, place, what)
  }
}

/** `ERR_CEPH_RADOS_CLOSED`: the client is closed. */
export class RadosClosedError extends RadosError {
  override readonly code = 'ERR_CEPH_RADOS_CLOSED'

  constructor(place: ObjectPlace) {
    super(errnoNumber('ESHUTDOWN')!, place, 'The client is closed: connect again')
  }
}
