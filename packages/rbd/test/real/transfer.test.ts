import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from '@cephwire/rados'
import { mergeDiff, Rbd } from '@cephwire/rbd'
import { rejection } from '@cephwire/testing/async'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import { pythonPrelude } from '../support/python.ts'
import { collect } from '../support/transfer.ts'
import type { Rados } from '@cephwire/rados'
import type { Cluster } from '@cephwire/testing/ceph'

const programs = ['ceph-mon', 'ceph-osd', 'python3-rbd'] as const
const OBJECT = 2 ** 16

const prelude = `
${pythonPrelude({ rbd_default_clone_format: '2' })}
import hashlib, json
OBJECT = ${OBJECT}
`

/** Creates a clone with a history, an image that was rolled back, and a sparse image with 2^18 objects. */
const generator = `
api.create(io, 'base', 8 * OBJECT, 16)
with rbd.Image(io, 'base') as image:
    image.write(b'parent' * 80000, 0)
    image.create_snap('s')
api.clone(io, 'base', 's', io, 'disk')
with rbd.Image(io, 'disk') as image:
    image.metadata_set('color', 'blue')
    image.write(b'one' * 30000, 100)
    image.discard(3 * OBJECT, OBJECT)
    image.create_snap('a')
    image.protect_snap('a')
    image.resize(5 * OBJECT + 512)
    image.resize(10 * OBJECT)
    image.write(b'two' * 1000 + bytes(9000), OBJECT - 10)
    image.write(b'end', 9 * OBJECT)
    image.create_snap('b')
    image.write(b'head', 4 * OBJECT)
api.create(io, 'rolled', 4 * OBJECT, 16)
with rbd.Image(io, 'rolled') as image:
    image.write(b'old', 0)
    image.create_snap('a')
    image.create_snap('b')
    image.write(b'new', 0)
    image.create_snap('c')
    image.rollback_to_snap('b')
api.create(io, 'sparse', OBJECT << 18, 16)
with rbd.Image(io, 'sparse') as image:
    image.write(b'x', OBJECT << 17)
print('null')
`

/** Prints the name, protection and digest of each snapshot of some images, and the digest of HEAD. */
const historiesOf = (names: readonly string[]): string => `
def history(name):
    with rbd.Image(io, name, read_only=True) as image:
        for snapshot in [each['name'] for each in image.list_snaps()] + [None]:
            image.set_snap(snapshot)
            digest = hashlib.sha256(image.read(0, image.size())).hexdigest()
            yield [snapshot, bool(snapshot and image.is_protected_snap(snapshot)), digest]
print(json.dumps([list(history(name)) for name in ${JSON.stringify(names)}]))
`

type History = readonly (readonly [snapshot: string | null, isProtected: boolean, digest: string])[]

for (const release of releasesUnderTest()) {
  describeWithCeph(`imports, copies and diffs, verified with librbd (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let rados: Rados | undefined
    let rbd: Rbd
    let directory: string

    async function librbd<T>(program: string): Promise<T> {
      const python = cluster.python(prelude + program)
      const [output, ended] = await Promise.all([text(python.stdout), once(python, 'exit')])
      expect(ended[0], 'librbd').to.equal(0)
      return JSON.parse(output) as T
    }
    async function theirs(line: string): Promise<void> {
      const { code, stderr } = await cluster.rbd(line.split(' '))
      expect(code, `${line}: ${stderr}`).to.equal(0)
    }

    before(async () => {
      // BlueStore, because memstore corrupts the data of snapshots.
      const settings = { osd_objectstore: 'bluestore', bluestore_block_size: String(2 ** 32) }
      cluster = await startCluster({ release, monitors: 1, osds: 1, settings })
      // The only directory that `rbd` shares with this process if it runs in a chroot.
      directory = cluster.dir
      await cluster.ask('osd pool create rbd 4')
      await librbd(generator)
      rados = await connect({ conf: cluster.conf })
      rbd = new Rbd(rados)
    })
    after(async () => {
      await rados?.close()
      await cluster.stop()
    })

    it('librbd can read every snapshot of a clone that was copied with deepCopy() or restored with import()', async () => {
      const disk = await rbd.open('rbd/disk')
      await theirs(`export disk ${directory}/disk.v2 --export-format 2`)
      await rbd.import('rbd/imported', join(directory, 'disk.v2'), { format: 2 })
      expect((await disk.deepCopy('rbd/deep')).parent).to.deep.equal(disk.parent)
      await disk.deepCopy('rbd/flat', { flatten: true, stripe: { unit: 8192, count: 3 } })
      await disk.copy('rbd/copy')
      const [original, copy, ...others] = await librbd<History[]>(
        historiesOf(['disk', 'copy', 'imported', 'deep', 'flat'])
      )
      expect(others).to.deep.equal([original, original, original])
      expect(copy).to.deep.equal(original!.slice(-1))
    })

    it('importDiff() and mergeDiff() are compatible with `rbd export-diff` and `rbd merge-diff`', async () => {
      const [a, b, merged] = [join(directory, 'a.diff'), join(directory, 'b.diff'), join(directory, 'merged.diff')]
      await Promise.all([theirs(`export-diff disk@a ${a}`), theirs(`export-diff disk@b --from-snap a ${b}`)])
      await theirs(`merge-diff ${a} ${b} ${merged}`)
      await mergeDiff(a, b, `${merged}.ours`)
      expect((await readFile(`${merged}.ours`)).equals(await readFile(merged))).to.equal(true)

      const restored = await rbd.create('rbd/restored', 0, { objectSize: OBJECT })
      await restored.importDiff(a)
      await librbd("with rbd.Image(io, 'restored') as image: image.write(b'x', 2 * OBJECT)\nprint('null')")
      expect(await rejection(restored.importDiff(b))).to.include({ code: 'ESTALE' })
      await theirs('snap rollback restored@a')
      await restored.importDiff(b)
      const histories = await librbd<History[]>(historiesOf(['disk', 'restored']))
      const [original, copy] = histories.map(history => history.slice(0, 2).map(([name, , digest]) => [name, digest]))
      expect(copy).to.deep.equal(original)
    })

    it('a whole-object diff taken right after a librbd rollback reports the rolled-back object', async () => {
      const image = await rbd.open('rbd/rolled')
      expect(await collect(image.diff({ from: 'c', wholeObject: true }))).to.deep.equal([
        { offset: 0, length: OBJECT, exists: true }
      ])
    })

    it('diffing a small range reads and checksums only the relevant block of an object map written by librbd', async () => {
      const image = await rbd.open('rbd/sparse')
      const range = { offset: OBJECT * (2 ** 17 - 2), length: 4 * OBJECT }
      const expected = [{ offset: OBJECT * 2 ** 17, length: 1 }]
      const pool = await rados!.openPool('rbd')
      const map = `rbd_object_map.${image.id}`
      expect(await collect(image.listExtents(range))).to.deep.equal(expected)
      // Without its data, only the map reports the object. Damage in another block makes a load of the whole map fail.
      await pool.remove(`${image.objectPrefix}.${(2 ** 17).toString(16).padStart(16, '0')}`)
      await pool.write(map, Buffer.of(0xff), { offset: 18 })
      expect(await collect(image.diff({ ...range, wholeObject: true }))).to.have.lengthOf(1)
      await pool.write(map, Buffer.of(0xff), { offset: 18 + 2 ** 15 })
      expect(await collect(image.diff({ ...range, wholeObject: true }))).to.deep.equal([])
    })
  })
}
