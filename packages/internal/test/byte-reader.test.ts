import { ByteReader } from '@cephwire/internal/streams'
import { expect } from 'chai'

const readerOf = (...chunks: number[][]): ByteReader =>
  new ByteReader(() => Promise.resolve(chunks.length === 0 ? undefined : Uint8Array.from(chunks.shift()!)))

describe('ByteReader', () => {
  it('ByteReader fills a buffer across chunks, also empty ones, and reads short only at the end', async () => {
    const [reader, into] = [readerOf([1], [], [2, 3, 4], [5]), new Uint8Array(3)]
    expect([await reader.readUpTo(into), ...into]).to.deep.equal([3, 1, 2, 3])
    expect([await reader.readUpTo(into), ...into.subarray(0, 2)]).to.deep.equal([2, 4, 5])
    expect([await reader.readUpTo(into), reader.position]).to.deep.equal([0, 5])
  })

  it('ByteReader returns buffered bytes without waiting, and consumes nothing if there are too few', async () => {
    const reader = readerOf([1, 2, 3])
    await reader.readUpTo(new Uint8Array(1))
    expect([reader.readBuffered(3), reader.readBuffered(2)]).to.deep.equal([undefined, Uint8Array.of(2, 3)])
  })

  it('ByteReader lets the source read directly into the unfilled part of the buffer', async () => {
    let value = 0
    const into = new Uint8Array(3)
    await new ByteReader(rest => Promise.resolve(rest.fill(++value).subarray(0, 2))).readUpTo(into)
    expect([...into]).to.deep.equal([1, 1, 2])
  })

  it('take() returns a view of a chunk that has all the bytes, joins chunks, and is short only at the end', async () => {
    const chunks = [Uint8Array.of(1, 2, 3), Uint8Array.of(4, 5), Uint8Array.of(6)]
    const remaining = [...chunks]
    const reader = new ByteReader(() => Promise.resolve(remaining.shift()))
    const first = await reader.take(2)
    expect(first.buffer).to.equal(chunks[0]!.buffer)
    const parts = [first, await reader.take(3), await reader.take(2), await reader.take(1)]
    expect(parts.map(part => [...part])).to.deep.equal([[1, 2], [3, 4, 5], [6], []])
  })
})
