import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { updateMap } from '../../src/cls/io.js'
import * as cls from '../../src/cls/rbd.js'
import { loadMapQuery, objectMapOid, ObjectState, stateOf } from '../../src/core/object-map.js'
import { callOn } from '../../src/image.js'
import { failOnce } from '../support/failures.js'
import { KiB, useFixture } from '../support/fixture.js'
import type { Image } from '@cephwire/rbd'

const OBJECT = 4 * KiB

describe('the clean state of objects while a snapshot is removed', () => {
  const f = useFixture()

  /** Creates an image of one object of `p`s with the snapshot `s`, and opens it. */
  async function createImage(): Promise<Image> {
    await f.rbd.import('rbd/disk', Readable.from([Buffer.alloc(OBJECT, 'p')]), { objectSize: OBJECT })
    const image = await f.rbd.open('rbd/disk', { writable: true })
    await image.createSnapshot('s')
    return image
  }

  async function createClone(): Promise<Image> {
    await (await createImage()).at('s').clone('rbd/clone', { format: 2 })
    return f.rbd.open('rbd/clone', { writable: true })
  }

  async function stateInHead({ id }: Image): Promise<number> {
    const [map] = await cls.read(f.pool, objectMapOid(id), [loadMapQuery])
    return stateOf(map, 0)
  }

  it('a copy-up goes on while the removal of the oldest snapshot waits for the monitors, and leaves the next map valid', async () => {
    const clone = await createClone()
    for (const name of ['a', 'b']) await clone.createSnapshot(name)
    const { pools } = f.rados.mon
    const release = pools.removeSelfManagedSnapshot.bind(pools)
    pools.removeSelfManagedSnapshot = (...args) => clone.write('w').then(() => release(...args))
    await clone.removeSnapshot('a')
    expect(await clone.read({ length: 2, encoding: 'utf8' })).to.equal('wp')
    expect([await clone.at('b').checkObjectMap(), await clone.checkObjectMap()]).to.deep.equal([true, true])
  })

  for (const operation of ['sparsify', 'flatten'] as const) {
    it(`${operation}() marks no object as clean because of a snapshot whose removal has already corrected the map`, async () => {
      const image = await (operation === 'flatten' ? createClone() : createImage())
      if (operation === 'sparsify') await image.write('changed')
      await image.createSnapshot('hourly')
      failOnce(f.cluster, 'rbd.snapshot_remove')
      await rejection(image.removeSnapshot('hourly'))
      await image[operation]()
      await image.removeSnapshot('hourly')
      await image.releaseExclusiveLock()
      expect(await stateInHead(image)).to.equal(ObjectState.Exists)
    })
  }

  it('sparsify() leaves an object clean if its snapshot stays in the trash for a clone', async () => {
    const image = await createImage()
    await image.at('s').clone('rbd/clone', { format: 2 })
    await image.removeSnapshot('s')
    await image.sparsify()
    expect(await stateInHead(image)).to.equal(ObjectState.ExistsClean)
  })

  it('the removal of a snapshot corrects a clean mark that was in flight when it began', async () => {
    const image = await createImage()
    let removal: Promise<void> | undefined
    const store = async (state: number): Promise<void> => {
      expect(state).to.equal(ObjectState.ExistsClean)
      removal = image.removeSnapshot('s')
      await Promise.race([removal, sleep(100)])
      await cls.addUpdates(f.pool.writeOp(objectMapOid(image.id)), updateMap(0, 1, state)).run()
    }
    await callOn(image as never, 'write', { modifies: true }, {}, ({ lock }) =>
      lock!.cleanMarks.mark(cls.HEAD, 0n, store)
    )
    await removal
    expect(await stateInHead(image)).to.equal(ObjectState.Exists)
  })
})
