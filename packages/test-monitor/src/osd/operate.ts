import { inspect } from 'node:util'
import { decode, encode, Errno } from '@cephwire/codec'
import { osdMapObjectToPg, PoolFlag } from '@cephwire/maps'
import { encodeMessage, osdOpReply } from '@cephwire/messages'
import {
  compareHObjects,
  hobjectCodec,
  NO_SNAP,
  OSD_OP_MODE_WR,
  OsdFlag,
  OsdOpCode,
  OsdOpFlag,
  pgNlsOutput,
  pgNlsUnion,
  reverseBits,
  SNAP_DIR
} from '@cephwire/messages/osd-ops'
import { CommandError, fail } from '../errors.js'
import { contentAt } from '../state/object-store.js'
import { runStep } from './steps.js'
import { isWatchStep } from './watches.js'
import type { PgId } from '@cephwire/codec'
import type { PgPool } from '@cephwire/maps'
import type { EncodedMessage, MOSDOp } from '@cephwire/messages'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { ObjectName, SnapContext, StoredObject } from '../state/object-store.js'
import type { Draft, StepInput, StepOutput } from './steps.js'
import type { OsdContext } from './test-osd.js'
import type { Client } from './watches.js'

/** An operation that has come. */
export interface Received {
  readonly op: MOSDOp
  readonly tid: bigint
  /** The inputs of its steps, one behind the other. */
  readonly data: Uint8Array
  readonly client: Client
  /** Refuses it; undefined: does it. */
  readonly errno: number | undefined
}

/** What became of an operation. */
export interface Done {
  readonly result: number
  readonly steps: readonly StepOutput[]
  readonly version: bigint
  /** Whether it changed the object: a class method may. */
  readonly changes: boolean
}

type Answer = EncodedMessage & { readonly data: Uint8Array }

/** Answers that are remembered: osd_pg_log_dups_tracked */
const MAX_ANSWERS = 3000
/** Bytes of an answer of one step, in an operation that writes: osd_max_write_op_reply_len */
const MAX_WRITE_REPLY = 64
/** osd_max_pgls */
const MAX_LISTED = 1024
const ALL_NAMESPACES = '\x01'

/** Does an operation, or none of its steps. A write that comes again is not done again: it gets the same answer. */
export function operate(context: OsdContext, received: Received): Answer {
  const { op, tid, client } = received
  const writes = op.ops.some(({ op: code }) => (code & OSD_OP_MODE_WR) !== 0)
  const id = `${client.globalId} ${tid}`
  const { answers } = context
  const done = answers.get(id) ?? perform(context, received)
  if ((writes || done.changes) && received.errno === undefined) {
    answers.set(id, done)
    if (answers.size > MAX_ANSWERS) answers.delete(answers.keys().next().value!)
  }
  const reply = answer(context, op, done, writes && (op.flags & OsdFlag.ReturnVec) === 0)
  if (writes || done.changes) context.state.io.count(op.oloc.pool, 'write', received.data.length)
  else context.state.io.count(op.oloc.pool, 'read', reply.data.length)
  return reply
}

function perform(context: OsdContext, { op, data, client, errno }: Received): Done {
  const { state, watches, classes } = context
  const { objects } = state
  const name: ObjectName = { pool: op.oloc.pool, nspace: op.oloc.nspace, key: op.oloc.key, oid: op.oid }
  const object = objects.get(name)
  const content = op.snapid === NO_SNAP || op.snapid === SNAP_DIR ? object.head : contentAt(object, op.snapid)
  const find = (other: ObjectName): StoredObject => objects.get(other)
  const caller = { name: client.connection.peer.name, addr: client.addr }
  const classContext = { caller, now: state.now(), snapSeq: object.snapSeq }
  const draft: Draft = { object, snapid: op.snapid, now: op.mtime, classes, classContext, find, content }
  const key = Object.values(name).join('\0')
  const steps: StepOutput[] = []
  // OSDs refuse what neither reads nor writes.
  let result: number = op.ops.length === 0 ? -Errno.EINVAL : 0
  for (const given of inputsOf(op, data)) {
    try {
      if (errno !== undefined) throw new CommandError(-errno, 'refused by a test')
      const isList = given.step.op === OsdOpCode.PgNls
      // Who watches an object needs one.
      if (isWatchStep(given) && draft.content === undefined) throw fail(Errno.ENOENT, 'no such object')
      const done = isList
        ? listObjects(context, op, given)
        : isWatchStep(given)
          ? watches.run(key, given, client)
          : runStep(draft, given)
      steps.push(done)
      if (isList) result = done.rval ?? 0
    } catch (error) {
      const rval = error instanceof CommandError ? error.errno : -Errno.EIO
      // A class method that a test has written.
      if (!(error instanceof CommandError)) state.log.append(`${op.oid}: ${inspect(error)}`)
      steps.push({ rval })
      if ((given.step.flags & OsdOpFlag.FailOk) !== 0) continue
      return { result: rval, steps, version: object.version, changes: false }
    }
  }
  if (draft.content !== content && (op.flags & OsdFlag.ReturnVec) !== 0) {
    const isTooLong = steps.some(({ output }) => (output?.length ?? 0) > MAX_WRITE_REPLY)
    if (isTooLong) return { result: -Errno.EOVERFLOW, steps: [], version: object.version, changes: false }
  }
  if (draft.content === content) return { result, steps, version: object.version, changes: false }
  const snaps = snapContextOf(state.osdmap.map.pools.get(name.pool)!, op)
  const { version, head } = objects.put(object, draft.content, snaps)
  if (head === undefined) watches.removed(key)
  return { result, steps, version, changes: true }
}

function inputsOf({ ops }: MOSDOp, data: Uint8Array): readonly StepInput[] {
  let at = 0
  return ops.map(step => ({ step, input: data.subarray(at, (at += step.payloadLen)) }))
}

/** The pool's own snapshots, or those that its users manage. */
function snapContextOf({ flags, snaps, snapSeq }: PgPool, { snapSeq: seq, snaps: given }: MOSDOp): SnapContext {
  const isManaged = (flags & PoolFlag.SELFMANAGED_SNAPS) !== 0n
  return isManaged || snaps.size === 0 ? { seq, snaps: given } : { seq: snapSeq, snaps: [...snaps.keys()].reverse() }
}

/** One page of the objects of a placement group. */
function listObjects({ state }: OsdContext, { oloc, pgid }: MOSDOp, { step, input }: StepInput): StepOutput {
  const { map } = state.osdmap
  const { count } = decode(pgNlsUnion, step.union.subarray(0, pgNlsUnion.min))
  const from = decode(hobjectCodec, input)
  const all = state.objects.in(oloc.pool).flatMap(({ name }) => {
    const { pool, nspace, key, oid } = name
    if (oloc.nspace !== ALL_NAMESPACES && oloc.nspace !== nspace) return []
    const { hash, pg } = osdMapObjectToPg(map, { pool, name: oid, key, namespace: nspace })!
    const place: HObject = { key, oid, snap: NO_SNAP, hash, max: false, nspace, pool }
    return pg.seed === pgid.pgid.seed && compareHObjects(place, from) >= 0 ? [place] : []
  })
  const most = Math.min(Number(count), MAX_LISTED)
  const page = all.sort(compareHObjects).slice(0, most)
  const next = all[most]
  const entries = page.map(({ nspace, oid, key: locator }) => ({ nspace, oid, locator }))
  const handle = next ?? endOf(pgid.pgid, map.pools.get(oloc.pool)!.pgNum)
  return { output: encode(pgNlsOutput, { handle, entries }), rval: next === undefined ? 1 : 0 }
}

/**
 * Where the next placement group begins, in the order of the objects: pg_t::get_hobj_end(). A group has all objects whose
 * reversed hashes begin with the same bits.
 */
function endOf({ pool, seed }: PgId, pgNum: number): HObject {
  const low = pgNum === 1 ? 1 : 2 ** (31 - Math.clz32(pgNum))
  // Those that have been split already are half as large as the others.
  const groups = seed % low < pgNum - low ? 2 * low : low
  const end = reverseBits(seed) + 2 ** 32 / groups
  const isLast = end >= 2 ** 32
  const hash = isLast ? 0 : reverseBits(end)
  return { key: '', oid: '', snap: isLast ? 0n : NO_SNAP, hash, max: isLast, nspace: '', pool: isLast ? 0n : pool }
}

function answer({ state }: OsdContext, op: MOSDOp, { result, steps, version }: Done, isSilent: boolean): Answer {
  const { epoch } = state.osdmap
  const outputs = steps.map(({ output }) => (output === undefined || isSilent ? NO_BYTES : output))
  const replyVersion = { version, epoch }
  const message = encodeMessage(osdOpReply, {
    oid: op.oid,
    pgid: op.pgid.pgid,
    flags: BigInt(op.flags | OsdFlag.OnDisk),
    result,
    badReplayVersion: replyVersion,
    osdmapEpoch: epoch,
    ops: op.ops.map((step, i) => ({ ...step, payloadLen: outputs[i]?.length ?? 0 })),
    retryAttempt: op.retryAttempt,
    rvals: op.ops.map((_, i) => steps[i]?.rval ?? 0),
    replayVersion: replyVersion,
    userVersion: version,
    redirect: undefined
  })
  return { ...message, data: Buffer.concat(outputs) }
}

const NO_BYTES = new Uint8Array(0)
