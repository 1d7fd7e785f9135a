import { buffer } from 'node:stream/consumers'
import { serveNbd } from '@cephwire/rbd/nbd'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { removeImageById } from '../../src/operations/remove-image.ts'
import { KiB, useFixture } from '../support/fixture.ts'
import { acceptIncomplete, collect, diffOf, fill, streamOf } from '../support/transfer.ts'
import type { BulkOptions, Image } from '@cephwire/rbd'

const OBJECT = 4 * KiB
const SIZE = 8 * OBJECT

/** Returns options that abort a long operation in its middle. */
function abortedHalfway(): BulkOptions {
  const aborter = new AbortController()
  return { concurrency: 1, signal: aborter.signal, progress: done => (done > 0.4 ? aborter.abort() : undefined) }
}

describe('An image whose operation was interrupted', () => {
  const f = useFixture()
  let image: Image
  let diff: Buffer

  beforeEach(async () => {
    image = await f.rbd.create('rbd/disk', SIZE, { objectSize: OBJECT })
    await fill(f.rbd, image.spec, [0, SIZE, 1])
    await image.createSnapshot('old')
    await fill(f.rbd, image.spec, [0, SIZE, 2])
    diff = await diffOf(image)
  })

  const operations: Record<string, (options?: BulkOptions) => Promise<void>> = {
    'a rollback to old': options => image.rollback('old', options),
    'a shrink to 4096 bytes': options => image.resize(OBJECT, { ...options, allowShrink: true }),
    'the import of a diff': options =>
      image.importDiff(streamOf(options ? diff.subarray(0, SIZE / 2) : diff), { force: true })
  }
  for (const [what, run] of Object.entries(operations)) {
    it(`after the interruption of ${what}, HEAD is refused until the operation is repeated`, async () => {
      // The hole makes two records, of which a truncated diff has the first.
      await fill(f.rbd, image.spec, [SIZE / 4, OBJECT, 0])
      diff = await diffOf(image)
      await rejection(run(abortedHalfway()))
      const [plain, watched] = [await f.rbd.open(image.spec), await f.rbd.open(image.spec, { watch: true })]
      const calls = [
        () => plain.read(),
        () => watched.read(),
        () => buffer(plain.createReadStream()),
        () => buffer(plain.export({ allowChanges: true })),
        () => buffer(plain.export({ format: 2 })),
        () => diffOf(plain, { from: 'old' }),
        () => plain.copy('rbd/copy'),
        () => serveNbd(plain, { port: 0 }),
        ...(what.includes('shrink') ? [] : [() => plain.createSnapshot('new')])
      ]
      for (const call of calls) {
        const { code, message } = await rejection(call())
        expect(`${code} ${message}`, String(call))
          .to.match(/^ESTALE /)
          .and.include(`${what} is running or was interrupted`)
      }
      expect(await plain.at('old').read()).to.deep.equal(Buffer.alloc(SIZE, 1))
      await watched.close()
      await run()
      expect(await plain.read({ length: 1 })).to.have.length(1)
      expect([...(await image.listMetadata())]).to.deep.equal([])
    })
  }

  it('after an interrupted shrink the kept part can be read, a snapshot saves the rest, and the image cannot grow unless the user accepts it', async () => {
    await rejection(image.resize(OBJECT, { ...abortedHalfway(), allowShrink: true }))
    await image.refresh()
    expect(await image.read({ length: OBJECT })).to.deep.equal(Buffer.alloc(OBJECT, 2))
    await image.createSnapshot('rest')
    expect((await image.at('rest').read()).at(-1)).to.equal(2)
    expect(await rejection(image.resize(2 * SIZE))).to.include({ code: 'ESTALE' })
    await acceptIncomplete(image)
    await image.resize(2 * SIZE)
    expect(await image.read()).to.have.length(2 * SIZE)
  })

  it('a shrink does not end the mark of an interrupted rollback', async () => {
    await rejection(image.rollback('old', abortedHalfway()))
    await image.resize(SIZE - 1, { allowShrink: true })
    expect(await rejection(image.read())).to.match(/a rollback to old/)
  })

  it('a diff that fails before its first write leaves the image readable', async () => {
    await rejection(image.importDiff(streamOf(diff.subarray(0, 100)), { force: true }))
    await image.refresh()
    expect(await image.read()).to.deep.equal(Buffer.alloc(SIZE, 2))
  })

  it('a running import is listed and can be inspected by its ID, but not opened, read or created again', async () => {
    const { rbd } = await f.connect()
    async function* source(): AsyncGenerator<Buffer> {
      yield Buffer.alloc(SIZE, 1)
      const { id } = (await collect(rbd.list('vms')))[0]!
      const errors = [
        await rejection(rbd.open('vms/new')),
        await rejection(rbd.create('vms/new', 1)),
        await rejection((await rbd.open({ pool: 'vms', id })).getInfo().then(() => rbd.rename('vms/new', 'other')))
      ]
      expect(errors.map(({ code }) => code)).to.deep.equal(['ENOENT', 'EEXIST', 'ENOENT'])
      for (const error of errors) expect(error).to.match(/incomplete.* rbd rm vms.new/)
    }
    await f.rbd.import('vms/new', source())
    expect(await (await rbd.open('vms/new')).read()).to.deep.equal(Buffer.alloc(SIZE, 1))
  })

  it('a running import holds an empty ID object, which stops a rename by librbd, and a failed one leaves none', async () => {
    const stat = (): Promise<{ size: number }> => f.pool.stat('rbd_id.new')
    let size: number | undefined
    async function* source(): AsyncGenerator<Buffer> {
      yield Buffer.alloc(SIZE, 1)
      size = (await stat()).size
      throw new Error('The source has failed')
    }
    expect(await rejection(f.rbd.import('rbd/new', source()))).to.match(/The source has failed/)
    expect(size).to.equal(0)
    expect(await rejection(stat())).to.include({ code: 'ENOENT' })
  })

  it('remove() takes the leftover of a killed deep copy with its protected snapshot, but no complete image', async () => {
    await image.protectSnapshot('old')
    const victim = await f.connect()
    const { addr } = victim.rados.mon
    const progress = (done: number): void => void (done > 0.5 && victim.rados.destroy())
    await rejection((await victim.rbd.open(image.spec)).deepCopy('vms/new', { progress }))
    await f.rados.mon.blocklistAdd(addr)
    const leftover = await f.rbd.open({ pool: 'vms', id: (await collect(f.rbd.list('vms')))[0]!.id })
    for (const view of [leftover, leftover.at('old')]) expect(await rejection(view.read())).to.match(/its creation/)
    await f.rbd.remove('vms/new')
    expect(await collect(f.rbd.list('vms'))).to.deep.equal([])
    await f.pool.remove('rbd_id.disk')
    expect(await rejection(f.rbd.remove('rbd/disk'))).to.include({ code: 'ENOTEMPTY' })
  })

  it('remove() takes a deep copy that was killed between the removal of its mark and the storing of its ID', async () => {
    await image.deepCopy('rbd/new')
    await f.pool.truncate('rbd_id.new', 0)
    expect(await rejection(f.rbd.open('rbd/new'))).to.match(/run rbd rm rbd\/new/)
    await f.rbd.remove('rbd/new')
    expect((await collect(f.rbd.list('rbd'))).map(({ name }) => name)).to.deep.equal(['disk'])
  })

  it('remove() with a key that may not read ID objects refuses an image for its snapshots', async () => {
    const prefixes = ['rbd_directory', 'rbd_info', 'rbd_header.', 'rbd_object_map.', 'rbd_mirroring', 'rbd_trash']
    const osd = prefixes.map(prefix => `allow rwx object_prefix ${prefix}`).join(', ')
    const { keyText: key } = f.cluster.addEntity('client.narrow', { caps: { mon: 'profile rbd', osd } })
    const { rbd, pool } = await f.connect({ name: 'client.narrow', key })
    await image.close()
    expect(await rejection(pool.stat('rbd_id.disk'))).to.include({ code: 'EPERM' })
    expect(await rejection(rbd.remove('rbd/disk'))).to.include({ code: 'ENOTEMPTY' })
  })

  it('a removal spares the snapshots of an image that was renamed after its lookup, and whose old name an import has reserved', async () => {
    const found = { rados: f.rados, pool: f.pool, id: image.id, name: 'disk' }
    await f.rbd.rename('rbd/disk', 'backup')
    async function* source(): AsyncGenerator<Buffer> {
      yield Buffer.alloc(OBJECT, 1)
      expect(await f.pool.stat('rbd_id.disk')).to.include({ size: 0 })
      expect(await rejection(removeImageById(found, {}))).to.include({ code: 'ENOTEMPTY' })
    }
    await f.rbd.import('rbd/disk', source())
    expect((await f.rbd.open('rbd/backup@old')).snapshot).to.include({ name: 'old' })
  })
})
