import { invalidArgumentError } from './target.js'
import type { CreateOptions, Feature } from '@cephwire/rbd'
import type { RbdFlags } from './arguments.js'

const UNITS = 'BKMGTPE'

/**
 * Parses a size such as `10G` into bytes. A number without a suffix is in `unit`, by default MiB.
 * @throws ToolError for an invalid size
 */
export function bytesOf(text: string, flag: string, unit = 'M'): number {
  const [, digits, given] = /^(\d+)(?:([BKMGTPE])i?B?)?$/i.exec(text) ?? []
  const bytes = Number(digits) * 1024 ** UNITS.indexOf((given ?? unit).toUpperCase())
  if (!Number.isSafeInteger(bytes)) throw invalidArgumentError(`the argument for option '${flag}' is invalid`)
  return bytes
}

export function sizeOf({ size }: RbdFlags): number {
  if (size === undefined) throw invalidArgumentError('must specify --size <M/G/T>')
  return bytesOf(size, '--size')
}

/** Returns the layout and features of a new image, as selected by the flags. */
export function layoutOf(flags: RbdFlags): CreateOptions {
  const { objectSize, stripeUnit, stripeCount, dataPool, imageFeature } = flags
  if ((stripeUnit === undefined) !== (stripeCount === undefined)) {
    throw invalidArgumentError('must specify both (or neither) of stripe-unit and stripe-count')
  }
  const order = flags.order === undefined ? undefined : 2 ** Number(flags.order)
  return {
    dataPool,
    objectSize: order ?? (objectSize === undefined ? undefined : bytesOf(objectSize, '--object-size', 'B')),
    stripe:
      stripeUnit === undefined
        ? undefined
        : { unit: bytesOf(stripeUnit, '--stripe-unit', 'B'), count: Number(stripeCount) },
    features: imageFeature?.split(',') as readonly Feature[] | undefined
  }
}
