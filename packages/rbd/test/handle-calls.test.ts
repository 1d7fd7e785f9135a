import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { expectStoppedByDestroy } from '@cephwire/testing/api-rules'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { KiB, useFixture } from './support/fixture.js'
import { collect, diffOf, fill, historyOf, streamOf } from './support/transfer.js'
import type { Image } from '@cephwire/rbd'

const OBJECT = 4 * KiB
const SIZE = 12 * OBJECT

describe('Image#destroy() during a long call', () => {
  const f = useFixture()
  let diff: Buffer

  const slowly = (progress: () => void) => ({ concurrency: 1, progress })
  /** Each call, and the number of steps after which it is at work. */
  const calls = Object.entries<readonly [number, (image: Image, onStep: () => void) => Promise<unknown>]>({
    'read()': [2, image => image.read()],
    'createReadStream()': [2, image => buffer(image.createReadStream())],
    'diff()': [4, image => collect(image.diff())],
    'exportTo()': [4, (image, onStep) => image.exportTo(onStep)],
    'exportDiffTo()': [8, (image, onStep) => image.exportDiffTo(onStep)],
    'copy()': [20, (image, onStep) => image.copy('vms/copy', slowly(onStep))],
    'deepCopy()': [20, (image, onStep) => image.deepCopy('vms/copy', slowly(onStep))],
    'importDiff()': [20, (image, onStep) => image.importDiff(streamOf(diff), { force: true, ...slowly(onStep) })],
    'resize()': [25, (image, onStep) => image.resize(0, { allowShrink: true, ...slowly(onStep) })],
    'flatten()': [25, (image, onStep) => image.flatten(slowly(onStep))],
    'sparsify()': [20, (image, onStep) => image.sparsify(slowly(onStep))],
    'rollback()': [25, (image, onStep) => image.rollback('s', slowly(onStep))],
    'checkObjectMap()': [20, (image, onStep) => image.checkObjectMap(slowly(onStep))],
    'rebuildObjectMap()': [20, (image, onStep) => image.rebuildObjectMap(slowly(onStep))]
  })

  beforeEach(async () => {
    const parent = await f.rbd.create('rbd/parent', SIZE, { objectSize: OBJECT })
    await fill(f.rbd, parent.spec, [0, SIZE, 1])
    diff = await diffOf(parent)
    await parent.createSnapshot('s')
    await (await parent.at('s').clone('rbd/disk', { format: 2 })).createSnapshot('s')
    await fill(f.rbd, 'rbd/disk', [0, SIZE / 2, 2])
  })

  for (const [name, [stepsToWork, start]] of calls) {
    it(`destroy() stops ${name} of a watched and of a writable image, and leaves no copy and no lock`, async () => {
      const observer = await f.rbd.open('rbd/disk')
      for (const [options, steps] of [
        [{ watch: true }, 0],
        [{ watch: true }, stepsToWork],
        [{ writable: true }, Math.ceil(stepsToWork / 2)]
      ] as const) {
        const image = await f.rbd.open('rbd/disk', options)
        const call = {
          start: (onStep: () => void) => start(image, onStep),
          destroy: () => image.destroy(),
          observe: () => historyOf(observer),
          settle: () => setTimeout(10)
        }
        await expectStoppedByDestroy(call, steps)
        expect([await collect(f.rbd.list('vms')), (await observer.listLockers()).lockers]).to.deep.equal([[], []])
      }
    })
  }
})

describe('the calls of an image that has a write stream', () => {
  const f = useFixture()
  const START = { length: 5, encoding: 'utf8' } as const
  const stored = async (spec: string): Promise<string> => (await f.rbd.open(spec)).read(START)

  /** Returns an image whose idle stream has acknowledged five bytes. */
  async function withHeldBytes(start = 0): Promise<Image> {
    await f.rbd.create('rbd/disk', SIZE)
    const image = await f.rbd.open('rbd/disk', { writable: true })
    const stream = image.createWriteStream({ start }).on('error', () => undefined)
    await new Promise(resolve => stream.write('hello', resolve))
    return image
  }

  for (const [name, call] of Object.entries<(image: Image) => Promise<string>>({
    'flush()': image => image.flush().then(() => stored('rbd/disk')),
    'close()': image => image.close().then(() => stored('rbd/disk')),
    'createSnapshot()': image => image.createSnapshot('s').then(() => stored('rbd/disk@s')),
    'read()': image => image.read(START),
    'createReadStream()': async image => String(await buffer(image.createReadStream({ end: 4 })))
  })) {
    it(`${name} comes after the bytes that a write stream of the image has acknowledged`, async () => {
      expect(await call(await withHeldBytes())).to.equal('hello')
    })
  }

  it('the bytes that a write stream has acknowledged do not overwrite a later write()', async () => {
    const image = await withHeldBytes()
    await Promise.all([image.write('J'), image.close()])
    expect(await stored('rbd/disk')).to.equal('Jello')
  })

  for (const method of ['flush', 'close'] as const) {
    it(`${method}() fails if the bytes that a write stream has acknowledged cannot be written`, async () => {
      expect(await rejection((await withHeldBytes(SIZE))[method]())).to.include({ code: 'EINVAL' })
    })
  }
})
