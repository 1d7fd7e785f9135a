import { connect } from '@cephwire/mon-client'
import { observe } from '@cephwire/observe'
import { createTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'

describe('observe()', () => {
  it('an exception in an onChange() listener rejects Observation.ended without an unhandled rejection', async () => {
    const cluster = await createTestMonitor()
    const client = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
    try {
      const observation = observe(client)
      const bug = new Error('bug')
      observation.onChange(() => {
        throw bug
      })
      expect(await observation.ended.catch((error: unknown) => error)).to.equal(bug)
    } finally {
      await client.close()
      await cluster.destroy()
    }
  })
})
