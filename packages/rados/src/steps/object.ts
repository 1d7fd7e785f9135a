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
import { NOTHING, act, ask, decode, same } from './step.js'
import type { BytesLike, EntityAddr } from '@cephwire/codec'
import type { ObjectLocator } from '@cephwire/messages'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { Extent } from './data.js'
import type { Step } from './step.js'

export const call = (className: string, method: string, input: BytesLike): Step<Uint8Array> => {
  const [first, second, data] = [Buffer.from(className), Buffer.from(method), toBytes(input, 'The input')]
  const lengths = { classLen: first.length, methodLen: second.length, argc: 0, indataLen: data.length }
  return ask(OsdOpCode.Call, encode(callUnion, lengths), Buffer.concat([first, second, data]), same)
}

/** Makes the object what it was in a snapshot. */
export function rollback(snapid: bigint): Step<undefined> {
  if (typeof snapid === 'string')
    throw new TypeError('A snapshot id is a bigint. For a name, use pool.snapshot(name).id')
  return act(OsdOpCode.Rollback, encode(rollbackUnion, { snapid }))
}

/** Puts a copy of another object in the place of this one. The OSDs do it among themselves. */
export const copyFrom = (oid: string, locator: ObjectLocator, snapid: bigint): Step<undefined> =>
  act(
    OsdOpCode.CopyFrom,
    encode(copyFromUnion, { snapid, srcVersion: 0n, flags: 0, srcFadviseFlags: 0 }),
    encode(copyFromInput, { oid, locator })
  )

/** A state of an object that is kept for snapshots, or the present one. */
export interface Clone {
  /** Undefined for the object as it is now. */
  readonly id: bigint | undefined
  readonly snapshots: readonly bigint[]
  readonly size: number
  /** Bytes that the next newer one has as well. */
  readonly overlap: readonly Extent[]
}

/** What is kept of an object for snapshots. */
export interface SnapSet {
  /** The newest snapshot that a write has kept apart. */
  readonly seq: bigint
  /** The oldest first. */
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

/** Somebody who watches an object. */
export interface Watcher {
  /** The global_id of the client. */
  readonly client: bigint
  /** The client's number for this watch. */
  readonly cookie: bigint
}

/** A watcher, and where it is. */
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
  most: number
): Step<{ readonly next: HObject; readonly objects: readonly ListedObject[] }> =>
  ask(
    OsdOpCode.PgNls,
    encode(pgNlsUnion, { count: BigInt(most), startEpoch }),
    encode(hobjectCodec, cursor),
    output => {
      const { handle: next, entries } = decode(pgNlsOutput, output)
      const objects = entries.map(({ oid, nspace: namespace, locator }) => ({ oid, namespace, locator }))
      return { next, objects }
    }
  )
