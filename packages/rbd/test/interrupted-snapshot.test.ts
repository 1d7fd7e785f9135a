import { expect } from 'chai'
import { addSnapshotTo } from '../src/cls-io.js'
import { USER_NAMESPACE } from '../src/owner-requests.js'
import { rejectionOf } from './support/failures.js'
import { KiB, useFixture } from './support/fixture.js'

describe('An interrupted snapshot', () => {
  const fixture = useFixture()

  it('retrying createSnapshot() after a client crash notifies writers of the new snapshot, so that they do not modify its data', async () => {
    const { rados, rbd, pool } = fixture
    const image = await rbd.create('rbd/disk', 4 * KiB, { features: ['layering'] })
    const writer = await (await fixture.connect()).rbd.open('rbd/disk', { writable: true })
    await writer.write('old')
    const { snapid } = await rados.mon.pools.createSelfManagedSnapshot(pool.id)
    const { method, input } = addSnapshotTo(USER_NAMESPACE, 'monday', snapid)
    await pool.exec(`rbd_header.${image.id}`, 'rbd', method, input, { writes: true })

    expect(await rejectionOf(image.createSnapshot('monday'))).to.include({ code: 'EEXIST' })
    await writer.write('new')
    await writer.close()
    expect(await (await rbd.open('rbd/disk@monday')).read({ length: 3, encoding: 'utf8' })).to.equal('old')
  })
})
