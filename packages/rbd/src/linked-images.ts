import { ignoreErrno, PoolNotFoundError } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { headerOid } from './header.js'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'

/** The parent or a child of an image: `rbd_linked_image_spec_t`. */
export interface LinkedImage {
  readonly poolId: bigint
  /** Name of the pool; empty if the pool was deleted. */
  readonly pool: string
  readonly namespace: string
  readonly id: string
  /** Name of the image; empty if it is neither in the directory nor in the trash. */
  readonly name: string
  readonly inTrash: boolean
}

/**
 * Looks up the name of an image by its ID, in the directory and then in the trash. Returns undefined if it is in
 * neither.
 */
export async function findName(
  pool: Pool,
  id: string,
  options?: OpOptions
): Promise<Pick<LinkedImage, 'name' | 'inTrash'> | undefined> {
  const listed = await ignoreErrno('ENOENT', cls.read(pool, 'rbd_directory', [cls.getName(id)], options))
  if (listed !== undefined) return { name: listed[0], inTrash: false }
  const trashed = await ignoreErrno('ENOENT', cls.read(pool, 'rbd_trash', [cls.getTrashed(id)], options))
  return trashed && { name: trashed[0].name, inTrash: true }
}

/** Resolves to undefined on PoolNotFoundError, since the pool of a parent or a clone may have been deleted. */
const ignoreMissingPool = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (!(error instanceof PoolNotFoundError)) throw error
    return undefined
  })

type ImageIds = Pick<LinkedImage, 'poolId' | 'namespace' | 'id'>

export async function linkedImage(
  rados: Rados,
  { poolId, namespace, id }: ImageIds,
  options?: OpOptions
): Promise<LinkedImage> {
  const pool = (await ignoreMissingPool(rados.openPool(poolId, options)))?.with({ namespace })
  const found = pool && (await findName(pool, id, options))
  return { poolId, pool: pool?.name ?? '', namespace, id, name: '', inTrash: false, ...found }
}

/** Returns the clones of the given snapshots, sorted by pool, namespace and name. */
export async function childrenOf(
  rados: Rados,
  { pool, namespace, id }: { readonly pool: Pool; readonly namespace: string; readonly id: string },
  snapshots: readonly { readonly id: bigint; readonly protected: boolean }[],
  options: OpOptions = {}
): Promise<readonly LinkedImage[]> {
  const found: ImageIds[] = []
  for (const snapshot of snapshots) {
    const reading = cls.read(pool, headerOid(id), [cls.listChildren(snapshot.id)], options)
    const [children = []] = (await ignoreErrno('ENOENT', reading)) ?? []
    found.push(...children.map(({ pool: poolId, image: id, namespace }) => ({ poolId, id, namespace })))
  }
  // Format 1 clones are recorded only in their own pools, and only protected snapshots can have them.
  const mayHaveOld = snapshots.filter(snapshot => snapshot.protected)
  for (const poolId of mayHaveOld.length === 0 ? [] : await poolIds(rados, options)) {
    const other = (await ignoreMissingPool(rados.openPool(poolId, options)))?.with({ namespace })
    for (const snapshot of other === undefined ? [] : mayHaveOld) {
      const query = cls.listFormat1Children({ pool: pool.id, image: id, snapshot: snapshot.id })
      const [ids = []] =
        (await ignoreMissingPool(ignoreErrno('ENOENT', cls.read(other!, 'rbd_children', [query], options)))) ?? []
      found.push(...ids.map(id => ({ poolId, namespace, id })))
    }
  }
  const images = await Promise.all(found.map(ids => linkedImage(rados, ids, options)))
  const keyOf = ({ pool, namespace, name, id }: LinkedImage): string => [pool, namespace, name, id].join('\0')
  return images.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

/** Returns the IDs of all pools except cache tiers. */
async function poolIds({ mon }: Rados, { signal }: OpOptions): Promise<readonly bigint[]> {
  for await (const { map } of mon.watch.osdmap({ onetime: true, signal })) {
    return [...map.pools].flatMap(([id, { tierOf }]) => (tierOf < 0n ? [id] : []))
  }
  return []
}
