import { errnoNumber } from '@cephwire/codec'
import { RadosFailure } from '../rados/failure.js'
import { explained, openHead, openPool, snapshotOf } from './job.js'
import { invalid, parseSpec } from './target.js'
import type { CreateOptions, Feature } from '@cephwire/rbd'
import type { RbdFlags } from './arguments.js'
import type { Job } from './job.js'

const UNITS = 'BKMGTPE'

/** `10G`, and without a unit megabytes unless said. @throws RadosFailure */
function bytesOf(text: string, flag: string, unit = 'M'): number {
  const [, digits, given] = /^(\d+)(?:([BKMGTPE])i?B?)?$/i.exec(text) ?? []
  const bytes = Number(digits) * 1024 ** UNITS.indexOf((given ?? unit).toUpperCase())
  if (!Number.isSafeInteger(bytes)) throw invalid(`the argument for option '${flag}' is invalid`)
  return bytes
}

function sizeOf({ size }: RbdFlags): number {
  if (size === undefined) throw invalid('must specify --size <M/G/T>')
  return bytesOf(size, '--size')
}

/** How the objects of a new image are made. */
function layoutOf(flags: RbdFlags): CreateOptions {
  const { objectSize, stripeUnit, stripeCount, dataPool, imageFeature } = flags
  if ((stripeUnit === undefined) !== (stripeCount === undefined)) {
    throw invalid('must specify both (or neither) of stripe-unit and stripe-count')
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

/** `create IMAGE --size SIZE` */
export async function create(job: Job): Promise<void> {
  const { rbd, target, flags, op } = job
  const { pool, namespace, image = '' } = target
  const [size, layout] = [sizeOf(flags), layoutOf(flags)]
  await openPool(job)
  await explained('rbd: create error', rbd.create({ pool, namespace, name: image }, size, { ...layout, ...op }))
}

/** `resize IMAGE --size SIZE`: only to a larger size */
export async function resize(job: Job): Promise<void> {
  const size = sizeOf(job.flags)
  const image = await openHead(job)
  const exitCode = errnoNumber('EINVAL')!
  if (size === image.size) throw new RadosFailure('rbd: new size is equal to original size ', { exitCode })
  if (size < image.size) throw new RadosFailure('rbd: cephwire does not shrink images', { exitCode })
  await explained('rbd: resize error', image.resize(size, job.op))
}

/** `snap create IMAGE@SNAP` */
export async function createSnapshot(job: Job): Promise<void> {
  const { skipQuiesce, ignoreQuiesceError } = job.flags
  if (skipQuiesce && ignoreQuiesceError) throw invalid('ignore-quiesce-error cannot be used together with skip-quiesce')
  const quiesce = skipQuiesce ? 'skip' : ignoreQuiesceError ? 'ignore-error' : 'required'
  const image = await openHead(job)
  await explained('rbd: failed to create snapshot', image.createSnapshot(job.target.snap!, { ...job.op, quiesce }))
}

/** `snap protect IMAGE@SNAP` */
export async function protectSnapshot(job: Job): Promise<void> {
  const image = await openHead(job)
  const { snap = '' } = job.target
  if (image.snapshots.some(({ name, protected: isProtected }) => name === snap && isProtected)) {
    throw new RadosFailure('rbd: snap is already protected', { exitCode: errnoNumber('EBUSY')! })
  }
  await explained('rbd: protecting snap failed', image.protectSnapshot(snap, job.op))
}

/** `clone IMAGE@SNAP IMAGE` */
export async function clone(job: Job): Promise<void> {
  const { target, flags, op } = job
  const { pool = await job.defaultPool(), namespace = '', image = '', snap } = parseSpec(target.path)
  if (snap !== undefined) throw invalid("destination snapshot name specified for a command that doesn't use it")
  await openPool({ ...job, target: { ...target, pool, namespace } })
  const none = 'rbd: clone error: (2) No such file or directory'
  const snapshot = snapshotOf(await openHead(job), target.snap, none)
  await explained('rbd: clone error', snapshot.clone({ pool, namespace, name: image }, { ...layoutOf(flags), ...op }))
}
