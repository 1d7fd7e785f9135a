/** Pieces from this size on are not copied to join others: handling them alone costs less. */
const LARGE_BYTES = 64 * 1024

/** Copies small neighbours into one buffer, and leaves other pieces as they are. */
export function joinSmall(pieces: readonly Uint8Array[]): Uint8Array[] {
  const joined: Uint8Array[] = []
  let from = 0
  for (let i = 0; i <= pieces.length; i++) {
    const piece = pieces[i]
    if (piece !== undefined && piece.length < LARGE_BYTES) continue
    // Up to here all are small.
    if (i === from + 1) joined.push(pieces[from]!)
    else if (i > from) joined.push(join(pieces, from, i))
    if (piece !== undefined) joined.push(piece)
    from = i + 1
  }
  return joined
}

/** Buffer.concat() checks each piece, which takes longer than to copy it. */
function join(pieces: readonly Uint8Array[], from: number, to: number): Uint8Array {
  let length = 0
  for (let i = from; i < to; i++) length += pieces[i]!.length
  const bytes = Buffer.allocUnsafe(length)
  for (let i = from, at = 0; i < to; at += pieces[i++]!.length) bytes.set(pieces[i]!, at)
  return bytes
}
