/*
  Steps on classes, snapshots and watches, and the listing of placement groups
*/
import { encode, toBytes } from '@cephwire/codec'
import {
  callUnion,
  copyFromInput,
  copyFromUnion,
  hobjectCodec,
  listSnapsOutput,
  listWatchersOutput,
  NO_SNAP,
  notifyAckInput,
  notifyInput,
  OsdOpCode,
  pgNlsOutput,
  pgNlsUnion,
  rollbackUnion,
  watchUnion
} from '@cephwire/messages/osd-ops'
import { NOTHING, act, ask, decode, decoderOf } from './step.js'
import type { BytesLike, EntityAddr } from '@cephwire/codec'
import type { ObjectLocator } from '@cephwire/messages'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { Extent } from './data.js'
import type { Decoded, Encoding, Step, WithEncoding } from './step.js'

export function call<E extends Encoding = undefined>(
  className: string,
  method: string,
  input: BytesLike,
  options?: WithEncoding<E>
): Step<Decoded<E>> {
  const [first, second, data] = [Buffer.from(className), Buffer.from(method), toBytes(input, 'The input')]
  const lengths = { classLen: first.length, methodLen: second.length, argc: 0, indataLen: data.length }
  return ask(OsdOpCode.Call, encode(callUnion, lengths), Buffer.concat([first, second, data]), decoderOf(options))
}

/** Makes the object what it was in a snapshot. */
export const rollback = (snapid: bigint): Step<undefined> => act(OsdOpCode.Rollback, encode(rollbackUnion, { snapid }))

/** Puts a copy of another object in the place of this one. The OSDs do it among themselves. */
export const copyFrom = (oid: string, locator: ObjectLocator, snapid: bigint): Step<undefined> =>
  act(
    OsdOpCode.CopyFrom,
    encode(copyFromUnion, { snapid, srcVersion: 0n, flags: 0, srcFadviseFlags: 0 }),
    encode(copyFromInput, { oid, locator })
  )

/** A clone that preserves an object for snapshots, or the current object (HEAD). */
export interface Clone {
  /** Undefined for HEAD. */
  readonly id: bigint | undefined
  /** Ids of the snapshots that the clone belongs to. */
  readonly snapshots: readonly bigint[]
  readonly size: number
  /** Byte ranges shared with the next newer clone. */
  readonly overlap: readonly Extent[]
}

/** The clones of an object. */
export interface SnapSet {
  /** Id of the newest snapshot at the last write. */
  readonly seq: bigint
  /** Oldest first. */
  readonly clones: readonly Clone[]
}

export const listSnaps = (): Step<SnapSet> =>
  ask(OsdOpCode.ListSnaps, NOTHING, NOTHING, output => {
    const { seq, clones } = decode(listSnapsOutput, output)
    const all = clones.map(({ cloneid, snaps, size, overlap }) => ({
      id: cloneid === NO_SNAP ? undefined : cloneid,
      snapshots: snaps,
      size: Number(size),
      overlap: overlap.map(({ offset, length }) => ({ offset: Number(offset), length: Number(length) }))
    }))
    return { seq, clones: all }
  })

/** A watcher of an object. */
export interface Watcher {
  /** The global_id of the client. */
  readonly client: bigint
  /** Id of the watch within its client. */
  readonly cookie: bigint
}

/** A watcher with its address. */
export interface ListedWatcher extends Watcher {
  readonly addr: EntityAddr
}

export const listWatchers = (): Step<readonly ListedWatcher[]> =>
  ask(OsdOpCode.ListWatchers, NOTHING, NOTHING, output =>
    decode(listWatchersOutput, output).entries.map(({ name, cookie, addr }) => ({ client: name.num, cookie, addr }))
  )

/** @param op one of OsdWatchOp */
export const watch = (cookie: bigint, op: number, gen: number): Step<undefined> =>
  act(OsdOpCode.Watch, encode(watchUnion, { cookie, ver: 0n, op, gen, timeout: 0 }))

/** @param timeout seconds for the watchers to reply */
export const notify = (cookie: bigint, payload: BytesLike, timeout: number): Step<undefined> =>
  act(
    OsdOpCode.Notify,
    encode(watchUnion, { cookie, ver: 0n, op: 0, gen: 0, timeout: 0 }),
    encode(notifyInput, { protocol: 1, timeout, payload: toBytes(payload, 'The payload') })
  )

export const notifyAck = (notifyId: bigint, cookie: bigint, reply: BytesLike): Step<undefined> =>
  act(OsdOpCode.NotifyAck, NOTHING, encode(notifyAckInput, { notifyId, cookie, reply: toBytes(reply, 'The reply') }))

/** An object in a listing. */
export interface ListedObject {
  readonly oid: string
  readonly namespace: string
  readonly locator: string
}

/** One page of the objects of a placement group: 1024 at most. */
export const listPg = (
  cursor: HObject,
  startEpoch: number,
  limit: number
): Step<{ readonly next: HObject; readonly objects: readonly ListedObject[] }> =>
  ask(
    OsdOpCode.PgNls,
    encode(pgNlsUnion, { count: BigInt(limit), startEpoch }),
    encode(hobjectCodec, cursor),
    output => {
      const { handle: next, entries } = decode(pgNlsOutput, output)
      const objects = entries.map(({ oid, nspace: namespace, locator }) => ({ oid, namespace, locator }))
      return { next, objects }
    }
  )
