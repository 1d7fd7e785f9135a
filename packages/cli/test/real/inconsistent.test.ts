import { setTimeout } from 'node:timers/promises'
import { run } from '@cephwire/cli'
import { connect } from '@cephwire/rados'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { expect } from 'chai'
import { fakeIo } from '../support/io.js'
import type { Cluster } from '@cephwire/tools/ceph'

interface Ended {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Empty lines, and errors that `rados` repeats as a number. */
const noise = /^(?:error \d+: \(\d+\) .*)?\n/gm

for (const release of releasesUnderTest()) {
  describeWithCeph(
    `cephwire rados list-inconsistent-… and ls --pgid beside rados (${release})`,
    { release, programs: ['ceph-mgr', 'ceph-osd'] },
    function () {
      this.timeout(120_000)
      let cluster: Cluster
      /** Numbers of the pools. */
      let [id, wholeId] = ['', '']

      const own = async (words: readonly string[]): Promise<Ended> => {
        const io = fakeIo()
        const code = await run(['rados', '-c', cluster.conf, ...words], io)
        return { code, stdout: io.stdout.text(), stderr: io.stderr.text() }
      }
      const theirs = async (words: readonly string[], input = ''): Promise<Ended> => {
        const { code, stdout, stderr } = await cluster.rados(words, { input: Buffer.from(input) })
        return { code, stdout: stdout.toString(), stderr: stderr.replace(noise, '') }
      }
      before(async () => {
        const settings = { osd_pool_default_size: '2', osd_pool_default_min_size: '1' }
        cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 2, settings })
        for (const pool of ['spoilt', 'whole']) {
          await cluster.ceph(['osd', 'pool', 'create', pool, '3', '3', '--autoscale-mode', 'off'])
        }
        const client = await connect({ conf: cluster.conf })
        const pool = await client.openPool('spoilt')
        id = String(pool.id)
        wholeId = String((await client.openPool('whole')).id)
        await Promise.all(Array.from({ length: 30 }, (_, i) => pool.writeFull(`o${i}`, 'hello')))
        await pool.setXattr('o1', 'colour', 'red')
        await pool.createSnapshot('kept')
        await pool.writeFull('o1', 'hello again')
        // Behind the back of the other OSD.
        await client.mon.tell('osd.0', { prefix: 'truncobj', pool: 'spoilt', objname: 'o1', len: 2 })
        await client.mon.tell('osd.1', { prefix: 'setomapval', pool: 'spoilt', objname: 'o2', key: 'k', val: 'v' })
        await client.close()
        const found = async (): Promise<boolean> => {
          const listed = await Promise.all([0, 1, 2].map(seed => theirs(['list-inconsistent-obj', `${id}.${seed}`])))
          const spoilt = listed.filter(({ stdout }) => /"name":"o[12]"/.test(stdout))
          const all = listed.map(({ stdout }) => stdout).join('')
          // The manager hears of it later.
          const { stdout } = await theirs(['list-inconsistent-pg', 'spoilt'])
          const known = JSON.parse(stdout) as readonly string[]
          return (
            listed.every(({ code }) => code === 0) &&
            all.includes('"name":"o1"') &&
            all.includes('"name":"o2"') &&
            known.length === spoilt.length
          )
        }
        await Promise.all([0, 1, 2].map(seed => cluster.ceph(['pg', 'deep-scrub', `${id}.${seed}`])))
        while (!(await found())) await setTimeout(300)
      })
      after(() => cluster.stop())

      const lines = [
        ...['', '-f json-pretty ', '-f xml-pretty '].flatMap(format => [
          `${format}list-inconsistent-pg spoilt`,
          ...[0, 1, 2].map(seed => `${format}list-inconsistent-obj ID.${seed}`),
          `${format}list-inconsistent-snapset ID.0`
        ]),
        'list-inconsistent-pg whole',
        'list-inconsistent-pg nopool',
        'list-inconsistent-obj WHOLE.0',
        ...[0, 1, 2, 3, 7].map(seed => `ls --pgid ID.${seed}`),
        '-p spoilt ls --pgid ID.1',
        '-p whole ls --pgid ID.1',
        '-f json ls --pgid ID.2',
        'ls --pgid 99.1',
        'ls --pgid ID'
      ]
      for (const line of lines) {
        it(`${line} is the same`, async () => {
          const words = line.replace('ID', id).replace('WHOLE', wholeId).split(' ')
          const [ours, real] = await Promise.all([own(words), theirs(words)])
          expect(ours).to.deep.equal(real)
        })
      }

      it('says what is wrong with a name that is no placement group', async () => {
        const words = ['list-inconsistent-obj', 'x']
        const [ours, real] = [await own(words), await theirs(words)]
        expect(ours).to.deep.equal({ ...real, code: 1 })
      })
    }
  )
}
