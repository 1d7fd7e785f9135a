import { connect } from '@cephwire/rados'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'
import type { Cluster } from '@cephwire/testing/ceph'

const programs = ['ceph-mon', 'ceph-osd'] as const

/**
 * Program that performs each kind of write and prints the result. The data depends only on its argument, so a second
 * process sends different writes with the same tids. An OSD that mistook both for one client would drop them as
 * duplicates.
 */
const program = `
import { pipeline } from 'node:stream/promises'
import { connect } from '@cephwire/rados'

const word = process.argv.at(-1)
const bytes = text => new TextEncoder().encode(text)
const text = bytes => new TextDecoder().decode(bytes)
const rados = await connect({ msMode: process.env.MODE })
const pool = await rados.openPool('data')
const print = async what => console.log(what, text(await pool.read('o')))

await pool.writeFull('o', bytes(word))
await print('writeFull')
await pool.append('o', bytes('!'))
await print('append')
await pool.write('o', bytes(word.toUpperCase()), { offset: 1 })
await print('write')
await pool.truncate('o', word.length)
await print('truncate')
await pool.setXattr('o', 'x', bytes(word))
console.log('setXattr', text(await pool.getXattr('o', 'x')))
await pool.removeXattr('o', 'x')
console.log('removeXattr', await pool.getXattr('o', 'x').catch(error => error.code))
await pool.setOmap('o', [[word, bytes(word)], ['other', bytes(word)]])
console.log('setOmap', text((await pool.getOmap('o', [word])).get(word)))
await pool.removeOmap('o', [word])
console.log('removeOmap', (await pool.getOmap('o', [word, 'other'])).size)
await pool.clearOmap('o')
console.log('clearOmap', (await pool.getOmap('o', ['other'])).size)
await pool.setOmapHeader('o', bytes(word))
console.log('setOmapHeader', text(await pool.getOmapHeader('o')))
await pool.remove('o')
await pool.exec('o', 'hello', 'record_hello', bytes(word), { writes: true })
await print('exec')
await pool.copy({ oid: 'o' }, 'copy')
console.log('copy', text(await pool.read('copy')))
await pool.remove('copy')
console.log('remove', await pool.read('copy').catch(error => error.code))
await pool.writeOp('o').writeFull(bytes(word)).setXattr('both', bytes(word)).run()
await print('writeOp')
const watch = pool.watch('o')
await watch.ready()
console.log('watch', (await pool.listWatchers('o')).length)
await watch.close()
console.log('unwatch', (await pool.listWatchers('o')).length)
const { id } = await pool.createSnapshot(word)
await pool.writeFull('o', 'changed')
await pool.rollback('o', id)
await print('rollback')
await pool.removeSnapshot(word)
await pipeline([bytes(word), bytes('...')], pool.createWriteStream('o', { chunkBytes: 3 }))
await print('createWriteStream')
await pool.writeFull('o', word)
await rados.close()
`

for (const release of releasesUnderTest()) {
  describeWithCeph(`consecutive client processes (${release})`, { release, programs }, () => {
    let cluster: Cluster
    before(async () => {
      cluster = await startCluster({ release, monitors: 1, osds: 1 })
      // Duplicate detection is per PG, so all ops must go to one PG.
      await cluster.ask('osd pool create data 1 1')
    })
    after(() => cluster.stop())

    for (const msMode of ['legacy', 'crc', 'secure'] as const) {
      it(`the writes of a second process with the same tids are not dropped as duplicates (${msMode})`, async () => {
        const env = { CEPH_CONF: cluster.conf, MODE: msMode }
        for (const word of ['one', 'two']) {
          const { code, stdout, stderr } = await runProgram(program, { args: [word], env }).ended
          expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' })
          const mixed = `${word[0]}${word.toUpperCase()}`
          expect(stdout.trim().split('\n')).to.deep.equal([
            `writeFull ${word}`,
            `append ${word}!`,
            `write ${mixed}`,
            `truncate ${mixed.slice(0, word.length)}`,
            `setXattr ${word}`,
            'removeXattr ENODATA',
            `setOmap ${word}`,
            'removeOmap 1',
            'clearOmap 0',
            `setOmapHeader ${word}`,
            `exec Hello, ${word}!`,
            `copy Hello, ${word}!`,
            'remove ENOENT',
            `writeOp ${word}`,
            'watch 1',
            'unwatch 0',
            `rollback ${word}`,
            `createWriteStream ${word}...`
          ])
        }
        const rados = await connect({ conf: cluster.conf, msMode })
        const last = await (await rados.openPool('data')).read('o')
        expect(new TextDecoder().decode(last)).to.equal('two')
        await rados.close()
      })
    }
  })
}
