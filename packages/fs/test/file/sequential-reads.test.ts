import { Cap, CapOp, SessionOp } from '@cephwire/messages/internal/mds'
import { SessionResetError } from '@cephwire/messenger'
import { expect } from 'chai'
import { capOf, file, MiB, READ_WRITE, track, useScenes } from '../support/scripted.ts'
import type { FileHandle } from '../../src/index.ts'
import type { Scene } from '../support/scripted.ts'

const CACHING = READ_WRITE | Cap.FileCache
const BLOCK = 4096
const SIZE = 2 * MiB
const size = BigInt(SIZE)

describe('small sequential reads of a file handle', () => {
  const start = useScenes()

  async function open(caps = CACHING): Promise<{ scene: Scene; handle: FileHandle }> {
    const scene = await start()
    const override: Scene['mds']['override'] = ({ path }) =>
      path.path.endsWith('file') || path.ino === file().ino
        ? { inode: file({ size, cap: capOf({ caps }) }) }
        : undefined
    scene.mds.override = override
    scene.onConnect = mds => (mds.override = override)
    scene.osds.content = Buffer.alloc(SIZE, 'a')
    return { scene, handle: await scene.fs.open('/file', 'r+') }
  }

  /** Reads blocks at the current position, and returns the distinct characters in them. */
  async function readBlocks(handle: FileHandle, count: number): Promise<string> {
    let text = ''
    for (let i = 0; i < count; i++) text += (await handle.read(Buffer.alloc(BLOCK))).buffer.toString()
    return [...new Set(text)].join('')
  }

  it('reads of any size, also concurrent ones, get the bytes of the file from a few ops', async () => {
    const { scene, handle } = await open()
    scene.osds.content = Buffer.from(Uint32Array.from({ length: SIZE / 4 }, (_, i) => i).buffer)
    const parts: Buffer[] = []
    for (let position = 0, batch = 1; position < SIZE; batch = (batch % 20) + 1) {
      const reads = Array.from({ length: batch }, (_, i) => {
        const length = 1 + 997 * i
        position += length
        return handle.read(Buffer.alloc(length), { position: position - length })
      })
      for (const { buffer, bytesRead } of await Promise.all(reads)) parts.push(buffer.subarray(0, bytesRead))
    }
    expect(Buffer.concat(parts).equals(scene.osds.content)).to.equal(true)
    expect(scene.osds.ops).to.have.length.below(15)
  })

  it('the ops for concurrent reads are all sent before the first reply', async () => {
    const { scene, handle } = await open()
    scene.osds.holdsReads = true
    const length = MiB / 4
    for (let position = 0; position < SIZE; position += length) track(handle.read(Buffer.alloc(length), { position }))
    await scene.settle()
    expect(scene.osds.ops).to.have.length(SIZE / length)
  })

  it('without Fc, each read is an op', async () => {
    const { scene, handle } = await open(READ_WRITE)
    await readBlocks(handle, 10)
    expect(scene.osds.ops).to.have.length(10)
  })

  it('pairs of reads, and reads that alternate with writes, start no read-ahead', async () => {
    const { scene, handle } = await open()
    for (const position of [0, 1, 10, 11, 20, 21]) await handle.read(Buffer.alloc(1), { position })
    for (let position = 30; position < 35; position++) {
      await handle.read(Buffer.alloc(1), { position })
      expect(scene.client.readAheadCount).to.equal(0)
      await handle.write('x', position)
    }
  })

  it('short runs of reads between seeks start one read-ahead, and a long run starts the next', async () => {
    const { scene, handle } = await open()
    for (let run = 1; run <= 10; run++) {
      for (let i = 0; i < 4; i++) await handle.read(Buffer.alloc(BLOCK), { position: (run * 10 + i) * BLOCK })
    }
    expect(scene.osds.ops).to.have.length(3 + 9 * 4)
    await readBlocks(handle, 256)
    expect(scene.osds.ops).to.have.length.below(3 + 9 * 4 + 64 + 10)
  })

  it('a reader that has let a read-ahead expire does not start another one at once', async () => {
    const { scene, handle } = await open()
    await readBlocks(handle, 3)
    await scene.settle(1000)
    await readBlocks(handle, 10)
    expect(scene.client.readAheadCount).to.equal(0)
  })

  const changes: Readonly<Record<string, (scene: Scene) => unknown>> = {
    'a revoke of Fc': ({ mds }) => mds.caps(CapOp.Revoke, { caps: READ_WRITE, size }),
    'a revoke of Fr': ({ mds }) => mds.caps(CapOp.Revoke, { caps: CACHING & ~Cap.FileRd, size }),
    'a truncation': ({ mds }) => mds.caps(CapOp.Trunc, { truncateSeq: 2, truncateSize: 0n, size }),
    'a write through another handle': async ({ fs }) => (await fs.open('/file', 'r+')).write('b', 0),
    'a stale session': ({ mds }) => mds.session(SessionOp.Stale),
    'a lost session': ({ mds }) => mds.destroy(Object.create(SessionResetError.prototype) as Error),
    'an export of the cap': ({ mds }) => mds.caps(CapOp.Export),
    'a failover': scene => scene.failOver(),
    'a pause of a second': scene => scene.settle(1000)
  }
  for (const [what, change] of Object.entries(changes)) {
    it(`read-ahead is dropped at ${what}, although Fc is granted again before the next read`, async () => {
      const { scene, handle } = await open()
      await readBlocks(handle, 3)
      scene.osds.content = Buffer.alloc(SIZE, 'b')
      expect(await readBlocks(handle, 1), 'the data that was read ahead').to.equal('a')
      await change(scene)
      await scene.settle()
      await scene.settle()
      expect(scene.client.readAheadCount).to.equal(0)
      scene.mds.caps(CapOp.Grant, { caps: CACHING, size, seq: 3 })
      const reading = track(readBlocks(handle, 5))
      await scene.settle()
      await scene.settle()
      expect(reading).to.deep.equal({ state: 'resolved', value: 'b' })
    })
  }

  it('nothing is read ahead while a write is in flight', async () => {
    const { scene, handle } = await open()
    scene.osds.holdsWrites = true
    track(handle.write('b', 10 * BLOCK))
    await scene.settle()
    await readBlocks(handle, 5)
    expect(scene.client.readAheadCount).to.equal(0)
  })

  it('a revoke does not wait for read-ahead in flight', async () => {
    const { scene, handle } = await open()
    await readBlocks(handle, MiB / 2 / BLOCK)
    scene.osds.holdsReads = true
    const before = scene.osds.ops.length
    track(readBlocks(handle, 1))
    await scene.settle()
    expect(scene.osds.ops).to.have.length.above(before)
    scene.mds.caps(CapOp.Revoke, { caps: Cap.Pin, size })
    await scene.settle()
    expect(scene.mds.updates.at(-1)).to.include({ seq: 2, caps: Cap.Pin })
  })

  it('a read that waits for read-ahead ends at its own timeout, and its buffer stays untouched', async () => {
    const { scene, handle } = await open()
    await readBlocks(handle, 2)
    scene.osds.holdsReads = true
    const buffer = Buffer.alloc(BLOCK)
    const reading = track(handle.read(buffer, { timeout: 100 }))
    await scene.settle()
    await scene.settle(200)
    expect(reading.error).to.include({ name: 'CephFsTimeoutError', reason: 'osd' })
    scene.osds.holdsReads = false
    scene.osds.ops.at(-1)!.complete()
    await scene.settle()
    expect(buffer.equals(Buffer.alloc(BLOCK))).to.equal(true)
    expect(await readBlocks(handle, 5)).to.equal('a')
  })

  it('at most 32 handles of a client read ahead, and close() frees their data', async () => {
    const { scene } = await open()
    const handles = await Promise.all(Array.from({ length: 40 }, () => scene.fs.open('/file')))
    for (const handle of handles) expect(await readBlocks(handle, 4)).to.equal('a')
    expect(scene.client.readAheadCount).to.equal(32)
    for (const handle of handles) await handle.close()
    expect(scene.client.readAheadCount).to.equal(0)
  })
})
