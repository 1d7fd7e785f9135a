import { dirname } from 'node:path'
import { run } from '@cephwire/cli'
import { systemClock } from '@cephwire/internal'
import { createTestMonitor } from '@cephwire/test-monitor'
import { stepTime } from '@cephwire/tools/own-time'
import { expect } from 'chai'
import { temporaryDirectory } from '../support/files.js'
import { fakeIo } from '../support/io.js'
import type { TestCluster } from '@cephwire/test-monitor'

describe('Commands in a stalled cluster', () => {
  const file = temporaryDirectory()
  let restoreTime: () => void
  let cluster: TestCluster
  before(async () => {
    restoreTime = stepTime(200)
    cluster = await createTestMonitor({ osds: 1 })
  })
  after(() => cluster.destroy().finally(restoreTime))

  it('rados and rbd wait for a full pool beyond their default timeouts, and say why once', async () => {
    const { osdmap } = cluster.state
    const { id } = osdmap.addPool('data', { size: 1, pgNum: 1 })
    const conf = await cluster.writeConf(dirname(file('ceph.conf')))
    expect(await run(['rbd', '-c', conf, 'create', 'data/disk', '-s', '1'], fakeIo())).to.equal(0)
    osdmap.updatePool(id, { flags: new Set(['hashpspool', 'full']) })
    const commands = ['rados -p data create a', 'rbd bench --io-type write --io-total 4K data/disk'].map(line => {
      const [tool, ...args] = line.split(' ')
      const io = fakeIo()
      return { tool, io, exitCode: run([tool!, '-c', conf, ...args], io) }
    })
    while (commands.some(({ io }) => io.stderr.text() === '')) await systemClock.sleep(1000)
    await systemClock.sleep(65_000)
    osdmap.updatePool(id, { flags: new Set(['hashpspool']) })
    for (const { tool, io, exitCode } of commands) {
      expect(await exitCode).to.equal(0)
      expect(io.stderr.text()).to.equal(`${tool!}: waiting: pool data is full\n`)
    }
  })
})
