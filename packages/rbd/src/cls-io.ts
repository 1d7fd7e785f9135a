/*
  Methods of the object class `rbd` that the write path calls          src/cls/rbd/cls_rbd.cc
*/
import { encode } from '@cephwire/codec'
import { blob, bool, byteString, list, record, u64, u8 } from '@cephwire/codec/struct'
import type { Update } from './cls-rbd.js'

const EMPTY = new Uint8Array(0)

const mapRange = { start: u64, end: u64, state: u8, isConditional: bool } as const
const mapUpdate = record(mapRange)
const conditionalMapUpdate = record({ ...mapRange, current: u8 })

/**
 * Sets the state of the objects from `start` up to `end`, exclusive, in an object map. An op can have only one such
 * call, since a second call would not see the changes of the first.
 *
 * @param current if given, only objects in this state change; Exists also matches ExistsClean
 */
export function updateMap(start: number, end: number, state: number, current?: number): Update {
  const range = { start: BigInt(start), end: BigInt(end), state }
  const input =
    current === undefined
      ? encode(mapUpdate, { ...range, isConditional: false })
      : encode(conditionalMapUpdate, { ...range, isConditional: true, current })
  return { method: 'object_map_update', input }
}

const flagsUpdate = record({ flags: u64, mask: u64, snapshot: u64 })

/** Sets the flags of HEAD or of a snapshot: 1 for an invalid object map, 2 for an invalid fast-diff. */
export const setFlags = (flags: bigint, mask: bigint, snapshot: bigint): Update => ({
  method: 'set_flags',
  input: encode(flagsUpdate, { flags, mask, snapshot })
})

const sparseData = record({ extents: list(record({ offset: u64, length: u64 })), data: blob })

/** Creates a data object with the given extents, in ascending order. Has no effect if the object exists. */
export function sparseCopyup(parts: readonly { readonly offset: number; readonly data: Uint8Array }[]): Update {
  const extents = parts.map(({ offset, data }) => ({ offset: BigInt(offset), length: BigInt(data.length) }))
  const data = parts.length === 1 ? parts[0]!.data : Buffer.concat(parts.map(part => part.data))
  return { method: 'sparse_copyup', input: encode(sparseData, { extents, data }) }
}

const sparsifyInput = record({ grain: u64, mayRemove: bool })

/** Deallocates the all-zero blocks of `grain` bytes in a data object. */
export const sparsify = (grain: number, { mayRemove }: { readonly mayRemove: boolean }): Update => ({
  method: 'sparsify',
  input: encode(sparsifyInput, { grain: BigInt(grain), mayRemove })
})

const newSnapshot = record({ name: byteString, id: u64 })

/** Adds a snapshot to the header. `kind` is its encoded snapshot namespace. */
export const addSnapshotTo = (kind: Uint8Array, name: string, id: bigint): Update => ({
  method: 'snapshot_add',
  input: Buffer.concat([encode(newSnapshot, { name, id }), kind])
})

/** Removes the parent link of HEAD and, with deep-flatten, of the snapshots. */
export const detachParent: Update = { method: 'parent_detach', input: EMPTY }
/** Sets the modification time of an image to the OSD's clock. */
export const setModifyTimestamp: Update = { method: 'set_modify_timestamp', input: EMPTY }
