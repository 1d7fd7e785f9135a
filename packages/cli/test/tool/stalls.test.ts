import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import { run } from '@cephwire/cli'
import { systemClock } from '@cephwire/internal'
import { createTestMonitor } from '@cephwire/test-monitor'
import { stepTime } from '@cephwire/testing/time'
import { expect } from 'chai'
import { temporaryDirectory } from '../support/files.js'
import { fakeIo } from '../support/io.js'
import type { Io } from '@cephwire/cli'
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

  for (const [stall, line] of [
    ['full', 'snap rollback disk@a'],
    ['full', 'snap create disk@b'],
    ['paused', 'import --object-size 4K - new']
  ] as const) {
    it(`^C ends rbd ${line} in a ${stall} pool before any timeout${stall === 'full' ? ', and leaves no lock' : ''}`, async () => {
      const { osdmap } = cluster.state
      const pool = line.replace(/\W/g, '')
      osdmap.addPool(pool, { size: 1, pgNum: 1 })
      const conf = await cluster.writeConf(dirname(file('ceph.conf')))
      const rbd = (line: string, io: Io = fakeIo()): Promise<number> =>
        run(['rbd', '-c', conf, '--rbd-default-pool', pool, ...line.split(' ')], io)
      if (stall === 'full') {
        const write = 'bench --io-type write --io-total 4K disk'
        for (const line of ['create disk -s 1', write, 'snap create disk@a', write]) expect(await rbd(line)).to.equal(0)
        osdmap.updatePool(pool, { flags: new Set(['hashpspool', 'full', 'selfmanaged_snaps']) })
      }
      async function* input(): AsyncGenerator<Buffer> {
        yield Buffer.alloc(8192, 1)
        while (!(await isLocked('new'))) await systemClock.sleep(200)
        osdmap.setFlags(['pauserd', 'pausewr'])
        for (;;) yield await systemClock.sleep(200).then(() => Buffer.alloc(4096, 1))
      }
      async function isLocked(image: string): Promise<boolean> {
        const io = fakeIo()
        await rbd(`lock ls ${image}`, io)
        return io.stdout.text() !== ''
      }
      const interrupt = new AbortController()
      const io = fakeIo({ signal: interrupt.signal })
      const exitCode = rbd(line, { ...io, stdin: Readable.from(input()) })
      while (io.stderr.text() === '') await systemClock.sleep(200)
      interrupt.abort()
      const interruptedAt = systemClock.now()
      expect(await exitCode, io.stderr.text()).to.equal(4)
      expect(systemClock.now() - interruptedAt).to.be.below(25_000)
      if (stall === 'full') expect(await isLocked('disk')).to.equal(false)
      else expect(io.stderr.text()).to.include('The incomplete image may be left')
    })
  }
})
