import { CodecError, formatPgId, utimeFromMillis } from '@cephwire/codec'
import { encodeMessage, osdOp } from '@cephwire/messages'
import { NO_SNAP, OsdFlag, OsdOpCode, OsdOpFlag } from '@cephwire/messages/osd-ops'
import { RadosOutcomeUnknownError, RadosTimeoutError, refusal, withMayHaveExecuted } from './errors.js'
import type { PgId } from '@cephwire/codec'
import type { MOSDOpReply } from '@cephwire/messages'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { OutgoingMessage } from '@cephwire/messenger'
import type { ErrorFactory, ObjectRef, TimeoutCause } from './errors.js'
import type { Timed } from './op-deadlines.js'
import type { OsdSession, SessionOp } from './osd-session.js'
import type { Step } from './steps.js'
import type { Subject, Target } from './target.js'

/** Snapshot context: the self-managed snapshots that a write must preserve. */
export interface SnapContext {
  /** Id of the newest snapshot. */
  readonly seq: bigint
  /** Ids of the existing snapshots, newest first. */
  readonly snaps: readonly bigint[]
}

const NO_SNAPS: SnapContext = { seq: 0n, snaps: [] }

/** One of the clients that share an objecter. */
export interface OpOwner {
  readonly isDestroyed: boolean
  /** Ends its locks, watches and notifies. */
  abortResources(error: ErrorFactory): void
}

/** An operation on one object: all of its steps are done, or none. */
export interface Request extends Subject {
  readonly owner: OpOwner
  readonly place: ObjectRef
  readonly steps: readonly Step<unknown>[]
  /** The snapshot that is read. Default: the object as it is now. */
  readonly snapid?: bigint | undefined
  readonly snapContext?: SnapContext | undefined
  /** Of a write: what becomes the time of the change. Default: now. */
  readonly mtime?: Date | undefined
  readonly signal?: AbortSignal | undefined
  /** Milliseconds; 0 for no limit. */
  readonly timeout: number
  /** When its time has begun, by the clock. Default: now. */
  readonly since?: number | undefined
  /**
   * For what an OSD keeps only while this connection to it lasts. The objecter aborts it when that is over; with it ends the
   * operation, which is never sent to another OSD.
   */
  readonly link?: AbortController | undefined
}

/** Why a {@link Request.link} was aborted. */
export const MOVED: Error = new Error('Another OSD or another connection serves the object now')

/** What an OSD has answered. */
export interface Outcome {
  readonly version: bigint
  readonly outputs: readonly unknown[]
  /** Total length of the outputs. */
  readonly bytesReceived: number
  /** The global_id under which the OSD has executed the op. */
  readonly globalId?: bigint | undefined
}

/** An operation on its way. */
export interface Op extends SessionOp, Timed {
  request: Request
  target: Target | undefined
  /** Why it is not sent. */
  timeoutCause: TimeoutCause | undefined
  session: OsdSession<Op> | undefined
  attempts: number
  /** Under which it was sent first: an OSD knows what it has done by this and the tid. */
  globalId: bigint | undefined
  readonly bytes: number
  /** Whether later operations on the same object have to wait for it. */
  isFollowed: boolean
  /** Whether it does not wait until others are done. */
  isUncounted: boolean
  /** Whether a later write on its object has succeeded first. A full pool has dropped it then, and it must not be resent. */
  isOvertaken: boolean
  /** Takes it out of the throttle's queue. */
  dequeue: (() => void) | undefined
  readonly resolve: (outcome: Outcome) => void
  readonly reject: (error: unknown) => void
  readonly done: () => void
}

/** The message for the next attempt, which is counted. */
export function messageOf(op: Op, features: bigint): OutgoingMessage {
  const { request, target, attempts } = op
  const { oid, steps, flags = 0, writes, snapid = NO_SNAP, snapContext = NO_SNAPS, mtime } = request
  const { seq, snaps } = snapContext
  const { locator, pg, hash, shard, epoch } = target!
  op.attempts++
  const { type, version, compatVersion, front } = encodeMessage(
    osdOp,
    {
      pgid: { pgid: pg, shard },
      hash,
      osdmapEpoch: epoch,
      flags:
        OsdFlag.OnDisk |
        OsdFlag.KnownRedir |
        (writes ? OsdFlag.Write : OsdFlag.Read) |
        (attempts > 0 ? OsdFlag.Retry : 0) |
        (target!.isCopy ? OsdFlag.LocalizeReads : 0) |
        flags,
      mtime: utimeFromMillis(writes ? (mtime?.getTime() ?? Date.now()) : 0),
      oloc: locator,
      oid,
      ops: steps.map(({ op: code, flags, union, input }) => ({ op: code, flags, union, payloadLen: input.length })),
      snapid,
      snapSeq: seq,
      snaps,
      retryAttempt: attempts,
      features
    },
    features
  )
  const data = steps.length === 1 ? steps[0]!.input : joined(steps.map(({ input }) => input))
  // A copy by `...` with two fields more takes longer than the encoding.
  return { type, version, compatVersion, front, tid: op.tid, data }
}

/** A single input is not copied: it may be large. */
function joined(inputs: readonly Uint8Array[]): Uint8Array {
  const filled = inputs.filter(({ length }) => length > 0)
  return filled.length === 1 ? filled[0]! : Buffer.concat(filled)
}

/** Why it has had no answer. */
function timeoutCauseOf({ tid, timeoutCause, target, session, request }: Op): TimeoutCause {
  if (timeoutCause !== undefined) return timeoutCause
  if (target === undefined) {
    const isAgain = request.since !== undefined
    const hint = isAgain
      ? 'its OSD cannot be reached, or changes again and again'
      : 'no osdmap has come, or too much else is on its way'
    return { reason: 'unreachable', pg: '', osds: [], hint }
  }
  const { pg, osd } = target
  const reason = session?.stateOf(tid) ?? 'unreachable'
  const hint = {
    unreachable: `osd.${osd} cannot be reached`,
    backoff: `osd.${osd} has asked to wait, since it repairs the object`,
    slow: `osd.${osd} has it and has not answered`
  }[reason]
  return { reason, pg: formatPgId(pg), osds: [osd], hint }
}

/** Where the object of an operation that has a target stands in its placement group. */
export function placeOf({ request, target }: Op): { readonly pg: PgId; readonly object: HObject } {
  const { locator, oid } = request
  const { pg, hash } = target!
  const key = locator.key === oid ? '' : locator.key
  return { pg, object: { key, oid, snap: NO_SNAP, hash, max: false, nspace: locator.nspace, pool: pg.pool } }
}

/** The same for operations on the same object. */
export const objectKey = ({
  request: { locator, oid }
}: {
  readonly request: Pick<Request, 'locator' | 'oid'>
}): string => [locator.pool, locator.nspace, locator.key, oid].join('\0')

/** Whether an op without a reply may have had an effect: it is a write or a notify, and was sent. */
export const mayHaveExecuted = ({ request, attempts }: Op): boolean =>
  attempts > 0 && (request.writes || request.steps.some(({ op }) => op === OsdOpCode.Notify))

export const timeoutError = (op: Op): RadosTimeoutError =>
  new RadosTimeoutError(op.request.place, op.request.timeout, timeoutCauseOf(op), mayHaveExecuted(op))

/** Returns the signal's reason. A RadosError, such as that of a lost lock, must not deny that the op was sent. */
export const abortReason = (op: Op, { reason }: AbortSignal): unknown =>
  mayHaveExecuted(op) ? withMayHaveExecuted(reason) : reason

/** Returns the error of an op that ends for lack of a usable osdmap. The cause cannot say that a write was sent. */
export const mapError = (op: Op, cause: unknown): unknown =>
  mayHaveExecuted(op) ? new RadosOutcomeUnknownError(op.request.place, 'The osdmap cannot be used', { cause }) : cause

/** What the outputs mean: they stand one behind the other. @throws CodecError */
export function outputsOf(
  { steps, place }: Request,
  { result, ops, rvals }: MOSDOpReply,
  data: Uint8Array
): readonly unknown[] {
  const declared = ops.reduce((sum, { payloadLen }) => sum + payloadLen, 0)
  if (ops.length !== steps.length || declared !== data.length) {
    throw new CodecError(`${ops.length} outputs of ${declared} bytes: expected ${steps.length} in ${data.length} bytes`)
  }
  let at = 0
  return steps.map((step, i) => {
    const output = data.subarray(at, (at += ops[i]!.payloadLen))
    const rval = rvals[i]!
    if ((step.flags & OsdOpFlag.FailOk) !== 0 && rval < 0) return refusal(rval, place)
    // The end of a listing is a result of the whole.
    return step.read(output, rval || result)
  })
}
