/*
  A process-wide pool of large receive buffers. Reusing them spares the garbage collector most of its work in bulk reads.
*/

/** Minimum size of a pooled buffer. Smaller buffers are cheaper to allocate than to pool. */
const MIN_POOLED_BYTES = 64 * 1024
/** Capacity of the buffer pool in bytes. An export returns most of its read-ahead at once. */
const MAX_POOLED_BYTES = 32 * 1024 * 1024

/** Buffers that hold a single message, and may therefore return to the pool. */
const releasable = new WeakSet<ArrayBufferLike>()
/** Free buffers, oldest first. */
const free: ArrayBufferLike[] = []

/** Returns `length` bytes of uninitialized memory, from the pool if possible. Zeroing would cost as much as a copy. */
export function acquireBuffer(length: number): Uint8Array {
  // A caller that keeps the bytes keeps the whole buffer, so the buffer must not be much larger.
  const fit = free.findLastIndex(({ byteLength }) => byteLength >= length && byteLength <= 1.25 * length)
  if (fit < 0) return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length)
  // The excess would show the end of an earlier message to the receiver of this one.
  return new Uint8Array(free.splice(fit, 1)[0]!).fill(0, length).subarray(0, length)
}

/**
 * Allows a buffer from `acquireBuffer()` to be returned to the buffer pool later. Call it only if the buffer holds a
 * single message.
 */
export function markReleasable({ buffer, length }: Uint8Array): void {
  if (length >= MIN_POOLED_BYTES && length <= MAX_POOLED_BYTES) releasable.add(buffer)
}

/**
 * Returns the buffer of a received message to the buffer pool. The caller must not keep a view of it. Does nothing
 * unless `markReleasable()` was called for the buffer.
 */
export function releaseBuffer({ buffer }: Uint8Array): void {
  if (!releasable.delete(buffer)) return
  free.push(buffer)
  while (free.reduce((sum, { byteLength }) => sum + byteLength, 0) > MAX_POOLED_BYTES) free.shift()
}
