/** Size of the pieces in which a narrow link carries a write. */
const PIECE_BYTES = 32 * 1024

/** The part of a Transport of the messenger that a narrow link slows down. */
interface Sender {
  write(bytes: Uint8Array): Promise<void>
}

/** Limits the rate at which a transport sends, by the given clock. Returns the same transport. */
export function narrow<T extends Sender>(
  transport: T,
  bytesPerSecond: number,
  clock: { sleep(millis: number): Promise<void> }
): T {
  const write = transport.write.bind(transport)
  transport.write = async bytes => {
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
      const piece = bytes.subarray(at, at + PIECE_BYTES)
      if (piece.length === PIECE_BYTES) await clock.sleep((1000 * PIECE_BYTES) / bytesPerSecond)
      await write(piece)
    }
  }
  return transport
}
