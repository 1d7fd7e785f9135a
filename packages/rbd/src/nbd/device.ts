import type { Extent } from '@cephwire/rados'

/** Lists extents within a range, in ascending order. The result is valid only if the iteration ends without an error. */
export type ExtentLister = (range: Extent, signal: AbortSignal) => AsyncIterable<Extent> | Iterable<Extent>

/**
 * The storage behind an NBD export, shared by all connections. It has no write-back cache: a write, discard or zeroing
 * is durable and visible to all reads once it has resolved. The server relies on that for FUA and multi-conn.
 */
export interface BlockDevice {
  /** Current size of the block device in bytes. Existing NBD connections keep the size that they negotiated. */
  readonly size: number
  /**
   * Minimum useful length in bytes of a range whose extents are listed. Listing the extents of a shorter range costs
   * just as much.
   */
  readonly extentGranularity: number
  /** Reads exactly `into.length` bytes at `offset`, or rejects. */
  read(into: Uint8Array, offset: number, signal: AbortSignal): Promise<void>
  write(data: Uint8Array, offset: number): Promise<void>
  discard(range: Extent): Promise<void>
  /** Zeroes a range, and may deallocate it. */
  writeZeroes(range: Extent): Promise<void>
  flush(): Promise<void>
  /** Lists the allocated extents. All other bytes read as zeros. */
  readonly listAllocated: ExtentLister
  /**
   * Returns the dirty bitmaps by name. Each bitmap lists the extents that may have changed; all other bytes are
   * unchanged.
   */
  dirtyBitmaps(): ReadonlyMap<string, ExtentLister>
}
