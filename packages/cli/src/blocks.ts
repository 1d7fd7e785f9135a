/**
 * Regroups a stream into blocks of `size` bytes. The last block may be shorter, and empty input yields one empty block.
 */
export async function* blocksOf(
  input: AsyncIterable<Uint8Array>,
  size: number
): AsyncGenerator<Uint8Array, void, undefined> {
  let buffered: Uint8Array[] = []
  let length = 0
  let isFirst = true
  for await (const chunk of input) {
    buffered.push(chunk)
    length += chunk.length
    if (length < size) continue
    const all = buffered.length === 1 ? buffered[0]! : Buffer.concat(buffered)
    let at = 0
    for (; all.length - at >= size; at += size) yield all.subarray(at, at + size)
    isFirst = false
    buffered = [all.subarray(at)]
    length -= at
  }
  if (length > 0 || isFirst) yield Buffer.concat(buffered)
}
