/*
  Object maps and fast-diff                  src/common/bit_vector.hpp, src/include/rbd/object_map_types.h

  A map has two bits per object, most significant bits first. HEAD and each snapshot have their map in a separate object.
*/
import { u64, versioned } from '@cephwire/codec/struct'
import { isErrno } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { imageError } from './errors.js'
import { headerOid } from './header.js'
import type { Codec } from '@cephwire/codec'
import type { OpOptions } from '@cephwire/rados'
import type { ImageAt, SnapshotView } from './header.js'
import type { ObjectChanges } from './snap-set-diff.js'

export const ObjectState = { None: 0, Exists: 1, Pending: 2, ExistsClean: 3 } as const

/** A decoded object map: the two-bit state of each data object. */
export interface ObjectMap {
  readonly count: number
  readonly states: Uint8Array
}

const vectorHead = versioned({ v: 1, compat: 1 }, { count: u64 })

const objectMap: Pick<Codec<ObjectMap>, 'decode'> = {
  decode(r) {
    r.u32()
    const count = Number(vectorHead.decode(r).count)
    return { count, states: r.bytes(Math.ceil(count / 4)).slice() }
  }
}

/** Query that loads an object map and verifies its checksums. */
export const loadMapQuery: cls.Query<ObjectMap> = {
  method: 'object_map_load',
  input: new Uint8Array(0),
  output: objectMap
}

/** Returns the state of an object in an object map. Objects beyond the end of the map do not exist. */
export const stateOf = ({ count, states }: ObjectMap, object: number): number =>
  object < count ? (states[object >> 2]! >> (6 - 2 * (object & 3))) & 3 : ObjectState.None

/** Returns the name of the RADOS object that holds the object map of an image or a snapshot. */
export const objectMapOid = (id: string, snapshot = cls.HEAD): string =>
  `rbd_object_map.${id}${snapshot === cls.HEAD ? '' : `.${snapshot.toString(16).padStart(16, '0')}`}`

/** Loads the object maps of the given snapshots. Returns undefined if any map is missing or invalid. */
async function loadMaps(
  { pool, header: { id, layout } }: Pick<ImageAt, 'pool' | 'header'>,
  views: readonly SnapshotView[],
  options: OpOptions
): Promise<readonly ObjectMap[] | undefined> {
  const load = async (view: SnapshotView): Promise<ObjectMap | undefined> => {
    const [map] = await cls.read(pool, objectMapOid(id, view.id), [loadMapQuery], options)
    const count = countObjects(layout, view.size)
    return map.count < count ? undefined : { ...map, count }
  }
  try {
    const queries = views.map(view => cls.getFlags(view.id))
    const flags = await cls.read(pool, headerOid(id), queries, options)
    if (flags.some(bits => bits !== 0n)) return undefined
    const maps = await Promise.all(views.map(load))
    return maps.every(map => map !== undefined) ? maps : undefined
  } catch (error) {
    // EINVAL: the checksum of a map is wrong.
    if (isErrno(error, 'ENOENT', 'EINVAL')) return undefined
    throw error
  }
}

/** Throws a RadosError with EINVAL if HEAD's object map is missing or too short without being flagged invalid. */
export async function verifyObjectMap(image: Pick<ImageAt, 'pool' | 'header'>, options: OpOptions): Promise<void> {
  const { pool, header } = image
  const [flags] = await cls.read(pool, headerOid(header.id), [cls.getFlags(cls.HEAD)], options)
  if (flags !== 0n || (await loadMaps(image, [header.head], options)) !== undefined) return
  throw imageError('EINVAL', pool, objectMapOid(header.id), 'The object map is damaged: run rbd object-map rebuild')
}

/**
 * Returns a predicate for whether an object may exist. As in librbd's reads, only the object maps of snapshots are
 * trusted.
 */
export async function existingObjects(image: ImageAt, options: OpOptions): Promise<(object: number) => boolean> {
  const hasMap = image.header.features.has('object-map') && image.view.id !== cls.HEAD
  const map = hasMap ? (await loadMaps(image, [image.view], options))?.[0] : undefined
  return object => map === undefined || stateOf(map, object) !== ObjectState.None
}

/**
 * Returns a fast-diff lookup, which derives the changes of whole objects from the object maps without querying the
 * objects.
 *
 * @param from ID of the start snapshot; 0 to compare with an empty image
 * @param trust.fastDiff whether to trust the clean state. A rollback restores the snapshot's map unchanged, which marks
 *   objects as clean that the rollback has modified: src/librbd/object_map/SnapshotRollbackRequest.cc
 * @returns undefined if the maps are unusable. The lookup itself returns undefined for an object that must be queried
 */
export async function changesByMaps(
  image: ImageAt,
  from: bigint,
  trust: { readonly fastDiff: boolean },
  options: OpOptions
): Promise<((object: number) => ObjectChanges | undefined) | undefined> {
  const { pool, header, view } = image
  if (!header.features.has('fast-diff')) return undefined
  const isFromStart = from === 0n
  const between = isFromStart ? [] : header.snapshots.filter(({ id }) => id >= from && id < view.id)
  const maps = await loadMaps(image, [...between, view], options)
  if (maps === undefined) return undefined
  if (!isFromStart && view.id === cls.HEAD) {
    // If a snapshot was created since the image was opened, HEAD's map no longer records the changes before that
    // snapshot.
    const [{ snaps }] = await cls.read(pool, headerOid(header.id), [cls.getSnapContext()], options)
    if (snaps[0] !== header.snapshots.at(-1)?.id) return undefined
  }
  const all = [{ offset: 0, length: header.layout.objectSize }]
  return object => {
    const states = maps.map(map => stateOf(map, object))
    const existed = !isFromStart && states[0] !== ObjectState.None
    const exists = states.at(-1) !== ObjectState.None
    const isSame = existed ? states.slice(1).every(state => state === ObjectState.ExistsClean) : !exists
    if (isSame) return exists && !trust.fastDiff ? undefined : { data: [], zeros: [] }
    return exists ? { data: all, zeros: [] } : { data: [], zeros: all }
  }
}
