import type { Extent } from '@cephwire/rados'

/** Returns the union of extent lists, sorted, with adjacent and overlapping extents merged. */
export function union(...all: readonly (readonly Extent[])[]): readonly Extent[] {
  const merged: { offset: number; length: number }[] = []
  for (const { offset, length } of all.flat().sort((a, b) => a.offset - b.offset)) {
    if (length === 0) continue
    const last = merged.at(-1)
    if (last === undefined || last.offset + last.length < offset) merged.push({ offset, length })
    else last.length = Math.max(last.length, offset + length - last.offset)
  }
  return merged
}

/** Subtracts `others` from `extents`. Both lists must be sorted and merged, as `union()` returns them. */
export function without(extents: readonly Extent[], others: readonly Extent[]): readonly Extent[] {
  return extents.flatMap(({ offset, length }) => {
    const left: Extent[] = []
    let from = offset
    for (const other of others) {
      if (other.offset >= offset + length || other.offset + other.length <= from) continue
      if (other.offset > from) left.push({ offset: from, length: other.offset - from })
      from = other.offset + other.length
    }
    return from < offset + length ? [...left, { offset: from, length: offset + length - from }] : left
  })
}

/** Clips extents to the offsets below `end`. */
export const upTo = (extents: readonly Extent[], end: number): readonly Extent[] =>
  clip(extents, { offset: 0, length: end })

/** Returns the offset of the first byte after an extent. */
export const endOf = ({ offset, length }: Extent): number => offset + length

/** Returns the non-empty parts of extents that lie within a range. */
export function clip(extents: readonly Extent[], range: Extent): readonly Extent[] {
  const clipped: Extent[] = []
  for (const extent of extents) {
    const offset = Math.max(extent.offset, range.offset)
    const length = Math.min(endOf(extent), endOf(range)) - offset
    if (length > 0) clipped.push({ offset, length })
  }
  return clipped
}
