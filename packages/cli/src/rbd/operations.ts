import { Errno } from '@cephwire/codec'
import { ToolError } from '../tool-error.js'
import { withRbdErrorPrefix, openHead, openPool, snapshotOf } from './context.js'
import { layoutOf, sizeOf } from './layout.js'
import { imageSpecOf, invalidArgumentError } from './target.js'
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

/** Runs `rbd resize IMAGE --size SIZE`, which grows an image. Shrinking is rejected with EINVAL. */
export async function resize(context: RbdContext): Promise<void> {
  const size = sizeOf(context.flags)
  const image = await openHead(context)
  const exitCode = Errno.EINVAL
  if (size === image.size) throw new ToolError('rbd: new size is equal to original size ', { exitCode })
  if (size < image.size) throw new ToolError('rbd: cephwire does not shrink images', { exitCode })
  await withRbdErrorPrefix('rbd: resize error', image.resize(size, context.op))
}

/** Runs `rbd snap create IMAGE@SNAP`, which takes a snapshot of an image. */
export async function createSnapshot(context: RbdContext): Promise<void> {
  const { skipQuiesce, ignoreQuiesceError } = context.flags
  if (skipQuiesce && ignoreQuiesceError)
    throw invalidArgumentError('ignore-quiesce-error cannot be used together with skip-quiesce')
  const quiesce = skipQuiesce ? 'skip' : ignoreQuiesceError ? 'ignore-error' : 'required'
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

/** Runs `rbd clone IMAGE@SNAP CLONE`, which creates a copy-on-write clone of a snapshot. */
export async function clone(context: RbdContext): Promise<void> {
  const { target, destination, flags, op } = context
  await openPool({ ...context, target: destination })
  const none = 'rbd: clone error: (2) No such file or directory'
  const snapshot = snapshotOf(await openHead(context), target.snap, none)
  await withRbdErrorPrefix('rbd: clone error', snapshot.clone(imageSpecOf(destination), { ...layoutOf(flags), ...op }))
}
