/** Size from which a buffer is passed on as it is, because copying costs more than a separate write. */
const NO_COPY_THRESHOLD_BYTES = 64 * 1024

/**
 * Coalesces runs of adjacent small buffers into single buffers. Large buffers are not copied. A small buffer between two large ones
 * is copied too, since it may be a message's middle section, which the sender may reuse.
 */
export function coalesce(pieces: readonly Uint8Array[]): Uint8Array[] {
  const joined: Uint8Array[] = []
  let from = 0
  for (let i = 0; i <= pieces.length; i++) {
    const piece = pieces[i]
    if (piece !== undefined && piece.length < NO_COPY_THRESHOLD_BYTES) continue
    // All buffers in the range [from, i) are small.
    if (i === from + 1 && pieces.length === 1) joined.push(pieces[from]!)
    else if (i > from) joined.push(join(pieces, from, i))
    if (piece !== undefined) joined.push(piece)
    from = i + 1
  }
  return joined
}

/** Concatenates a range of buffers. Faster than Buffer.concat(), whose argument validation costs more than the copy. */
function join(pieces: readonly Uint8Array[], from: number, to: number): Uint8Array {
  let length = 0
  for (let i = from; i < to; i++) length += pieces[i]!.length
  const bytes = Buffer.allocUnsafe(length)
  for (let i = from, at = 0; i < to; at += pieces[i++]!.length) bytes.set(pieces[i]!, at)
  return bytes
}
