/*
  How a striped object is stored        src/libradosstriper/RadosStriperImpl.cc

  Its bytes are in the objects NAME.0000000000000000, NAME.0000000000000001 and so on. The first one always exists, and its
  attributes have the layout and the size, in decimal. The others may be short or missing: that is a hole.
*/
import { decodeByteString } from '@cephwire/codec'
import { StriperFormatError } from '../errors.js'
import { countObjects } from '../layout.js'
import type { ObjectRef } from '../errors.js'
import type { Layout } from '../layout.js'

export const SIZE = 'striper.size'
export const LOCK = 'striper.lock'
/** Everybody who shares the lock has to give this tag. */
export const SHARED_TAG = 'Tag'

export const layoutAttributes = {
  objectSize: 'striper.layout.object_size',
  stripeUnit: 'striper.layout.stripe_unit',
  stripeCount: 'striper.layout.stripe_count'
} as const satisfies Record<keyof Layout, string>

/** Whether an attribute belongs to the format, and not to the user. */
export const isInternal = (attribute: string): boolean =>
  [SIZE, `lock.${LOCK}`, ...Object.values(layoutAttributes)].includes(attribute)

/** CEPH_MIN_STRIPE_UNIT */
const MIN_UNIT = 65_536
/** Removing takes a request for each object, so a garbled size must not stand for billions. */
const MAX_OBJECTS = 2 ** 24

/** What the first object says about all of them. */
export interface Header {
  readonly layout: Layout
  readonly size: number
}

/** @throws TypeError */
export function oidOf(name: string, object: number): string {
  if (typeof name !== 'string') throw new TypeError(`The name must be a string, not ${typeof name}`)
  return `${name}.${object.toString(16).padStart(16, '0')}`
}

/** The name of the striped object that begins with this object; undefined for other objects. */
export const nameOf = (oid: string): string | undefined => /^(.+)\.0{16}$/s.exec(oid)?.[1]

export const isTooLarge = ({ layout, size }: Header): boolean =>
  !Number.isSafeInteger(size) || countObjects(layout, size) > MAX_OBJECTS

/** The first field that libradosstriper cannot work with, and what it should be. */
export function mistakeIn(layout: Layout): readonly [field: keyof Layout, expected: string] | undefined {
  for (const field of ['objectSize', 'stripeUnit', 'stripeCount'] as const) {
    const value = layout[field]
    if (!Number.isInteger(value) || value < 1 || value >= 2 ** 31) return [field, 'a whole number from 1 to 2147483647']
    if (field !== 'stripeCount' && value % MIN_UNIT !== 0) return [field, `a multiple of ${MIN_UNIT}`]
  }
  return layout.stripeUnit > layout.objectSize ? ['stripeUnit', 'at most the size of an object'] : undefined
}

/** @throws StriperFormatError */
export function parseHeader(attributes: ReadonlyMap<string, Uint8Array>, place: ObjectRef): Header {
  const numberIn = (attribute: string): number => {
    const bytes = attributes.get(attribute)
    if (bytes === undefined) throw new StriperFormatError(place, attribute, 'is missing')
    const text = decodeByteString(bytes)
    if (/^\d{1,20}$/.test(text)) return Number(text)
    throw new StriperFormatError(place, attribute, 'is not a whole number')
  }
  const objectSize = numberIn(layoutAttributes.objectSize)
  const stripeUnit = numberIn(layoutAttributes.stripeUnit)
  const stripeCount = numberIn(layoutAttributes.stripeCount)
  const mistake = mistakeIn({ objectSize, stripeUnit, stripeCount })
  if (mistake !== undefined) throw new StriperFormatError(place, layoutAttributes[mistake[0]], `must be ${mistake[1]}`)
  // libradosstriper takes a unit that does not divide the object. With stripes, the rest of the object stays unused.
  const rest = objectSize % stripeUnit
  const layout =
    stripeCount === 1 && rest > 0
      ? { objectSize, stripeUnit: objectSize, stripeCount }
      : { objectSize: objectSize - rest, stripeUnit, stripeCount }
  const header = { layout, size: numberIn(SIZE) }
  if (isTooLarge(header)) throw new StriperFormatError(place, SIZE, 'is too large')
  return header
}
