/** Bytes, or text that stands for its UTF-8: what `fs.writeFile` takes. */
export type BytesLike = string | ArrayBufferView | ArrayBuffer

const utf8 = new TextEncoder()

/**
 * The bytes of what a caller gives as data. They are not copied, unless it is text.
 *
 * @param what names the value in the error
 * @throws TypeError for anything else: callers in JavaScript have no compiler to tell them
 */
export function toBytes(value: BytesLike, what = 'The data'): Uint8Array {
  if (typeof value === 'string') return utf8.encode(value)
  if (!ArrayBuffer.isView(value)) {
    if (Object.prototype.toString.call(value) === '[object ArrayBuffer]') return new Uint8Array(value)
    throw new TypeError(
      `${what} must be a string or a Uint8Array, not ${(value as unknown) === null ? 'null' : typeof value}`
    )
  }
  // Each realm has its own Uint8Array, and tests under Jest run in another one than Buffer's.
  const isBytes = value instanceof Uint8Array || Object.prototype.toString.call(value) === '[object Uint8Array]'
  return isBytes ? (value as Uint8Array) : new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
}

/** A copy in memory of its own, to be kept. `slice()` of a Buffer is a view, and small Buffers keep 8 KiB each. */
export const ownBytes = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes)

/** All pieces, one after the other, in memory of their own: Buffer.concat() takes what other Buffers can read. */
export function concatBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const piece of pieces) {
    bytes.set(piece, at)
    at += piece.length
  }
  return bytes
}

/** The order of std::string, and of memcmp(): the first byte that differs decides. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i]! - b[i]!
  return a.length - b.length
}

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

export function toBase64(bytes: Uint8Array): string {
  let text = ''
  for (let i = 0; i < bytes.length; i += 3) {
    const group = (bytes[i]! << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0)
    for (const shift of [18, 12, 6, 0]) text += DIGITS[(group >> shift) & 63]!
  }
  const missing = (3 - (bytes.length % 3)) % 3
  return text.slice(0, text.length - missing) + '='.repeat(missing)
}
