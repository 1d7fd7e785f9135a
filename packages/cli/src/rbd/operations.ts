import { Errno } from '@cephwire/codec'
import { ToolError } from '../tool-error.js'
import { withRbdErrorPrefix, openHead, openPool, snapshotOf } from './context.js'
import { invalidArgumentError, parseSpec } from './target.js'
import type { CreateOptions, Feature } from '@cephwire/rbd'
import type { RbdFlags } from './arguments.js'
import type { RbdContext } from './context.js'

const UNITS = 'BKMGTPE'

/**
 * Parses a size such as `10G` into bytes. A number without a suffix is in `unit`, by default MiB.
 * @throws ToolError for an invalid size
 */
function bytesOf(text: string, flag: string, unit = 'M'): number {
  const [, digits, given] = /^(\d+)(?:([BKMGTPE])i?B?)?$/i.exec(text) ?? []
  const bytes = Number(digits) * 1024 ** UNITS.indexOf((given ?? unit).toUpperCase())
  if (!Number.isSafeInteger(bytes)) throw invalidArgumentError(`the argument for option '${flag}' is invalid`)
  return bytes
}

function sizeOf({ size }: RbdFlags): number {
  if (size === undefined) throw invalidArgumentError('must specify --size <M/G/T>')
  return bytesOf(size, '--size')
}

/** Returns the layout and features of a new image, as selected by the flags. */
function layoutOf(flags: RbdFlags): CreateOptions {
  const { objectSize, stripeUnit, stripeCount, dataPool, imageFeature } = flags
  if ((stripeUnit === undefined) !== (stripeCount === undefined)) {
    throw invalidArgumentError('must specify both (or neither) of stripe-unit and stripe-count')
  }
  return {
    dataPool,
    objectSize: objectSize === undefined ? undefined : bytesOf(objectSize, '--object-size', 'B'),
    stripe:
      stripeUnit === undefined
        ? undefined
        : { unit: bytesOf(stripeUnit, '--stripe-unit', 'B'), count: Number(stripeCount) },
    features: imageFeature?.split(',') as readonly Feature[] | undefined
  }
}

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
  const { target, flags, op } = context
  const { pool = await context.defaultPool(), namespace = '', image = '', snap } = parseSpec(target.path)
  if (snap !== undefined)
    throw invalidArgumentError("destination snapshot name specified for a command that doesn't use it")
  await openPool({ ...context, target: { ...target, pool, namespace } })
  const none = 'rbd: clone error: (2) No such file or directory'
  const snapshot = snapshotOf(await openHead(context), target.snap, none)
  await withRbdErrorPrefix(
    'rbd: clone error',
    snapshot.clone({ pool, namespace, name: image }, { ...layoutOf(flags), ...op })
  )
}
