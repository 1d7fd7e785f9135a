/*
  An open image: its pools, its header as last read, and the snapshot or HEAD that it shows.
*/
import { PoolNotFoundError } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { imageError, withSubject } from './errors.js'
import { headerOf, readHeader } from './header.js'
import { formatSpec } from './spec.js'
import type { OpOptions, Pool, Rados, SnapshotRef } from '@cephwire/rados'
import type { Header, ImageAt, SnapshotState, SnapshotView } from './header.js'

/** Location of an image's header. */
export interface ImageLocation {
  /** Name or id. */
  readonly pool: string | bigint
  readonly namespace: string
  readonly id: string
  readonly name: string
}

/** Immutable, so a call in flight is not affected by a refresh. */
export interface ImageState {
  readonly rados: Rados
  /** Pool of the header, with the namespace. */
  readonly pool: Pool
  /** Pool of the data objects, with the namespace. */
  readonly data: Pool
  readonly name: string
  /** Subject of error messages: the image spec, or `parent of` a clone's. */
  readonly spec: string
  readonly header: Header
  readonly view: SnapshotView
  /** Shared by all views of the same header. */
  readonly cache: { parent?: ImageState }
}

/** Reads the header of an image, and returns the state of its HEAD. */
export async function openState(rados: Rados, location: ImageLocation, options?: OpOptions): Promise<ImageState> {
  const { namespace, id, name } = location
  const pool = (await rados.openPool(location.pool, options)).with({ namespace })
  const header = await readHeader(pool, id, options)
  const data = header.dataPool < 0n ? pool : await openDataPool(rados, pool, header, options)
  return { rados, pool, data, name, spec: formatSpec(pool.name, namespace, name), header, view: header.head, cache: {} }
}

/** @throws RadosError with ENODEV if it was deleted. librbd opens such an image, and fails its reads and writes with ENODEV. */
async function openDataPool(rados: Rados, pool: Pool, { id, dataPool }: Header, options?: OpOptions): Promise<Pool> {
  try {
    return (await rados.openPool(dataPool, options)).with({ namespace: pool.namespace })
  } catch (error) {
    if (!(error instanceof PoolNotFoundError)) throw error
    throw imageError('ENODEV', pool, headerOf(id), `The image's data pool (id ${dataPool}) has been deleted`)
  }
}

/** Reads the header again. @throws RadosError with ENOENT if the image or the state's snapshot was removed */
export async function refreshState(state: ImageState, options?: OpOptions): Promise<ImageState> {
  const { rados, pool, header, name, view } = state
  const head = await openState(rados, { pool: pool.id, namespace: pool.namespace, id: header.id, name }, options)
  return view.id === cls.HEAD ? head : atSnapshot(head, view.id)
}

/** Finds a user's snapshot by name, or any snapshot by id. @throws RadosError with ENOENT */
export function findSnapshot(
  { pool, name, header }: Pick<ImageState, 'pool' | 'name' | 'header'>,
  snapshot: SnapshotRef
): SnapshotState {
  const found = header.snapshots.find(({ id, kind, name }) =>
    typeof snapshot === 'string' ? kind === cls.SnapshotKind.User && name === snapshot : id === BigInt(snapshot)
  )
  if (found !== undefined) return found
  const isName = typeof snapshot === 'string'
  const error = imageError('ENOENT', pool, headerOf(header.id), `No such snapshot${isName ? '' : ` id: ${snapshot}`}`)
  throw withSubject(error, formatSpec(pool.name, pool.namespace, name, isName ? snapshot : undefined))
}

/** Returns the state of one of the image's snapshots. @throws RadosError with ENOENT */
export function atSnapshot(state: ImageState, snapshot: SnapshotRef): ImageState {
  const view = findSnapshot(state, snapshot)
  return { ...state, view, spec: formatSpec(state.pool.name, state.pool.namespace, state.name, view.name) }
}

/** Returns the same state, with its ops made through the client of one call. */
export const bindState = (state: ImageState, rados: Rados): ImageState => ({
  ...state,
  rados,
  pool: rados.bind(state.pool),
  data: rados.bind(state.data)
})

/** Opens the parent of a clone by id: the parent may be in the trash, and its snapshot hidden from users. */
export async function openParent(state: ImageState, options?: OpOptions): Promise<ImageState> {
  const { rados, header, cache } = state
  const { pool, namespace, image: id, snapshot } = header.parent!
  const spec = `parent of ${state.spec}`
  try {
    cache.parent ??= atSnapshot(await openState(rados, { pool, namespace, id, name: id }, options), snapshot)
  } catch (error) {
    throw withSubject(error, spec)
  }
  return { ...bindState(cache.parent, rados), spec }
}

/** Returns the image for the readers of one call. The parent is opened on demand, with that call's signal. */
export function imageAt(state: ImageState): ImageAt {
  let parent: Promise<ImageAt> | undefined
  return { ...state, openParent: options => (parent ??= openParent(state, options).then(imageAt)) }
}
