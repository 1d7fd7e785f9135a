import { periodOf, toImage } from '@cephwire/rados/layout'
import { mapConcurrent } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados'
import { union, upTo } from './extents.js'
import { imageError, headerOf, objectName, opKinds } from './header.js'
import { objectChanges, wholeObject } from './object-changes.js'
import { changesByMaps } from './object-map.js'
import { expectNotRemoved, expectParents } from './removed.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { ImageAt } from './header.js'
import type { ObjectChanges } from './object-changes.js'

/** A part of an image that may have other bytes than before. */
export interface Change extends Extent {
  /** False for bytes that are zeros now. */
  readonly exists: boolean
}

/** How an image is compared with an earlier time. */
export interface ChangeOptions extends OpOptions {
  /** The name of a snapshot. Default: the time when the image had no data. */
  readonly from?: string | undefined
  /** Whether an object counts with all its bytes when one of them has changed. Default: false. */
  readonly wholeObject?: boolean | undefined
  /**
   * Whether to believe the maps of an image with the feature `fast-diff` when they say that an object has not changed. With
   * `wholeObject`, no object is asked then. Not for backups: it misses what `rbd snap rollback` has changed. Default: false.
   */
  readonly fastDiff?: boolean | undefined
  /** Whether data counts that a clone has from its parent. Default: true. */
  readonly includeParent?: boolean | undefined
}

export const changeKinds = {
  ...opKinds,
  from: 'string',
  wholeObject: 'boolean',
  fastDiff: 'boolean',
  includeParent: 'boolean'
} as const satisfies OptionKinds<ChangeOptions>

interface Comparison {
  /** 0 for the time when there was no data. */
  readonly from: bigint
  readonly wholeObject: boolean
  readonly includeParent: boolean
  /** What the maps of objects say of each: whether it has changed at all. */
  readonly byMaps: ((object: number) => ObjectChanges | undefined) | undefined
}

/** Objects that are asked at a time. */
const OBJECTS = 64

/** The parts that are not as they were. @param start the snapshot; 0 for the time when there was no data */
export async function* changesSince(
  image: ImageAt,
  start: bigint,
  { wholeObject = false, fastDiff = false, includeParent = true, ...options }: Omit<ChangeOptions, 'from'>
): AsyncGenerator<Change, void, undefined> {
  if (start > image.moment.id) {
    throw imageError(
      'EINVAL',
      image.pool,
      headerOf(image.header.id),
      'The snapshot is newer than what it is compared with'
    )
  }
  if (start === image.moment.id) return
  const byMaps = await changesByMaps(image, start, fastDiff, options)
  const comparison = { from: start, wholeObject, includeParent, byMaps }
  const period = periodOf(image.header.layout)
  const periods = function* (size: number): Generator<Extent> {
    for (let offset = 0; offset < size; offset += period) yield { offset, length: Math.min(period, size - offset) }
  }
  const most = Math.max(1, Math.floor(OBJECTS / image.header.layout.count))
  const found = mapConcurrent(periods(image.moment.size), extent => changesIn(image, extent, comparison, options), most)
  for await (const changes of found) yield* changes
  await expectNotRemoved(image, image.moment.id, options)
  if (start !== 0n) await expectNotRemoved(image, start, options)
  else if (includeParent) await expectParents(image, options)
}

async function changesOfObject(
  image: ImageAt,
  object: number,
  { from, wholeObject: isWhole, byMaps }: Comparison,
  options: OpOptions
): Promise<ObjectChanges> {
  const known = byMaps?.(object)
  const isSame = known?.data.length === 0 && known.zeros.length === 0
  if (known !== undefined && (isWhole || isSame)) return known
  const clones = await ignoreErrno('ENOENT', image.data.listClones(objectName(image.header, object), options))
  if (clones === undefined) return { data: [], zeros: [] }
  const changes = objectChanges(clones, from, image.moment.id)
  return isWhole ? wholeObject(changes, clones, image.moment.id, image.header.layout.objectSize) : changes
}

/** @param extent of the objects that are filled at the same time */
async function changesIn(
  image: ImageAt,
  extent: Extent,
  comparison: Comparison,
  options: OpOptions
): Promise<readonly Change[]> {
  const { layout } = image.header
  const first = (extent.offset / periodOf(layout)) * layout.count
  const objects = Array.from({ length: layout.count }, (_, i) => first + i)
  const all = await Promise.all(
    objects.map(async object => {
      const { data, zeros } = await changesOfObject(image, object, comparison, options)
      const place = (extents: readonly Extent[]): readonly Extent[] =>
        extents.flatMap(part => [...toImage(layout, object, part)])
      const isHole = comparison.includeParent && comparison.from === 0n && data.length === 0
      const holes = isHole ? place([{ offset: 0, length: layout.objectSize }]) : []
      return { changed: place(data), zeros: place(zeros), holes }
    })
  )
  const end = extent.offset + extent.length
  const seen = upTo(union(...all.map(({ holes }) => holes)), Math.min(end, image.moment.overlap))
  const ofParent =
    seen.length === 0 ? [] : await extentsIn(await image.openParent(options), seen, comparison.wholeObject, options)
  const changed = upTo(union(ofParent, ...all.map(({ changed }) => changed)), end)
  const zeros = upTo(union(...all.map(({ zeros }) => zeros)), end)
  return [...changed.map(part => ({ ...part, exists: true })), ...zeros.map(part => ({ ...part, exists: false }))].sort(
    (a, b) => a.offset - b.offset
  )
}

/** The parts of extents that have data. */
async function extentsIn(
  image: ImageAt,
  extents: readonly Extent[],
  wholeObject: boolean,
  options: OpOptions
): Promise<readonly Extent[]> {
  const comparison = { from: 0n, wholeObject, includeParent: true, byMaps: undefined }
  const period = periodOf(image.header.layout)
  const found: Extent[] = []
  const firsts = new Set<number>()
  for (const { offset, length } of extents) {
    for (let at = Math.floor(offset / period); at * period < Math.min(offset + length, image.moment.size); at++)
      firsts.add(at)
  }
  for (const at of firsts) {
    const extent = { offset: at * period, length: Math.min(period, image.moment.size - at * period) }
    found.push(...(await changesIn(image, extent, comparison, options)))
  }
  return found.flatMap(({ offset, length }) =>
    extents.flatMap(part => {
      const from = Math.max(offset, part.offset)
      const end = Math.min(offset + length, part.offset + part.length)
      return from < end ? [{ offset: from, length: end - from }] : []
    })
  )
}
