/*
  Ceph's file layout        src/osdc/Striper.cc

  An image is here whatever is spread over numbered objects: a block image, or a striped object.
*/

/** How the bytes of an image lie in its objects. All in bytes. */
export interface Layout {
  readonly objectSize: number
  /** So many bytes go into one object, the next into the next. */
  readonly unit: number
  /** Objects that are filled at the same time. */
  readonly count: number
}

export interface Extent {
  readonly offset: number
  readonly length: number
}

/** A part of an object, and where it is in the image. */
export interface ObjectExtent extends Extent {
  readonly object: number
  readonly at: number
}

/** Bytes of an image after which the next objects begin. */
export const periodOf = ({ objectSize, count }: Layout): number => objectSize * count

/** Objects that an image of this size can have: src/osdc/Striper.cc, get_num_objects() */
export function countObjects(layout: Layout, size: number): number {
  const { unit, count } = layout
  const rest = size % periodOf(layout)
  // The last ones are not reached.
  const missing = rest === 0 ? 0 : Math.max(0, count - Math.ceil(rest / unit))
  return Math.ceil(size / periodOf(layout)) * count - missing
}

/** The parts of objects that an extent of an image has, in its order: src/osdc/Striper.cc */
export function* toObjects(layout: Layout, { offset, length }: Extent): Generator<ObjectExtent, void, undefined> {
  const { objectSize, unit, count } = layout
  const stripes = objectSize / unit
  for (let at = offset; at < offset + length;) {
    const block = Math.floor(at / unit)
    const stripe = Math.floor(block / count)
    const part = Math.min(unit - (at % unit), offset + length - at)
    const object = Math.floor(stripe / stripes) * count + (block % count)
    yield { object, offset: (stripe % stripes) * unit + (at % unit), length: part, at }
    at += part
  }
}

/** Where a part of an object is in the image. */
export function* toImage(
  { objectSize, unit, count }: Layout,
  object: number,
  { offset, length }: Extent
): Generator<Extent, void, undefined> {
  const stripes = objectSize / unit
  for (let at = offset; at < offset + length;) {
    const part = Math.min(unit - (at % unit), offset + length - at)
    const stripe = Math.floor(object / count) * stripes + Math.floor(at / unit)
    yield { offset: (stripe * count + (object % count)) * unit + (at % unit), length: part }
    at += part
  }
}
