import { expect } from 'chai'
import { ChunkWriter } from '../../src/file/chunk-writer.js'
import { dataOf } from '../../src/file/file-io.js'
import { errorOf, MiB, track } from '../support/scripted.js'

const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

describe('chunks', () => {
  it('a ChunkWriter coalesces small pieces up to the object boundaries, and the caller may reuse its buffer', async () => {
    const chunks: [position: number, data: Buffer][] = []
    const writer = new ChunkWriter(MiB, (data, position) => Promise.resolve(chunks.push([position, Buffer.from(data)])))
    const piece = Buffer.alloc(50_000)
    for (let i = 0; i < 200; i++) await writer.add(piece.fill(i))
    await writer.finish()
    expect(chunks.map(([position]) => position)).to.deep.equal([MiB, 4 * MiB, 8 * MiB])
    const expected = Buffer.concat(Array.from({ length: 200 }, (_, i) => Buffer.alloc(50_000, i)))
    expect(Buffer.concat(chunks.map(([, data]) => data)).equals(expected)).to.equal(true)
  })

  it('a ChunkWriter writes the data of a source that pauses', async () => {
    const writer = new ChunkWriter(0, () => Promise.resolve())
    await writer.add(Buffer.from('line'))
    await turn()
    expect(writer.bytesWritten).to.equal(4)
  })

  it('a ChunkWriter takes no more data while four chunks are in flight', async () => {
    let writes = 0
    const writer = new ChunkWriter(0, () => new Promise(() => writes++))
    const adding = track(writer.add(Buffer.allocUnsafe(17 * MiB)))
    await turn()
    expect([writes, adding.state]).to.deep.equal([4, 'pending'])
  })

  it('a ChunkWriter reports a failed write at its end', async () => {
    const error = new Error('full')
    const writer = new ChunkWriter(0, () => Promise.reject(error))
    await writer.add(Buffer.from('line'))
    expect(await errorOf(writer.finish())).to.equal(error)
  })

  it('a sparse read omits aligned blocks of zeros, and keeps the zeros beside data', () => {
    const block = 65_536
    const data = Buffer.alloc(4 * block)
    data[0] = data[3 * block] = 1
    const parts = dataOf({ offset: 10, length: data.length, extents: [{ offset: 10, data }], isShort: false })
    expect(Array.from(parts, part => [part.offset, part.data.length])).to.deep.equal([
      [10, block - 10],
      [3 * block, block]
    ])
  })
})
