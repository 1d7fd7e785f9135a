/*
  The NBD server on real Ceph, used by QEMU, libnbd and fio. librbd writes what they read, and reads what they write.
*/
import { execFile } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { serveNbd } from '@cephwire/rbd/nbd'
import { describeWithCeph, releasesUnderTest } from '@cephwire/testing/ceph'
import { runProgram } from '@cephwire/testing/examples'
import { itWith } from '@cephwire/testing/needs'
import { expect } from 'chai'
import { CMD, ERR, NbdClient } from '../../support/nbd-client.ts'
import { pythonPrelude } from '../../support/python.ts'
import { programs, sharedCluster } from './fixture.ts'
import type { Rados } from '@cephwire/rados'
import type { NbdServer } from '@cephwire/rbd/nbd'
import type { Cluster } from '@cephwire/testing/ceph'

const MiB = 2 ** 20

/** Python program that creates a parent and its striped clones through librbd. */
const generator = `
${pythonPrelude({ rbd_default_clone_format: '2' })}
import os
MiB = 1 << 20
api.create(io, 'base', 8 * MiB, 20)
with rbd.Image(io, 'base') as image:
    image.write(os.urandom(2 * MiB + 700), 0)
    image.write(os.urandom(100), 5 * MiB)
    image.create_snap('gold')
for name in ['disk', 'target', 'fio']:
    api.clone(io, 'base', 'gold', io, name, order=18, stripe_unit=65536, stripe_count=2)
with rbd.Image(io, 'disk') as image:
    image.write(os.urandom(300000), 6 * MiB + 3)
    image.create_snap('monday')
    image.write(b'x', 511)
    image.write(os.urandom(70001), 3 * MiB - 17)
    image.discard(MiB, MiB // 2)
    image.discard(6 * MiB, MiB // 4)
    image.resize(9 * MiB)
    image.write(b'end', 9 * MiB - 3)
    image.create_snap('tuesday')
    image.write(os.urandom(4096), 7 * MiB)
`

/** An entry of the JSON output of `nbdinfo --map`. */
interface Mapped {
  readonly offset: number
  readonly length: number
  readonly type: number
}

const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

for (const release of releasesUnderTest()) {
  describeWithCeph(`NBD server with real clients (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let rados: Rados | undefined
    let rbd: Rbd
    let directory: string
    let monday: Buffer
    let tuesday: Buffer

    const exportOf = async (spec: string): Promise<Buffer> => (await cluster.rbd(['export', spec, '-'])).stdout
    const fileOf = (name: string): Promise<Buffer> => readFile(join(directory, name))

    /** Runs a program in the directory of the test, and returns its output. Rejects if it fails. */
    async function run(line: string): Promise<string> {
      const [program, ...args] = line.split(' ')
      return (await promisify(execFile)(program!, args, { cwd: directory })).stdout
    }

    /** Serves an image while `use` runs, and returns the messages of the errors that the server has reported. */
    async function serving(
      spec: string,
      { writable = false, tcp = false },
      use: (server: NbdServer) => Promise<void>
    ): Promise<readonly string[]> {
      const errors: string[] = []
      const image = await rbd.open(spec, { writable, watch: true })
      const endpoint = tcp ? { port: 0 } : { path: join(directory, 'nbd.sock') }
      const server = await serveNbd(image, { ...endpoint, writable, onError: error => errors.push(error.message) })
      try {
        await use(server)
      } finally {
        await server.close()
        await image.close()
      }
      return errors
    }

    before(async () => {
      directory = await mkdtemp(join(tmpdir(), 'cephwire-nbd-'))
      cluster = await sharedCluster(release)
      expect((await once(cluster.python(generator), 'exit'))[0], 'librbd').to.equal(0)
      ;[monday, tuesday] = await Promise.all([exportOf('disk@monday'), exportOf('disk@tuesday')])
      await writeFile(join(directory, 'tuesday.raw'), tuesday)
      rados = await connect({ conf: cluster.conf })
      rbd = new Rbd(rados)
    })
    after(async () => {
      await rados?.close()
      await rm(directory, { recursive: true })
    })

    itWith(
      'qemu-img and nbdcopy read the same bytes over NBD as `rbd export` produces',
      ['qemu-img', 'nbdcopy', 'nbdinfo'],
      async () => {
        const errors = await serving('rbd/disk@tuesday', { tcp: true }, async ({ uri }) => {
          expect(uri).to.match(/^nbd:\/\/127\.0\.0\.1:\d+$/)
          expect(await run(`qemu-img compare -f raw -F raw ${uri} tuesday.raw`)).to.equal('Images are identical.\n')
          await run(`qemu-img convert -f raw -O raw ${uri}/rbd/disk@tuesday converted.raw`)
          await run(`nbdcopy --connections=4 --threads=4 ${uri} copied.raw`)
          const { exports } = JSON.parse(await run(`nbdinfo --json --list ${uri}`)) as { exports: object[] }
          expect(exports[0]).to.deep.include({
            'export-name': 'rbd/disk@tuesday',
            'export-size': 9 * MiB,
            contexts: ['base:allocation', 'qemu:dirty-bitmap:monday'],
            is_read_only: true,
            can_multi_conn: true
          })
        })
        expect(digest(await fileOf('converted.raw'))).to.equal(digest(tuesday))
        expect(digest(await fileOf('copied.raw'))).to.equal(digest(tuesday))
        expect(errors).to.deep.equal([])
      }
    )

    itWith(
      '`nbdinfo --map` shows the extents written by librbd, aligned outwards to sector boundaries',
      ['nbdinfo'],
      async () => {
        await serving('rbd/base@gold', {}, async ({ uri }) => {
          const map = JSON.parse(await run(`nbdinfo --json --map ${uri}`)) as Mapped[]
          expect(map.map(({ offset, length, type }) => [offset, offset + length, type])).to.deep.equal([
            [0, 2 * MiB + 1024, 0],
            [2 * MiB + 1024, 5 * MiB, 3],
            [5 * MiB, 5 * MiB + 512, 0],
            [5 * MiB + 512, 8 * MiB, 3]
          ])
        })
      }
    )

    itWith(
      'an incremental backup made with qemu-img and the NBD dirty bitmap matches the newer snapshot',
      ['qemu-img', 'nbdinfo'],
      async () => {
        const backup = Buffer.concat([monday], tuesday.length)
        await serving('rbd/disk@tuesday', {}, async ({ uri, address }) => {
          const context = 'qemu:dirty-bitmap:monday'
          const map = JSON.parse(await run(`nbdinfo --json --map=${context} ${uri}`)) as Mapped[]
          const dirty = map.filter(({ type }) => type === 1)
          expect(dirty.reduce((sum, { length }) => sum + length, 0)).to.be.below(2 * MiB)
          // QEMU shows a dirty range as one without data.
          const source = `driver=nbd,server.type=unix,server.path=${address as string},x-dirty-bitmap=${context}`
          const ofQemu = JSON.parse(await run(`qemu-img map --output=json --image-opts ${source}`)) as readonly {
            start: number
            length: number
            data: boolean
          }[]
          expect(ofQemu.filter(({ data }) => !data).map(({ start, length }) => [start, length])).to.deep.equal(
            dirty.map(({ offset, length }) => [offset, length])
          )
          const client = await new NbdClient(address).negotiate()
          for (const { offset, length } of dirty) {
            backup.set((await client.request({ type: CMD.read, offset, length })).data!, offset)
          }
          client.socket.destroy()
        })
        expect(digest(backup)).to.equal(digest(tuesday))
      }
    )

    itWith(
      'librbd reads back the changes that nbdcopy and the QEMU tools made to a clone over NBD',
      ['nbdcopy', 'qemu-img', 'qemu-io'],
      async () => {
        const content = Buffer.alloc(8 * MiB)
        const writers = [
          (uri: string) => `nbdcopy --flush --connections=4 --threads=4 source.raw ${uri}`,
          (uri: string) => `qemu-img convert -n -W -f raw -O raw source.raw ${uri}`
        ]
        const errors = await serving('rbd/target', { writable: true }, async ({ uri }) => {
          for (const [i, writer] of writers.entries()) {
            content.fill(0).set(randomBytes(3 * MiB), (1 + 3 * i) * MiB + 1000)
            await writeFile(join(directory, 'source.raw'), content)
            await run(writer(uri))
            // The snapshot takes the exclusive lock from the server, which acquires it again for its next write.
            await cluster.rbd(['snap', 'create', `target@${i}`])
            expect(digest(await exportOf(`target@${i}`))).to.equal(digest(content))
          }
          const commands = ['write -f -P 7 100 5000', 'write -z 5M 70000', 'discard 6M 1M', 'flush']
          await promisify(execFile)('qemu-io', [
            '-f',
            'raw',
            '-d',
            'unmap',
            ...commands.flatMap(each => ['-c', each]),
            uri
          ])
        })
        content.fill(7, 100, 5100).fill(0, 5 * MiB, 5 * MiB + 70_000)
        content.fill(0, 6 * MiB, 7 * MiB)
        expect(digest(await exportOf('target'))).to.equal(digest(content))
        expect(errors).to.deep.equal([])
      }
    )

    itWith(
      'random writes by fio over NBD pass verification, both over NBD and in the output of `rbd export`',
      ['fio'],
      async () => {
        const job = 'fio --name=job --rw=randwrite --bsrange=4k-64k --size=8m --verify=crc32c --verify_state_save=0'
        const errors = await serving('rbd/fio', { writable: true }, async ({ uri }) => {
          await run(`${job} --ioengine=nbd --uri=${uri} --iodepth=16`)
        })
        await writeFile(join(directory, 'fio.raw'), await exportOf('fio'))
        await run(`${job} --filename=fio.raw --verify_only`)
        expect(errors).to.deep.equal([])
      }
    )

    itWith(
      'the serve-nbd example converts a snapshot to a qcow2 file with identical content, which a failed run does not replace',
      ['qemu-img'],
      async () => {
        const program = readFileSync(new URL('../../../examples/serve-nbd.ts', import.meta.url), 'utf8')
        const args = ['rbd/disk@tuesday', join(directory, 'disk.qcow2')]
        expect(await runProgram(program, { args, env: { CEPH_CONF: cluster.conf } }).ended).to.include({ code: 0 })
        const failing = program.replace('const part', "image.read = () => Promise.reject(new Error('outage'))\n$&")
        expect(await runProgram(failing, { args, env: { CEPH_CONF: cluster.conf } }).ended).to.include({ code: 1 })
        await run('qemu-img compare -f qcow2 -F raw disk.qcow2 tuesday.raw')
      }
    )

    it('NBD reads and block status requests fail with EIO once the exported snapshot has been removed', async () => {
      await cluster.rbd(['snap', 'create', 'disk@doomed'])
      const errors = await serving('rbd/disk@doomed', {}, async ({ address }) => {
        const client = await new NbdClient(address).negotiate({ contexts: ['base:allocation'] })
        expect((await client.request({ type: CMD.read, length: 512 })).error).to.equal(0)
        await cluster.rbd(['snap', 'rm', 'disk@doomed'])
        for (const type of [CMD.read, CMD.blockStatus]) {
          expect((await client.request({ type, length: 512 })).error).to.equal(ERR.EIO)
        }
        client.socket.destroy()
      })
      expect(errors).to.have.length(2)
    })
  })
}
