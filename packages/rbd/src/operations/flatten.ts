/*
  Flattening a clone                         src/librbd/operation/FlattenRequest.cc

    copy up each object → remove the link to the parent → remove the parent's link to the clone

  librbd performs the last two steps in the opposite order, so a crash between them allows the parent to be removed while
  the clone still references it. With this order, the worst case is a stale child record in the parent.
*/
import { ignoreErrno } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import { detachParent } from '../cls/io.js'
import * as cls from '../cls/rbd.js'
import { imageError } from '../core/errors.js'
import { headerOid } from '../core/header.js'
import { assertHead, runMaintenance } from '../lock/maintenance.js'
import { detachChild, readParentLink } from './remove.js'
import type { OpOptions } from '@cephwire/rados'
import type { BulkOptions } from '../core/bulk.js'
import type { OpenImage, Operation } from '../lock/maintenance.js'
import type { ParentLink } from './remove.js'

/**
 * Flattens a clone: copies up all data inherited from the parent, then detaches the clone from the parent.
 * @throws RadosError with EINVAL if the image has no parent
 */
export async function flatten(image: OpenImage, options: BulkOptions): Promise<void> {
  assertHead(image)
  let linkToRemove: ParentLink | undefined
  const body = async (operation: Operation): Promise<void> => {
    const { pool, header } = operation.image
    if (!(await headHasParent(operation.image, operation.options)))
      throw imageError('EINVAL', pool, headerOid(header.id), 'The image has no parent')
    const end = countObjects(header.layout, header.head.overlap)
    await operation.forEachObject({ end }, options, (writer, object) => writer.copyUp(object))
    const link = await readParentLink(operation.image, operation.options)
    // Another flatten may have ended first.
    await ignoreErrno('ENOENT', cls.addUpdates(operation.headerOp(), detachParent).run(operation.options))
    // Without deep-flatten, the snapshots still reference the parent until the last one is removed. Only the OSD knows
    // whether there are any, since other clients can take one at any time if the image has no exclusive lock.
    const isStillReferenced = (await readParentLink(operation.image, operation.options)) !== undefined
    if (!isStillReferenced) linkToRemove = link
  }
  // EINVAL has other causes than a missing parent.
  const confirmDone = async (): Promise<boolean> => !(await headHasParent(image, options))
  try {
    await runMaintenance(image, { type: 'Flatten' }, { ...options, confirmDone }, body)
  } finally {
    // This may remove the parent image, so it runs after writes are unblocked. It also runs if the notification or
    // the unlock has failed, because a second flatten would fail with EINVAL and leave the child record.
    if (linkToRemove !== undefined) await detachChild(image, linkToRemove, options)
  }
}

/**
 * Asks the OSD whether HEAD has a parent. The cached header cannot tell: it names the parent while any snapshot needs it, and
 * the overlap of a clone can be 0.
 */
async function headHasParent({ pool, header }: OpenImage, { signal, timeout }: OpOptions): Promise<boolean> {
  const [overlap] = await cls.read(pool, headerOid(header.id), [cls.getParentOverlap(cls.HEAD)], { signal, timeout })
  return overlap !== undefined
}
