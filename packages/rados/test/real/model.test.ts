import { createRandom } from '@cephwire/codec/testing'
import { connect } from '@cephwire/rados'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { measured } from '@cephwire/tools/measured'
import { expect } from 'chai'
import { followModel } from '../support/model.js'
import { Python } from '../support/python.js'
import type { Pool, Rados } from '@cephwire/rados'
import type { Cluster } from '@cephwire/tools/ceph'

const programs = ['ceph-mon', 'ceph-mgr', 'ceph-osd'] as const
/** Ten minutes and more show what a short run does not. */
const SECONDS = Number(process.env['CEPHWIRE_MODEL_SECONDS'] ?? 12)
const seed = Number(process.env['CEPHWIRE_SEED'] ?? 1291)
const sleep = (millis: number): Promise<void> => new Promise(resolve => setTimeout(resolve, millis))

const settings = {
  ...{ mon_max_pg_per_osd: '1000', mon_osd_min_down_reporters: '3' },
  // An OSD that is marked down six times in ten minutes ends by itself.
  osd_max_markdown_count: '100000',
  // One message in so many ends its connection.
  ms_inject_socket_failures: '500',
  // By themselves OSDs seldom ask to wait.
  ...{ osd_backoff_on_peering: 'true', osd_backoff_on_degraded: 'true' },
  // On disk, so that an OSD that is killed still has what it has promised to keep.
  ...{ osd_objectstore: 'bluestore', bluestore_block_size: String(1 << 30) }
}

for (const release of releasesUnderTest()) {
  const trouble = 'OSDs go, freeze, are killed and marked out, and the pool is split'
  describeWithCeph(`objects while ${trouble} (${release})`, { release, programs }, function () {
    this.timeout((SECONDS + 240) * 1000)
    let cluster: Cluster
    let rados: Rados
    let pool: Pool
    const ceph = async (line: string): Promise<void> => {
      const { code, stderr } = await cluster.ceph(line.split(' '))
      if (code !== 0) throw new Error(`ceph ${line}: ${stderr}`)
    }

    before(async () => {
      cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 3, settings })
    })
    beforeEach(async () => {
      await ceph('osd pool create data 8 8')
      await ceph('osd pool set data size 2')
      await ceph('osd pool set data min_size 1')
      rados = await connect({ conf: cluster.conf, msMode: 'secure', timeout: 0 })
      pool = (await rados.openPool('data')).with({ readPolicy: 'balanced' })
    })
    afterEach(async () => {
      await rados.close()
      await ceph('osd pool delete data data --yes-i-really-really-mean-it')
    })
    after(() => cluster.stop())

    /** Goes on for SECONDS. */
    async function makeTrouble(): Promise<void> {
      const end = performance.now() + SECONDS * 1000
      for (let round = 0; performance.now() < end; round++) {
        const osd = round % 3
        await ceph(`osd down ${osd}`)
        await sleep(500)
        await ceph(`osd out ${osd}`)
        await sleep(500)
        await ceph(`osd in ${osd}`)
        if (round < 3) await ceph(`osd pool set data pg_num ${16 << round}`)
        const frozen = cluster.daemons.get(`osd.${(round + 1) % 3}`)!
        frozen.signal('SIGSTOP')
        await sleep(700)
        frozen.signal('SIGCONT')
        if (round % 4 === 3) await cluster.restart(`osd.${osd}`, 'SIGKILL')
      }
    }

    it(`are what a Map in memory says, after random operations of ${SECONDS} s (seed ${seed})`, async () => {
      const python = new Python(cluster, 'secure')
      let over = false
      const trouble = makeTrouble().finally(() => (over = true))
      try {
        const counts = await followModel({ pool, random: createRandom(seed), goesOn: () => !over, python })
        measured(`${counts.operations} operations, ${counts.byPython} of ${counts.reads} reads by python3-rados`)
        expect(counts.byPython / counts.reads, 'the share of python3-rados').to.be.greaterThan(0.4)
      } finally {
        await trouble
        python.end()
      }
    })

    it(`get each append of ${SECONDS} s once and in order`, async () => {
      let over = false
      const trouble = makeTrouble().finally(() => (over = true))
      const names = Array.from({ length: 12 }, (_, i) => `log${i}`)
      const counts = names.map(async name => {
        let count = 0
        while (!over) await Promise.all([1, 2, 3].map(() => pool.append(name, Buffer.from(`${count++},`))))
        return count
      })
      await trouble
      for (const [i, count] of (await Promise.all(counts)).entries()) {
        const expected = Array.from({ length: count }, (_, n) => `${n},`).join('')
        expect(Buffer.from(await pool.read(names[i]!)).toString(), names[i]).to.equal(expected)
        expect(count).to.be.greaterThan(9)
      }
    })
  })
}
