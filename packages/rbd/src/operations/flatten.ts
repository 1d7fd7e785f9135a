/*
  Flattening a clone                         src/librbd/operation/FlattenRequest.cc

    copy up each object → remove the link to the parent → remove the parent's link to the clone

  librbd performs the last two steps in the opposite order, so a crash between them allows the parent to be removed while
  the clone still references it. With this order, the worst case is a stale child record in the parent.
*/
import { countObjects } from '@cephwire/rados/layout'
import { detachParent } from '../cls/io.js'
import * as cls from '../cls/rbd.js'
import { forEachObject } from '../core/bulk.js'
import { imageError } from '../core/errors.js'
import { headerOid } from '../core/header.js'
import { assertHead, runMaintenance } from '../lock/maintenance.js'
import { requests } from '../lock/owner-requests.js'
import { detachChild, readParentLink } from './remove.js'
import type { BulkOptions } from '../core/bulk.js'
import type { OpenImage } from '../lock/maintenance.js'

/**
 * Flattens a clone: copies up all data inherited from the parent, then detaches the clone from the parent.
 * @throws RadosError with EINVAL if the image has no parent
 */
export async function flatten(image: OpenImage, options: BulkOptions): Promise<void> {
  assertHead(image)
  await runMaintenance(image, requests.flatten(), options, async held => {
    const { pool, header } = held.image
    const { id, layout, head } = header
    // The header references the parent as long as any snapshot needs it, and a clone's parent overlap can be 0.
    const [overlap] = await cls.read(pool, headerOid(id), [cls.getParentOverlap(cls.HEAD)], held.options)
    if (overlap === undefined) throw imageError('EINVAL', pool, headerOid(id), 'The image has no parent')
    const writer = await held.writer()
    await forEachObject({ end: countObjects(layout, head.overlap) }, options, object => writer.copyUp(object))
    const link = await readParentLink(held.image, held.options)
    await cls.addUpdates(held.headerOp(), detachParent).run(held.options)
    // Without deep-flatten, the snapshots still reference the parent until the last one is removed. Only the OSD knows
    // whether there are any, since other clients can take one at any time if the image has no exclusive lock.
    const isDetached = (await readParentLink(held.image, held.options)) === undefined
    if (link !== undefined && isDetached) await detachChild(held.image, link, held.options)
  })
}
