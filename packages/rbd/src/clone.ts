/*
  Clones of format 2                         src/librbd/image/CloneRequest.cc
*/
import * as cls from './cls-rbd.js'
import { createImage } from './create.js'
import { imageError, withSubject } from './errors.js'
import { headerOid, readHeader, checkWritable } from './header.js'
import { formatSpec } from './spec.js'
import type { CreateOptions } from './create.js'
import type { ImageLocation, ImageCtx } from './image-ctx.js'
import type { ParsedImage } from './spec.js'

/** Creates a clone of a snapshot. Features, object size and striping default to the parent's. */
export async function cloneImage(
  { rados, pool, header: { id }, view: { id: snapshot } }: ImageCtx,
  child: ParsedImage,
  options: CreateOptions
): Promise<ImageLocation> {
  const oid = headerOid(id)
  if (snapshot === cls.HEAD) {
    throw imageError('EINVAL', pool, oid, 'Only a snapshot can be cloned: use image.at(snapshot).clone()')
  }
  const parent = await readHeader(pool, id, { signal: options.signal, timeout: options.timeout })
  checkWritable(pool, parent)
  const found = parent.snapshots.find(({ id, kind }) => id === snapshot && kind === cls.SnapshotKind.User)
  if (found === undefined) throw imageError('ENOENT', pool, oid, 'No such snapshot')
  const { stripeUnit: unit, stripeCount: count } = parent.layout
  const { objectSize = parent.layout.objectSize, stripe = { unit, count }, features = [...parent.features] } = options
  if (!parent.features.has('layering') || !features.includes('layering')) {
    throw imageError('ENOSYS', pool, oid, 'A clone and its parent need the feature layering')
  }
  const origin = { pool, namespace: pool.namespace, id, snapshot }
  try {
    return await createImage(rados, child, found.size, { ...options, objectSize, stripe, features }, origin)
  } catch (error) {
    throw withSubject(error, formatSpec(child.poolLabel, child.namespace, child.name))
  }
}
