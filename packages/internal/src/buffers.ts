/** Returns a Buffer that shares the memory of `bytes`. */
export function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Concatenates bytes into a Buffer with an ArrayBuffer of its own. `Buffer.concat()` may use Node's shared pool. */
export function concatBuffers(pieces: readonly Uint8Array[]): Buffer {
  const buffer = Buffer.allocUnsafeSlow(pieces.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const piece of pieces) {
    buffer.set(piece, at)
    at += piece.length
  }
  return buffer
}

/** Copies bytes into a Buffer with an ArrayBuffer of its own. `Buffer.from()` may use Node's shared pool. */
export const copyBuffer = (bytes: Uint8Array): Buffer => concatBuffers([bytes])

/**
 * Returns a part of a reply as a Buffer that the caller may keep or transfer. A part that fills more than half of the reply's
 * memory takes that memory over, so bulk data is not copied. Use `copyBuffer()` if the reply has another reader.
 */
export const ownBuffer = (bytes: Uint8Array): Buffer =>
  2 * bytes.length > bytes.buffer.byteLength ? toBuffer(bytes) : copyBuffer(bytes)

/**
 * Converts bytes according to an `encoding` option: to a string if it is set, otherwise to a Buffer that shares their
 * memory.
 */
export function fromBytes(bytes: Uint8Array, encoding?: null): Buffer
export function fromBytes(bytes: Uint8Array, encoding: BufferEncoding): string
export function fromBytes(bytes: Uint8Array, encoding?: BufferEncoding | null): Buffer | string
export function fromBytes(bytes: Uint8Array, encoding?: BufferEncoding | null): Buffer | string {
  const buffer = toBuffer(bytes)
  return encoding === undefined || encoding === null ? buffer : buffer.toString(encoding)
}

let zeros: Buffer | undefined

/** Returns whether all bytes are zero. */
export function isAllZero(bytes: Uint8Array): boolean {
  zeros ??= Buffer.alloc(64 * 1024)
  for (let at = 0; at < bytes.length; at += zeros.length) {
    if (bytes[at] !== 0) return false
    // Deno checks the ranges of compare() against the wrong buffer, so this compares views.
    const part = bytes.subarray(at, at + zeros.length)
    if (!zeros.subarray(0, part.length).equals(part)) return false
  }
  return true
}

/** Size and alignment of the blocks that `withoutZeroBlocks()` omits. */
const ZERO_BLOCK_BYTES = 64 * 1024

/** Splits an extent of a file at the aligned blocks of 64 KiB that consist of zeros, and yields the other parts as views. */
export function* withoutZeroBlocks(
  offset: number,
  data: Buffer
): Generator<{ readonly offset: number; readonly data: Buffer }, void, undefined> {
  let start = 0
  for (let at = 0, end; at < data.length; at = end) {
    end = at + ZERO_BLOCK_BYTES - ((offset + at) % ZERO_BLOCK_BYTES)
    if (!isAllZero(data.subarray(at, end))) continue
    if (at > start) yield { offset: offset + start, data: data.subarray(start, at) }
    start = end
  }
  if (start < data.length) yield { offset: offset + start, data: data.subarray(start) }
}
