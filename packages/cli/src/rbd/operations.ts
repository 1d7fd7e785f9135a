import { Errno } from '@cephwire/codec'
import { ToolError } from '../tool-error.js'
import { withRbdErrorPrefix, openHead, openPool } from './context.js'
import { layoutOf, quiesceModeOf, sizeOf } from './layout.js'
import type { RbdContext } from './context.js'

/** Runs `rbd create IMAGE --size SIZE`, which creates a format 2 image. */
export async function create(context: RbdContext): Promise<void> {
  const { rbd, target, flags, op } = context
  const { pool, namespace, image = '' } = target
  const [size, layout] = [sizeOf(flags), layoutOf(flags)]
  await openPool(context)
  await withRbdErrorPrefix(
    'rbd: create error',
    rbd.create({ pool, namespace, name: image }, size, { ...layout, ...op })
  )
}

/** Runs `rbd snap create IMAGE@SNAP`, which takes a snapshot of an image. */
export async function createSnapshot(context: RbdContext): Promise<void> {
  const quiesce = quiesceModeOf(context.flags)
  const image = await openHead(context)
  await withRbdErrorPrefix(
    'rbd: failed to create snapshot',
    image.createSnapshot(context.target.snap!, { ...context.op, quiesce })
  )
}

/** Runs `rbd snap protect IMAGE@SNAP`. Fails with EBUSY if the snapshot is already protected. */
export async function protectSnapshot(context: RbdContext): Promise<void> {
  const image = await openHead(context)
  const { snap = '' } = context.target
  if (image.snapshots.some(({ name, protected: isProtected }) => name === snap && isProtected)) {
    throw new ToolError('rbd: snap is already protected', { exitCode: Errno.EBUSY })
  }
  await withRbdErrorPrefix('rbd: protecting snap failed', image.protectSnapshot(snap, context.op))
}
