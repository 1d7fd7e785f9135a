import { setTimeout } from 'node:timers/promises'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '@cephwire/testing/async'
import { expect } from 'chai'
import type { Cluster } from '@cephwire/testing/ceph'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'

for (const release of releasesUnderTest()) {
  describeWithCeph(`startCluster (${release})`, { release }, () => {
    let cluster: Cluster | undefined

    afterEach(() => cluster?.stop())

    const fsid = async (): Promise<string> => {
      const { code, stdout, stderr } = await cluster!.ceph(['fsid'], { timeout: 30_000 })
      expect(code, stderr).to.equal(0)
      return stdout.toString().trim()
    }

    it('stop() leaves no process and no directory', async () => {
      cluster = await startCluster({ release, monitors: 1 })
      expect(await fsid()).to.equal(cluster.fsid)
      const { pid } = cluster.monitors[0]!
      expect(existsSync(`/proc/${pid}`)).to.equal(true)
      await cluster.stop()
      expect(existsSync(`/proc/${pid}`)).to.equal(false)
      expect(existsSync(cluster.dir)).to.equal(false)
    })

    it('startCluster() writes a ceph.conf and a keyring for clients on the host', async () => {
      cluster = await startCluster({ release, monitors: 1, settings: { ms_client_mode: 'secure' } })
      const conf = readFileSync(cluster.conf, 'utf8')
      expect(conf).to.include(`mon_host = ${cluster.monHost}\n`).and.include('ms_client_mode = secure\n')
      expect(conf).to.include(`keyring = ${cluster.keyring}\n`)
      expect(readFileSync(cluster.keyring, 'utf8')).to.include(`key = ${cluster.adminKey}\n`)
    })

    it('startCluster() starts msgr1-only monitors', async () => {
      cluster = await startCluster({ release, monitors: 1, msgr2: false })
      expect(cluster.monHost).to.match(/^\[v1:127\.0\.0\.1:\d+\]$/)
      const { stdout } = await cluster.ceph(['mon', 'dump'])
      expect(stdout.toString()).to.include('v1:127.0.0.1').and.not.include('v2:')
    })

    it('startCluster() starts a cluster without cephx', async () => {
      cluster = await startCluster({ release, monitors: 1, auth: 'none' })
      expect(await fsid()).to.equal(cluster.fsid)
    })

    it('two clusters run at the same time', async () => {
      const [one, other] = await Promise.all([
        startCluster({ release, monitors: 1 }),
        startCluster({ release, monitors: 1 })
      ])
      cluster = one
      await other.stop()
      expect(await fsid()).to.equal(one.fsid)
    })

    it('one of three monitors can be killed and restarted', async () => {
      cluster = await startCluster({ release, monitors: 3 })
      const [a, b, c] = cluster.monitors
      await a!.kill()
      expect(a!.pid).to.equal(0)
      await cluster.waitForQuorum(['b', 'c'])
      expect(await fsid()).to.equal(cluster.fsid)
      await a!.start()
      await cluster.waitForQuorum()
      expect([b!.running, c!.running]).to.deep.equal([true, true])
    })

    it('a monitor can be paused, resumed, and stopped while paused', async () => {
      cluster = await startCluster({ release, monitors: 1 })
      const [a] = cluster.monitors
      // A signal takes effect when the process is next scheduled, so the test polls.
      const silent = (): Promise<boolean> =>
        Promise.race([a!.status().then(() => false), setTimeout(500, true, { ref: false })])
      a!.pause()
      await setTimeout(50)
      const asked = a!.status()
      expect(await silent()).to.equal(true)
      a!.resume()
      expect((await asked).name).to.equal('a')
      a!.pause()
      await cluster.stop()
      expect(a!.running).to.equal(false)
    })
  })
}

describeWithCeph('startCluster with more daemons', { programs: ['ceph-mgr', 'ceph-osd'] }, () => {
  it('starts a manager and an OSD', async () => {
    await using cluster = await startCluster({ monitors: 1, mgr: true, osds: 1 })
    const { stdout } = await cluster.ceph(['osd', 'stat', '--format', 'json'])
    expect(JSON.parse(stdout.toString())).to.include({ num_osds: 1, num_up_osds: 1 })
  })

  it("a manager is restarted after a crash in Python's GIL, and after no other crash", async () => {
    await using cluster = await startCluster({ monitors: 1, mgr: true })
    await cluster.addManager('y')
    await until('mgr.y is a standby', async () => (await cluster.ask('mgr stat'))['num_standby'] === 1)
    const managers = ['mgr.x', 'mgr.y'].map(name => cluster.daemons.get(name)!)
    appendFileSync(join(cluster.dir, 'log/mgr.x.out'), ' 4: (Gil::~Gil()+0x49)\n')
    for (const manager of managers) manager.signal('SIGSEGV')
    await until('both have crashed', () => managers.every(({ running }) => !running))
    expect(['mgr.x', 'mgr.y'].map(name => cluster.daemons.get(name)!.running)).to.deep.equal([true, false])
  })
})
