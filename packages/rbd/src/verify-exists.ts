/*
  Images that go while they are read         src/librbd/operation/SnapshotRemoveRequest.cc, src/librbd/api/Trash.cc

  An OSD says ENOENT for an object that was never written, and for one that was removed. It also answers some reads of a
  snapshot that is gone. Only the header can tell: librbd moves a snapshot or an image to the trash before it removes any data.
*/
import { ignoreErrno, PoolDeletedError } from '@cephwire/rados'
import * as cls from './cls-rbd.js'
import { imageError, withSubject } from './errors.js'
import { headerOf } from './header.js'
import type { OpOptions } from '@cephwire/rados'
import type { ImageAt } from './header.js'

/** TRASH_IMAGE_STATE_REMOVING */
const REMOVING = 2

/**
 * Makes sure that all objects of an image have been there until now.
 *
 * @param snapshot its id, or HEAD
 * @throws RadosError with ENOENT
 */
export async function expectNotRemoved(
  { pool, data, header, spec }: ImageAt,
  snapshot: bigint,
  options: OpOptions
): Promise<void> {
  // The header outlives a data pool, and an object map may have spared every read that would notice.
  if (data.isDeleted) throw new PoolDeletedError({ pool: data.name, oid: '' })
  const oid = headerOf(header.id)
  const ask = async <T>(oid: string, question: cls.Question<T>): Promise<T | undefined> =>
    (await ignoreErrno('ENOENT', cls.ask(pool, oid, [question], options)))?.[0]
  const removed = (what: string): unknown => withSubject(imageError('ENOENT', pool, oid, what), spec)
  if (snapshot === cls.HEAD) {
    // The entry in the trash goes after the header, so it is looked at first.
    const trashed = await ask('rbd_trash', cls.getTrashed(header.id))
    if (trashed?.state !== REMOVING && (await ask(oid, cls.getSize(cls.HEAD))) !== undefined) return
    throw removed('The image was removed after it was opened')
  }
  const now = await ask(oid, cls.getSnapshot(snapshot))
  if (now !== undefined && (now.kind.kind !== cls.SnapshotKind.Trash || now.clones > 0)) return
  const { name } = header.snapshots.find(({ id }) => id === snapshot)!
  throw removed(`Snapshot ${name} was removed after the image was opened`)
}

/** The same for all parents of a clone: they can be removed once somebody has flattened it. */
export async function expectParents(image: ImageAt, options: OpOptions): Promise<void> {
  if (image.view.overlap === 0) return
  const parent = await image.openParent(options)
  await expectNotRemoved(parent, parent.view.id, options)
  await expectParents(parent, options)
}
