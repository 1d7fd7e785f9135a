/** Returns a Buffer that shares the memory of `bytes`. */
export function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Returns a result as the `encoding` option asks: a string if there is one, otherwise a Buffer that shares the memory. */
export function fromBytes(bytes: Uint8Array, encoding?: null): Buffer
export function fromBytes(bytes: Uint8Array, encoding: BufferEncoding): string
export function fromBytes(bytes: Uint8Array, encoding?: BufferEncoding | null): Buffer | string
export function fromBytes(bytes: Uint8Array, encoding?: BufferEncoding | null): Buffer | string {
  const buffer = toBuffer(bytes)
  return encoding === undefined || encoding === null ? buffer : buffer.toString(encoding)
}
