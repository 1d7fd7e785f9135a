/*
  Maps of the objects that an image has      src/common/bit_vector.hpp, src/include/rbd/object_map_types.h

  Two bits for each object, the first in the highest. Each snapshot has its map, in an object of its own.
*/
import { u64, versioned } from '@cephwire/codec/struct'
import { isErrno } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { imageError } from './errors.js'
import { headerOf } from './header.js'
import type { Codec } from '@cephwire/codec'
import type { OpOptions } from '@cephwire/rados'
import type { ImageAt, SnapshotView } from './header.js'
import type { ObjectChanges } from './snap-set-diff.js'

const ObjectState = { None: 0, Exists: 1, Pending: 2, ExistsClean: 3 } as const

/** The state of each object. */
interface ObjectMap {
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

/** Objects behind the end of a map did not exist then. */
const stateOf = ({ count, states }: ObjectMap, object: number): number =>
  object < count ? (states[object >> 2]! >> (6 - 2 * (object & 3))) & 3 : ObjectState.None

/** The object with the map of an image, or of a snapshot of it. */
export const mapOf = (id: string, snapshot = cls.HEAD): string =>
  `rbd_object_map.${id}${snapshot === cls.HEAD ? '' : `.${snapshot.toString(16).padStart(16, '0')}`}`

/** Undefined if one of them is missing or invalid. */
async function loadMaps(
  { pool, header: { id, layout } }: Pick<ImageAt, 'pool' | 'header'>,
  views: readonly SnapshotView[],
  options: OpOptions
): Promise<readonly ObjectMap[] | undefined> {
  const load = async (view: SnapshotView): Promise<ObjectMap | undefined> => {
    const question = { method: 'object_map_load', input: new Uint8Array(0), output: objectMap }
    const [map] = await cls.ask(pool, mapOf(id, view.id), [question], options)
    const count = countObjects(layout, view.size)
    return map.count < count ? undefined : { ...map, count }
  }
  try {
    const questions = views.map(view => cls.getFlags(view.id))
    const flags = await cls.ask(pool, headerOf(id), questions, options)
    if (flags.some(bits => bits !== 0n)) return undefined
    const maps = await Promise.all(views.map(load))
    return maps.every(map => map !== undefined) ? maps : undefined
  } catch (error) {
    // EINVAL: the checksum of a map is wrong.
    if (isErrno(error, 'ENOENT', 'EINVAL')) return undefined
    throw error
  }
}

/** @throws RadosError with EINVAL if the map of an image is lost or too short, and no flag says so */
export async function expectWholeMap(image: Pick<ImageAt, 'pool' | 'header'>, options: OpOptions): Promise<void> {
  const { pool, header } = image
  const [flags] = await cls.ask(pool, headerOf(header.id), [cls.getFlags(cls.HEAD)], options)
  if (flags !== 0n || (await loadMaps(image, [header.head], options)) !== undefined) return
  throw imageError('EINVAL', pool, mapOf(header.id), 'The object map is damaged: rbd object-map rebuild')
}

/** Which objects may exist. Only the maps of snapshots are believed, as by librbd when it reads. */
export async function existingObjects(image: ImageAt, options: OpOptions): Promise<(object: number) => boolean> {
  const hasMap = image.header.features.has('object-map') && image.view.id !== cls.HEAD
  const map = hasMap ? (await loadMaps(image, [image.view], options))?.[0] : undefined
  return object => map === undefined || stateOf(map, object) !== ObjectState.None
}

/**
 * What has changed in whole objects, without asking for each of them.
 *
 * @param from the snapshot to begin with; 0 for the time when there was no data
 * @param fastDiff whether to believe that an object is clean. A rollback brings back the map of a snapshot as it was, and so
 * calls objects clean that it has changed: src/librbd/object_map/SnapshotRollbackRequest.cc
 * @returns undefined if the maps cannot tell, of all objects or of one
 */
export async function changesByMaps(
  image: ImageAt,
  from: bigint,
  fastDiff: boolean,
  options: OpOptions
): Promise<((object: number) => ObjectChanges | undefined) | undefined> {
  const { pool, header, view } = image
  if (!header.features.has('fast-diff')) return undefined
  const isFromStart = from === 0n
  const between = isFromStart ? [] : header.snapshots.filter(({ id }) => id >= from && id < view.id)
  const maps = await loadMaps(image, [...between, view], options)
  if (maps === undefined) return undefined
  if (!isFromStart && view.id === cls.HEAD) {
    // The map of the present image has forgotten what changed before a snapshot that was taken since the image was opened.
    const [{ snaps }] = await cls.ask(pool, headerOf(header.id), [cls.getSnapContext()], options)
    if (snaps[0] !== header.snapshots.at(-1)?.id) return undefined
  }
  const all = [{ offset: 0, length: header.layout.objectSize }]
  return object => {
    const states = maps.map(map => stateOf(map, object))
    const existed = !isFromStart && states[0] !== ObjectState.None
    const exists = states.at(-1) !== ObjectState.None
    const isSame = existed ? states.slice(1).every(state => state === ObjectState.ExistsClean) : !exists
    if (isSame) return exists && !fastDiff ? undefined : { data: [], zeros: [] }
    return exists ? { data: all, zeros: [] } : { data: [], zeros: all }
  }
}
