/*
  What has changed in an object between two snapshots     src/librados/snap_set_diff.cc
*/
import { union, upTo, without } from './extents.js'
import { HEAD } from './cls-rbd.js'
import type { Clone, SnapSet } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'

export interface ObjectChanges {
  /** Bytes that may be others. */
  readonly data: readonly Extent[]
  /** Bytes that are zeros now. */
  readonly zeros: readonly Extent[]
}

const whole = (size: number, from = 0): readonly Extent[] =>
  size > from ? [{ offset: from, length: size - from }] : []

/** @param from 0 for the beginning; a clone that is the same at both has no changes */
export function objectChanges({ seq, clones }: SnapSet, from: bigint, to: bigint): ObjectChanges {
  // Nobody knows of which snapshots it was.
  if (clones.some(({ id, snapshots }) => id !== undefined && snapshots.length === 0)) {
    return { data: whole(Math.max(...clones.map(({ size }) => size))), zeros: [] }
  }
  const later = clones.filter(clone => lastOf(clone) >= from)
  const [oldest] = later
  if (oldest === undefined) return { data: [], zeros: [] }
  const existed = firstOf(oldest, seq) <= from
  const startSize = existed ? oldest.size : 0
  let changed = existed ? [] : whole(oldest.size)
  for (const [i, clone] of later.entries()) {
    if (to < firstOf(clone, seq)) break
    if (to <= lastOf(clone)) return { data: upTo(changed, clone.size), zeros: whole(startSize, clone.size) }
    const next = later[i + 1]
    if (next === undefined) break
    const other = without(whole(Math.max(clone.size, next.size)), union(clone.overlap))
    const end = next.size < clone.size ? Math.max(next.size, startSize) : Infinity
    changed = upTo(union(changed, other), end)
  }
  return { data: [], zeros: whole(startSize) }
}

/** Whole objects in place of their parts: whatever has changed in it, an object counts with all its bytes. */
export function wholeObject(changes: ObjectChanges, { seq, clones }: SnapSet, to: bigint, size: number): ObjectChanges {
  if (changes.data.length + changes.zeros.length === 0) return changes
  const exists = clones.some(clone => firstOf(clone, seq) <= to && to <= lastOf(clone))
  return exists ? { data: whole(size), zeros: [] } : { data: [], zeros: whole(size) }
}

/** A clone stands for the snapshots from the first to the last, the present object for those after all that it knew. */
const firstOf = ({ id, snapshots }: Clone, seq: bigint): bigint => (id === undefined ? seq + 1n : snapshots[0]!)
const lastOf = ({ id, snapshots }: Clone): bigint => (id === undefined ? HEAD : snapshots.at(-1)!)
