import { isErrno } from '@cephwire/rados'
import { openHead, openImage, withRbdErrorPrefix } from './context.js'
import type { Image } from '@cephwire/rbd'
import type { RbdContext } from './context.js'

/**
 * Opens the target image or snapshot with a watch on its header, calls `use`, and closes the image. A client with
 * read-only caps is not allowed to watch, so the image is then opened read-only and without a watch.
 */
export async function withWatchedImage(
  context: RbdContext,
  { writable }: { readonly writable: boolean },
  use: (image: Image) => Promise<void>
): Promise<void> {
  const { rbd, target, op } = context
  const unwatched = await openImage(context)
  const spec = { pool: target.pool, namespace: target.namespace, id: unwatched.id, snapshot: target.snap }
  const opened = rbd.open(spec, { ...op, writable, watch: true }).catch((error: unknown) => {
    if (writable || !isErrno(error, 'EPERM')) throw error
    return unwatched
  })
  const image = await withRbdErrorPrefix(`rbd: error opening image ${unwatched.name}`, opened)
  try {
    await use(image)
  } catch (error) {
    await image.close().catch(() => undefined)
    throw error
  }
  await withRbdErrorPrefix(`rbd: error closing image ${image.name}`, image.close())
}

/**
 * Opens the target image with a watch on its header, as Ceph's `rbd` does before modifying an image, and calls `use`.
 * Requires write caps.
 */
export async function withWatch(context: RbdContext, use: (image: Image) => Promise<void>): Promise<void> {
  const image = await openHead(context, { watch: true })
  await use(image).finally(() => image.close())
}
