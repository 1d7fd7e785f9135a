import { once } from 'node:events'
import { createServer } from 'node:http'
import { createHandler } from '@cephwire/observe'
import { until } from '@cephwire/testing/async'
import { describeWith } from '@cephwire/testing/needs'
import { Browser } from '@cephwire/testing/screens'
import { expect } from 'chai'
import { FakeObservation } from './support/fake-observation.js'
import { treeOf } from './support/osd-maps.js'
import type { AddressInfo } from 'node:net'

describeWith('The page of a cluster with 10,000 OSDs', ['chromium'], () => {
  it('a host that goes down appears in the first screen, and the healthy hosts stay folded until they are clicked', async () => {
    const observation = new FakeObservation()
    const cluster = { count: 10_000, perHost: 20, down: [], out: [] }
    observation.tree = treeOf(cluster)
    const server = createServer(createHandler(observation)).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const browser = new Browser()
    try {
      const read = await browser.open(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
      const count = async (selector: string): Promise<number> =>
        Number(await read(`document.querySelectorAll('#tree ${selector}').length`))
      await until('the tree is shown', async () => (await count('.bucket')) > 0)
      expect(await count('.osd')).to.equal(0)
      expect(await read("document.querySelector('#cards').innerText")).to.include(
        `mgr.${observation.model.mgr!.active}`
      )

      observation.tree = treeOf({ ...cluster, down: Array.from({ length: 20 }, (_, i) => 9000 + i) })
      for (const listener of observation.listeners) listener()
      await until('the host is down', async () => (await count('.osd.down')) === 20)
      expect(await read("document.querySelector('#tree summary').innerText")).to.equal('node450 host 20 of 20 down')
      expect(Number(await read("document.querySelector('#tree .bucket').getBoundingClientRect().bottom"))).to.be.below(
        600
      )
      expect(await count('.bucket')).to.equal(2)

      for (const nth of [1, 2]) await read(`document.querySelectorAll('#tree summary')[${nth}].click()`)
      expect([await count('.bucket'), await count('.osd.up')]).to.deep.equal([501, 20])
    } finally {
      await browser.close()
      server.closeAllConnections()
      await once(server.close(), 'close')
    }
  })
})
