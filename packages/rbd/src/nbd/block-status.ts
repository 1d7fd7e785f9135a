/*
  Metadata contexts and block status         doc/proto.md of NBD; docs/interop/nbd.rst of QEMU
*/
import { MAX_STRING_BYTES } from './protocol.js'
import type { Extent } from '@cephwire/rados/layout'
import type { BlockDevice, ExtentLister } from './device.js'
import type { Descriptor } from './protocol.js'

/** A metadata context: a list of extents, and the status flags of the bytes inside and outside of them. */
export interface MetaContext {
  readonly name: string
  readonly list: ExtentLister
  readonly inside: number
  readonly outside: number
}

const STATE_HOLE = 1
const STATE_ZERO = 2
const STATE_DIRTY = 1

const SECTOR_BYTES = 512
/**
 * Maximum number of descriptors per metadata context in one reply. The client sends another request for the rest of the
 * range.
 */
export const MAX_DESCRIPTORS = 8192
/** Factor by which a block status scan enlarges its range until it finds the end of the first descriptor. */
const SCAN_GROWTH = 8

/** Returns the metadata contexts that a block device currently offers. */
export function metaContextsOf(device: BlockDevice): readonly MetaContext[] {
  const bitmaps = [...device.dirtyBitmaps()].map(([name, list]) => ({
    name: `qemu:dirty-bitmap:${name}`,
    list,
    inside: STATE_DIRTY,
    outside: 0
  }))
  return [
    { name: 'base:allocation', list: device.listAllocated, inside: 0, outside: STATE_HOLE | STATE_ZERO },
    ...bitmaps.filter(({ name }) => isProtocolString(name))
  ]
}

/** Returns whether NBD can carry a string: valid UTF-8 without NUL, within the size limit. */
export function isProtocolString(text: string): boolean {
  const bytes = Buffer.from(text)
  return bytes.length <= MAX_STRING_BYTES && !bytes.includes(0) && bytes.toString() === text
}

interface StatusQuery {
  /** Requested range, which is not empty. */
  readonly range: Extent
  /** Whether the client wants only the first descriptor: REQ_ONE. */
  readonly onlyFirst: boolean
  readonly device: Pick<BlockDevice, 'size' | 'extentGranularity'>
  readonly signal: AbortSignal
}

/**
 * Returns block status descriptors for a range, or for a prefix of it. Extents are rounded outwards to sector
 * boundaries, so a sector that contains any data is not a hole, and a partially changed sector is dirty.
 */
export async function blockStatus(
  { list, inside, outside }: MetaContext,
  { range, onlyFirst, device, signal }: StatusQuery
): Promise<readonly Descriptor[]> {
  const end = range.offset + range.length
  const limit = onlyFirst ? 1 : MAX_DESCRIPTORS
  const descriptors: { length: number; flags: number }[] = []
  let described = range.offset

  /**
   * Extends the list of descriptors up to an offset. Collects one descriptor more than the limit, which proves that the
   * earlier descriptors are complete.
   */
  function describe(upTo: number, flags: number): void {
    const length = Math.min(upTo, end) - described
    if (length <= 0 || descriptors.length > limit) return
    const last = descriptors.at(-1)
    if (last?.flags === flags) last.length += length
    else descriptors.push({ length, flags })
    described += length
  }

  // QEMU asks for only the first descriptor of multi-gigabyte ranges. Scanning each range fully would take quadratic
  // time.
  let step = onlyFirst ? device.extentGranularity : Infinity
  for (; described < end && descriptors.length <= limit; step *= SCAN_GROWTH) {
    const start = roundDown(described)
    const stop = roundUp(Math.min(end, start + step))
    // Always finish the iteration, because only its last step detects that the snapshot was removed concurrently.
    for await (const { offset, length } of list(
      { offset: start, length: Math.min(stop, device.size) - start },
      signal
    )) {
      describe(roundDown(offset), outside)
      describe(roundUp(offset + length), inside)
    }
    describe(stop, outside)
  }
  return descriptors.slice(0, limit)
}

const roundDown = (offset: number): number => offset - (offset % SECTOR_BYTES)
const roundUp = (offset: number): number => roundDown(offset + SECTOR_BYTES - 1)
