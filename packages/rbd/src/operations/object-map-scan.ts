/*
  Checking and rebuilding an object map      src/librbd/operation/ObjectMapIterate.cc, RebuildObjectMapRequest.cc
*/
import { ignoreErrno } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import { saveMap } from '../cls/admin.js'
import { setFlags } from '../cls/io.js'
import * as cls from '../cls/rbd.js'
import { forEachObject } from '../core/bulk.js'
import { imageError, isMissing } from '../core/errors.js'
import { headerOid, objectName } from '../core/header.js'
import { checkReadable, findSnapshot } from '../core/image-ctx.js'
import { loadMaps, objectMapOid, ObjectState, stateOf } from '../core/object-map.js'
import { firstOf, lastOf } from '../diff/snap-set-diff.js'
import { invalidateMap } from '../io/head-map.js'
import { runMaintenance, withExclusiveLock, withoutLock } from '../lock/maintenance.js'
import { requests } from '../lock/owner-requests.js'
import type { SnapSet } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { Header, SnapshotView } from '../core/header.js'
import type { ObjectMap } from '../core/object-map.js'
import type { HeaderAccess, OpenImage } from '../lock/maintenance.js'

/** Bit mask of the image flags RBD_FLAG_OBJECT_MAP_INVALID and RBD_FLAG_FAST_DIFF_INVALID. */
export const INVALID_MAP_FLAGS = 3n

/** Returns the ID of the snapshot that precedes a snapshot or HEAD, if there is one. */
const previousOf = ({ snapshots }: Header, snapshot: bigint): bigint | undefined =>
  snapshots.findLast(({ id }) => id < snapshot)?.id

/**
 * Returns the state that a data object should have in the object map of a snapshot or HEAD. The state is derived from
 * the object's RADOS clones.
 */
function actualState(header: Header, snapshot: bigint, snapSet: SnapSet | undefined): number {
  if (snapSet === undefined) return ObjectState.None
  const { seq, clones } = snapSet
  const clone = clones.find(clone => firstOf(clone, seq) <= snapshot && snapshot <= lastOf(clone))
  if (clone === undefined) return ObjectState.None
  const previous = previousOf(header, snapshot)
  const isClean = header.features.has('fast-diff') && previous !== undefined && firstOf(clone, seq) <= previous
  return isClean ? ObjectState.ExistsClean : ObjectState.Exists
}

/**
 * Returns the snapshot or HEAD whose object map is to be checked or rebuilt.
 * @throws RadosError with EINVAL if the image has no object map; with ENOENT if the snapshot has been removed
 */
function viewOf({ image, header }: HeaderAccess, snapshot: bigint): SnapshotView {
  checkReadable(image)
  if (!header.features.has('object-map')) {
    throw imageError('EINVAL', image.pool, headerOid(header.id), 'The image does not have the feature object-map')
  }
  return snapshot === cls.HEAD ? header.head : findSnapshot(image, snapshot)
}

/** Builds the object map of a snapshot or HEAD by querying every object. */
async function scan({ image, header }: HeaderAccess, view: SnapshotView, options: BulkOptions): Promise<ObjectMap> {
  const { signal, timeout } = options
  const count = countObjects(header.layout, view.size)
  const states = new Uint8Array(Math.ceil(count / 4))
  await forEachObject({ end: count }, options, async object => {
    const snapSet = await ignoreErrno('ENOENT', image.data.listClones(objectName(header, object), { signal, timeout }))
    states[object >> 2]! |= actualState(header, view.id, snapSet) << (6 - 2 * (object & 3))
  })
  return { count, states }
}

/**
 * Builds the object map of a snapshot or HEAD by querying all data objects. Starts over if the preceding snapshot is
 * removed during the scan, because that changes which objects count as clean. Such a removal is possible when the
 * exclusive lock is not held.
 */
async function stableScan(access: HeaderAccess, snapshot: bigint, options: BulkOptions): Promise<ObjectMap> {
  for (;;) {
    const previous = previousOf(access.header, snapshot)
    const map = await scan(access, viewOf(access, snapshot), options)
    await access.refresh()
    viewOf(access, snapshot)
    if (previousOf(access.header, snapshot) === previous) return map
  }
}

/**
 * Returns whether checking or rebuilding an object map requires the exclusive lock. The lock is required for every map
 * that writers can modify: the map of HEAD, and the maps of a clone's snapshots, which copy-ups update.
 */
const needsLock = ({ view }: OpenImage): boolean => view.id === cls.HEAD || view.overlap > 0

/** Rebuilds the object map of a snapshot or HEAD by querying all data objects, and flags the map as valid. */
export async function rebuildObjectMap(image: OpenImage, options: BulkOptions): Promise<void> {
  const { pool } = image
  const snapshot = image.view.id
  const oid = objectMapOid(image.header.id, snapshot)
  const steps = async (access: HeaderAccess): Promise<void> => {
    const { count, states } = await stableScan(access, snapshot, options)
    const op = snapshot === cls.HEAD ? access.objectMapOp() : pool.writeOp(oid)
    await cls.addUpdates(op, saveMap(count, states)).run(access.options)
    try {
      await cls.addUpdates(access.headerOp(), setFlags(0n, INVALID_MAP_FLAGS, snapshot)).run(access.options)
    } catch (error) {
      // The snapshot was removed after the scan.
      if (isMissing(error)) await ignoreErrno('ENOENT', pool.remove(oid, access.options))
      throw error
    }
  }
  // A request forwarded to the lock owner can only rebuild HEAD's map.
  if (snapshot === cls.HEAD) await runMaintenance(image, requests.rebuildObjectMap(), options, steps)
  else await (needsLock(image) ? withExclusiveLock : withoutLock)(image, options, steps)
}

/**
 * Compares the object map of a snapshot or HEAD with the actual data objects, and flags the map as invalid if they
 * disagree.
 */
export function checkObjectMap(image: OpenImage, options: BulkOptions): Promise<boolean> {
  const snapshot = image.view.id
  const steps = async (access: HeaderAccess): Promise<boolean> => {
    const view = viewOf(access, snapshot)
    const [flags] = await cls.read(image.pool, headerOid(image.header.id), [cls.getFlags(snapshot)], access.options)
    if (flags !== 0n) return false
    const actual = await stableScan(access, snapshot, options)
    const [stored] = (await loadMaps(access.image, [view], access.options)) ?? []
    if (stored !== undefined && agrees(stored, actual)) return true
    await cls.addUpdates(access.headerOp(), invalidateMap(access.header, snapshot)).run(access.options)
    return false
  }
  return (needsLock(image) ? withExclusiveLock : withoutLock)(image, options, steps)
}

/**
 * Returns whether a stored object map is consistent with the actual state of the data objects. A missing object that is
 * marked as existing is tolerated, because the map is updated before an object is written.
 */
function agrees(stored: ObjectMap, actual: ObjectMap): boolean {
  for (let object = 0; object < actual.count; object++) {
    const [claimed, state] = [stateOf(stored, object), stateOf(actual, object)]
    if (claimed !== state && (state !== ObjectState.None || claimed === ObjectState.Pending)) return false
  }
  return true
}
