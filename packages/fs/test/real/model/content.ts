/*
  The content of a file in the model, and its comparison with what a client has read.
*/
export function truncated(content: Buffer, size: number): Buffer {
  const result = Buffer.alloc(size)
  content.copy(result)
  return result
}

export function written(content: Buffer, offset: number, data: Buffer): Buffer {
  const result = truncated(content, Math.max(content.length, offset + data.length))
  data.copy(result, offset)
  return result
}

/** Returns the data of a write. It has no zeros, so that a lost write differs from a hole. */
export function dataOf(tag: number, length: number): Buffer {
  return Buffer.alloc(
    length,
    Uint8Array.from({ length: 251 }, (_, i) => 1 + ((tag + i * (1 + (tag % 250))) % 251))
  )
}

/** Throws unless `actual` equals `expected`. Both start at `offset` of the file. */
export function verifyEqual(what: string, actual: Buffer, expected: Buffer, offset = 0): void {
  if (actual.equals(expected)) return
  if (actual.length !== expected.length) throw new Error(`${what} has ${actual.length} bytes, not ${expected.length}`)
  const at = actual.findIndex((byte, i) => byte !== expected[i])
  const end = actual.findLastIndex((byte, i) => byte !== expected[i]) + 1
  throw new Error(
    `${what} has ${actual[at]!} at offset ${offset + at}, not ${expected[at]!}; right from ${offset + end}`
  )
}

/**
 * Throws unless a change that was interrupted can have left `actual`: its size is between those of the versions, and
 * each byte is that of one version. An acknowledged write is in all versions, so it cannot be missing.
 */
export function verifyBetween(what: string, actual: Buffer, versions: readonly Buffer[]): void {
  const sizes = versions.map(({ length }) => length)
  if (actual.length < Math.min(...sizes) || actual.length > Math.max(...sizes)) {
    throw new Error(`${what} has ${actual.length} bytes, not between ${sizes.join(' and ')}`)
  }
  const at = actual.findIndex((byte, i) => versions.every(version => byte !== (version[i] ?? 0)))
  if (at >= 0) throw new Error(`${what} has ${actual[at]!} at offset ${at}, which no version has`)
}
