import { ignoreErrno, PoolNotFoundError } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { headerOf } from './header.js'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'

/** The parent or a child of an image: `rbd_linked_image_spec_t`. */
export interface LinkedImage {
  readonly poolId: bigint
  /** Name of the pool; empty if the pool was deleted. */
  readonly pool: string
  readonly namespace: string
  readonly id: string
  /** Empty if the image is neither in the directory nor in the trash. */
  readonly name: string
  readonly inTrash: boolean
}

/** The name of an image, which may be in the trash; undefined if it is nowhere. */
export async function findName(
  pool: Pool,
  id: string,
  options?: OpOptions
): Promise<Pick<LinkedImage, 'name' | 'inTrash'> | undefined> {
  const listed = await ignoreErrno('ENOENT', cls.ask(pool, 'rbd_directory', [cls.getName(id)], options))
  if (listed !== undefined) return { name: listed[0], inTrash: false }
  const trashed = await ignoreErrno('ENOENT', cls.ask(pool, 'rbd_trash', [cls.getTrashed(id)], options))
  return trashed && { name: trashed[0].name, inTrash: true }
}

/** A linked image may have been deleted with its pool. */
const unlessPoolMissing = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (!(error instanceof PoolNotFoundError)) throw error
    return undefined
  })

type Place = Pick<LinkedImage, 'poolId' | 'namespace' | 'id'>

export async function linkedImage(
  rados: Rados,
  { poolId, namespace, id }: Place,
  options?: OpOptions
): Promise<LinkedImage> {
  const pool = (await unlessPoolMissing(rados.openPool(poolId, options)))?.with({ namespace })
  const found = pool && (await findName(pool, id, options))
  return { poolId, pool: pool?.name ?? '', namespace, id, name: '', inTrash: false, ...found }
}

/** The clones of these snapshots, by pool, namespace and name. */
export async function childrenOf(
  rados: Rados,
  { pool, namespace, id }: { readonly pool: Pool; readonly namespace: string; readonly id: string },
  snapshots: readonly { readonly id: bigint; readonly protected: boolean }[],
  options: OpOptions = {}
): Promise<readonly LinkedImage[]> {
  const found: Place[] = []
  for (const snapshot of snapshots) {
    const asked = cls.ask(pool, headerOf(id), [cls.listChildren(snapshot.id)], options)
    const [children = []] = (await ignoreErrno('ENOENT', asked)) ?? []
    found.push(...children.map(({ pool: poolId, image: id, namespace }) => ({ poolId, id, namespace })))
  }
  // Clones of version 1 are only known in their own pools, and only protected snapshots have any.
  const mayHaveOld = snapshots.filter(snapshot => snapshot.protected)
  for (const poolId of mayHaveOld.length === 0 ? [] : await poolIds(rados, options)) {
    const other = (await unlessPoolMissing(rados.openPool(poolId, options)))?.with({ namespace })
    for (const snapshot of other === undefined ? [] : mayHaveOld) {
      const question = cls.listOldChildren({ pool: pool.id, image: id, snapshot: snapshot.id })
      const [ids = []] =
        (await unlessPoolMissing(ignoreErrno('ENOENT', cls.ask(other!, 'rbd_children', [question], options)))) ?? []
      found.push(...ids.map(id => ({ poolId, namespace, id })))
    }
  }
  const images = await Promise.all(found.map(place => linkedImage(rados, place, options)))
  const keyOf = ({ pool, namespace, name, id }: LinkedImage): string => [pool, namespace, name, id].join('\0')
  return images.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

/** Without those that are a cache of others. */
async function poolIds({ mon }: Rados, { signal }: OpOptions): Promise<readonly bigint[]> {
  for await (const { map } of mon.watch.osdmap({ onetime: true, signal })) {
    return [...map.pools].flatMap(([id, { tierOf }]) => (tierOf < 0n ? [id] : []))
  }
  return []
}
