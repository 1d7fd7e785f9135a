/// <reference types="node" preserve="true" />
/*
  Ceph's file layout        src/osdc/Striper.cc

  In this file, "image" means any byte range that is striped over numbered objects: an RBD image, a striped object or a
  CephFS file.
*/

/** Striping parameters of an RBD image or a striped object: `file_layout_t`. */
export interface Layout {
  /** Maximum size of an object in bytes. */
  readonly objectSize: number
  /** Stripe unit: number of consecutive bytes stored in one object before striping moves on to the next object. */
  readonly stripeUnit: number
  /** Number of objects in an object set. */
  readonly stripeCount: number
}

/** A byte range. */
export interface Extent {
  readonly offset: number
  readonly length: number
}

/** A byte range of an object, with its position in the image. */
export interface ObjectExtent extends Extent {
  /** Index of the object within the image. */
  readonly object: number
  /** Offset of the range in the image. */
  readonly logicalOffset: number
}

/** Returns the striping period: the number of bytes in one object set. */
export const periodOf = ({ objectSize, stripeCount }: Layout): number => objectSize * stripeCount

/** Returns the number of objects in a fully allocated image of `size` bytes: `Striper::get_num_objects()`. */
export function countObjects(layout: Layout, size: number): number {
  const { stripeUnit, stripeCount } = layout
  const rest = size % periodOf(layout)
  // A last object set that ends within its first stripe does not use all of its objects.
  const missing = rest === 0 ? 0 : Math.max(0, stripeCount - Math.ceil(rest / stripeUnit))
  return Math.ceil(size / periodOf(layout)) * stripeCount - missing
}

/** Maps a range of an image to ranges of objects, in order: `Striper::file_to_extents()` */
export function* toObjects(
  { objectSize, stripeUnit, stripeCount }: Layout,
  { offset, length }: Extent
): Generator<ObjectExtent, void, undefined> {
  const stripes = objectSize / stripeUnit
  for (let at = offset; at < offset + length;) {
    const block = Math.floor(at / stripeUnit)
    const stripe = Math.floor(block / stripeCount)
    const part = Math.min(stripeUnit - (at % stripeUnit), offset + length - at)
    const object = Math.floor(stripe / stripes) * stripeCount + (block % stripeCount)
    yield { object, offset: (stripe % stripes) * stripeUnit + (at % stripeUnit), length: part, logicalOffset: at }
    at += part
  }
}

/** Maps a range of an object to ranges of the image: `Striper::extent_to_file()` */
export function* toImage(
  { objectSize, stripeUnit, stripeCount }: Layout,
  object: number,
  { offset, length }: Extent
): Generator<Extent, void, undefined> {
  const stripes = objectSize / stripeUnit
  for (let at = offset; at < offset + length;) {
    const part = Math.min(stripeUnit - (at % stripeUnit), offset + length - at)
    const stripe = Math.floor(object / stripeCount) * stripes + Math.floor(at / stripeUnit)
    yield { offset: (stripe * stripeCount + (object % stripeCount)) * stripeUnit + (at % stripeUnit), length: part }
    at += part
  }
}

/** Returns the size in bytes of an object of a fully allocated image of `size` bytes: `Striper::object_truncate_size()`. */
export function objectSizeAt(layout: Layout, object: number, size: number): number {
  const { objectSize, stripeUnit, stripeCount } = layout
  const inSet = size - Math.floor(object / stripeCount) * periodOf(layout)
  if (inSet <= 0) return 0
  if (inSet >= periodOf(layout)) return objectSize
  const stripe = stripeUnit * stripeCount
  const inLastUnit = (inSet % stripe) - (object % stripeCount) * stripeUnit
  return Math.floor(inSet / stripe) * stripeUnit + Math.min(Math.max(inLastUnit, 0), stripeUnit)
}

/** The last truncation of a CephFS file or of one of its objects: `truncate_seq` and `truncate_size`. */
export interface Truncation {
  /** Sequence number, which the MDS increments at each truncation. */
  readonly seq: number
  /** Size in bytes that was left; 2⁶⁴ − 1 if there has been no truncation. */
  readonly size: bigint
}

/** The `size` of a {@link Truncation} if there has been none. */
export const NEVER_TRUNCATED = 2n ** 64n - 1n

/** Converts the truncation of a file to that of one of its objects, for the option `truncation` of `Pool#with()`. */
export const objectTruncation = (layout: Layout, object: number, { seq, size }: Truncation): Truncation => ({
  seq,
  size: size === NEVER_TRUNCATED ? size : BigInt(objectSizeAt(layout, object, Number(size)))
})
