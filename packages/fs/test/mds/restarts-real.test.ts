import { connect } from '@cephwire/fs'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import type { CephFs, FileHandle } from '@cephwire/fs'
import type { Cluster } from '@cephwire/testing/ceph'

const RESTARTS = sized(1, 20)
const LARGE_BYTES = 2 ** 39

// The cluster is not shared, since the MDS would also count the recovery of files that killed clients have left behind.
for (const release of releasesUnderTest()) {
  describeWithCeph(`restarts of the MDS (${release})`, { release, programs: ['ceph-osd', 'ceph-mds'] }, () => {
    let cluster: Cluster
    const clients: CephFs[] = []

    before(async () => {
      const settings = { mds_tick_interval: '0.25', mds_beacon_interval: '0.5' }
      cluster = await startCluster({ release, monitors: 1, osds: 1, mds: 2, settings })
    })
    after(async () => {
      await Promise.all(clients.map(client => client.destroy()))
      await cluster.stop()
    })

    async function mount(): Promise<CephFs> {
      const client = await connect({ conf: cluster.conf, timeout: 100_000 })
      clients.push(client)
      return client
    }

    it(`open files that are busy, quiet, large or removed survive ${RESTARTS} kills without an error, a recovery or a changed attribute`, async function () {
      this.timeout(RESTARTS * 120_000)
      const fileSystem = await cluster.createFileSystem('a')
      const fs = await mount()
      async function create(name: string, position = 0): Promise<FileHandle> {
        const handle = await fs.open(`/${name}`, 'w+')
        await handle.write(name, position)
        await handle.utimes(1000, 2000)
        return handle
      }
      const [busy, quiet, removed] = [await create('busy'), await create('quiet'), await create('removed')]
      const large = await create('large', LARGE_BYTES)
      await fs.writeFile('/read', 'read')
      const read = await fs.open('/read')
      for (const name of ['removed', 'read']) await fs.unlink(`/${name}`)
      const attributes = (): Promise<unknown> =>
        Promise.all([quiet, large, removed, read].map(handle => handle.stat({ bigint: true })))
      const before = await attributes()

      let written = 'busy'
      async function writeUntil(done: AbortSignal): Promise<void> {
        while (!done.aborted) {
          const line = `${written.length}\n`
          await busy.write(line, written.length)
          written += line
        }
      }

      for (let restart = 1; restart <= RESTARTS; restart++) {
        const done = new AbortController()
        await Promise.all([writeUntil(done.signal), fileSystem.failOver().finally(() => done.abort())])
        // The files also stay untouched through two restarts in a row.
        if (restart % 2 === 0) expect(await attributes()).to.deep.equal(before)
        const counters = (await fileSystem.admin(0, 'perf dump')) as { mds_cache: { recovery_started: number } }
        expect(counters.mds_cache.recovery_started, `the files recovered at restart ${restart}`).to.equal(0)
      }

      expect(await attributes()).to.deep.equal(before)
      expect(await (await mount()).readFile('/busy', 'utf8')).to.equal(written)
      await removed.write('!', 7)
      expect([await removed.readFile('utf8'), await read.readFile('utf8')]).to.deep.equal(['removed!', 'read'])
    })
  })
}
