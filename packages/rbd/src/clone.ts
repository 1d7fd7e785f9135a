/*
  Clones of version 2                        src/librbd/image/CloneRequest.cc
*/
import * as cls from './cls-rbd.js'
import { checkCreateOptions, createImage } from './create.js'
import { headerOf, imageError, readHeader, refuseChange } from './header.js'
import type { Changeable } from './changes.js'
import type { CreateOptions } from './create.js'
import type { ImagePlace } from './image.js'

/** Makes a clone of a snapshot. It gets the parent's features, object size and stripes unless the options have others. */
export async function cloneImage(
  { rados, pool, namespace, header: { id } }: Changeable & { readonly namespace: string },
  snapshot: bigint,
  child: { readonly pool: string; readonly name: string },
  options: CreateOptions
): Promise<ImagePlace> {
  checkCreateOptions(options)
  const refusal = (errno: string, why: string): Error => imageError(errno, pool, headerOf(id), why)
  if (snapshot === cls.HEAD) throw refusal('EINVAL', 'Only a snapshot can be cloned: image.at(snapshot).clone()')
  const parent = await readHeader(pool, id, { signal: options.signal, timeout: options.timeout })
  refuseChange(pool, parent)
  const found = parent.snapshots.find(({ id, kind }) => id === snapshot && kind === cls.SnapshotKind.User)
  if (found === undefined) throw refusal('ENOENT', `There is no snapshot ${snapshot}`)
  const { unit, count } = parent.layout
  const { objectSize = parent.layout.objectSize, stripe = { unit, count }, features = [...parent.features] } = options
  if (!parent.features.has('layering') || !features.includes('layering')) {
    throw refusal('ENOSYS', 'A clone and its parent need the feature layering')
  }
  const origin = { pool, namespace, id, snapshot }
  return createImage(rados, child.pool, child.name, found.size, { ...options, objectSize, stripe, features }, origin)
}
