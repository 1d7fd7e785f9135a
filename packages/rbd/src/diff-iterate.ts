import { periodOf, toImage } from '@cephwire/rados/layout'
import { checkOptions, mapConcurrent } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados'
import { imageError } from './errors.js'
import { union, upTo } from './extents.js'
import { headerOid, objectName, opKinds } from './header.js'
import { objectChanges, wholeObject } from './snap-set-diff.js'
import { changesByMaps } from './object-map.js'
import { checkSnapshotRef } from './spec.js'
import { verifyExists, verifyParentsExist } from './verify-exists.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, SnapshotRef } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { ImageAt } from './header.js'
import type { ObjectChanges } from './snap-set-diff.js'

/** An extent of an image that may have changed since a snapshot. */
export interface DiffExtent extends Extent {
  /** Whether the extent has data; false if it was discarded and reads as zeros. */
  readonly exists: boolean
}

/** Options of `Image#diff()`. */
export interface DiffOptions extends OpOptions {
  /** Snapshot to compare with. Default: an empty image. */
  readonly from?: SnapshotRef | undefined
  /** Whether to report whole objects instead of exact byte ranges. Default: false. */
  readonly wholeObject?: boolean | undefined
  /**
   * Whether to trust the clean state in the object maps of a `fast-diff` image; with `wholeObject`, no object is
   * queried. Not suitable for backups, since it misses the changes made by `rbd snap rollback`. Default: false.
   */
  readonly fastDiff?: boolean | undefined
  /** Whether to include the data that a clone inherits from its parent. Default: true. */
  readonly includeParent?: boolean | undefined
}

export const diffKinds = {
  ...opKinds,
  from: 'any',
  wholeObject: 'boolean',
  fastDiff: 'boolean',
  includeParent: 'boolean'
} as const satisfies OptionKinds<DiffOptions>

/**
 * Validates the options of `Image#diff()` and `Image#exportDiff()`.
 * @throws TypeError; RangeError
 */
export function checkDiffOptions<T extends DiffOptions>(options: T, kinds: OptionKinds<T>, method: string): void {
  checkOptions(options, kinds, method)
  if (options.from !== undefined) checkSnapshotRef(options.from, method)
}

interface Comparison {
  /** ID of the start snapshot; 0 to compare with an empty image. */
  readonly from: bigint
  readonly wholeObject: boolean
  readonly includeParent: boolean
  /** Fast-diff lookup of an object's changes in the object maps; undefined if the maps are unusable. */
  readonly byMaps: ((object: number) => ObjectChanges | undefined) | undefined
}

/** Maximum number of objects whose snapshots are listed concurrently during a diff. */
const MAX_CONCURRENT_OBJECTS = 64

/**
 * Yields the extents that changed since a snapshot, in ascending order: librbd's `DiffIterate`.
 *
 * @param start ID of the start snapshot; 0 to compare with an empty image
 */
export async function* diffSince(
  image: ImageAt,
  start: bigint,
  { wholeObject = false, fastDiff = false, includeParent = true, ...options }: Omit<DiffOptions, 'from'>
): AsyncGenerator<DiffExtent, void, undefined> {
  if (start > image.view.id) {
    throw imageError(
      'EINVAL',
      image.pool,
      headerOid(image.header.id),
      'The start snapshot is newer than the end snapshot'
    )
  }
  if (start === image.view.id) return
  const byMaps = await changesByMaps(image, start, { fastDiff }, options)
  const comparison = { from: start, wholeObject, includeParent, byMaps }
  const period = periodOf(image.header.layout)
  const periods = function* (size: number): Generator<Extent> {
    for (let offset = 0; offset < size; offset += period) yield { offset, length: Math.min(period, size - offset) }
  }
  const concurrency = Math.max(1, Math.floor(MAX_CONCURRENT_OBJECTS / image.header.layout.stripeCount))
  const found = mapConcurrent(
    periods(image.view.size),
    extent => changesIn(image, extent, comparison, options),
    concurrency
  )
  for await (const changes of found) yield* changes
  await verifyExists(image, image.view.id, options)
  if (start !== 0n) await verifyExists(image, start, options)
  else if (includeParent) await verifyParentsExist(image, options)
}

/**
 * Returns the changed ranges of one object: from the object maps if they suffice, otherwise from its list of clones.
 */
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
  const changes = objectChanges(clones, from, image.view.id)
  return isWhole ? wholeObject(changes, clones, image.view.id, image.header.layout.objectSize) : changes
}

/**
 * Returns the changed extents of one object set, including data inherited from the parent. `extent` is the set's image
 * range.
 */
async function changesIn(
  image: ImageAt,
  extent: Extent,
  comparison: Comparison,
  options: OpOptions
): Promise<readonly DiffExtent[]> {
  const { layout } = image.header
  const first = (extent.offset / periodOf(layout)) * layout.stripeCount
  const objects = Array.from({ length: layout.stripeCount }, (_, i) => first + i)
  const all = await Promise.all(
    objects.map(async object => {
      const { data, zeros } = await changesOfObject(image, object, comparison, options)
      const toImageExtents = (extents: readonly Extent[]): readonly Extent[] =>
        extents.flatMap(part => [...toImage(layout, object, part)])
      const isHole = comparison.includeParent && comparison.from === 0n && data.length === 0
      const holes = isHole ? toImageExtents([{ offset: 0, length: layout.objectSize }]) : []
      return { changed: toImageExtents(data), zeros: toImageExtents(zeros), holes }
    })
  )
  const end = extent.offset + extent.length
  const seen = upTo(union(...all.map(({ holes }) => holes)), Math.min(end, image.view.overlap))
  const ofParent = seen.length === 0 ? [] : await extentsIn(await image.openParent(options), seen, comparison, options)
  const changed = upTo(union(ofParent, ...all.map(({ changed }) => changed)), end)
  const zeros = upTo(union(...all.map(({ zeros }) => zeros)), end)
  return [...changed.map(part => ({ ...part, exists: true })), ...zeros.map(part => ({ ...part, exists: false }))].sort(
    (a, b) => a.offset - b.offset
  )
}

/** Returns the parts of the given extents that are allocated in an image or its parents. */
async function extentsIn(
  image: ImageAt,
  extents: readonly Extent[],
  { wholeObject }: Pick<Comparison, 'wholeObject'>,
  options: OpOptions
): Promise<readonly Extent[]> {
  const comparison = { from: 0n, wholeObject, includeParent: true, byMaps: undefined }
  const period = periodOf(image.header.layout)
  const found: Extent[] = []
  const firsts = new Set<number>()
  for (const { offset, length } of extents) {
    for (let at = Math.floor(offset / period); at * period < Math.min(offset + length, image.view.size); at++)
      firsts.add(at)
  }
  for (const at of firsts) {
    const extent = { offset: at * period, length: Math.min(period, image.view.size - at * period) }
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
