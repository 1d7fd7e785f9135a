import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { createTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'

describe('an image whose data pool has been deleted', () => {
  it('opening or refreshing an image whose data pool was deleted rejects with ENODEV, not ENOENT', async () => {
    const cluster = await createTestMonitor({ osds: 1 })
    const rados = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
    try {
      await rados.createPool('vms')
      const data = await rados.createPool('data')
      const rbd = new Rbd(rados)
      const image = await rbd.create('vms/web', 4096, { dataPool: data, features: ['layering'] })
      await rados.deletePool(data)
      for (const call of [() => image.refresh(), () => rbd.open('vms/web')]) {
        expect(await call().catch((error: unknown) => error)).to.include({
          code: 'ENODEV',
          message: `ENODEV: The image's data pool (id ${data.id}) has been deleted (vms/web)`
        })
      }
    } finally {
      await rados.destroy()
      await cluster.destroy()
    }
  })
})
