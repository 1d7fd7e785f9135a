import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { pythonPrelude } from '../support/python.ts'
import type { Rados } from '@cephwire/rados'
import type { DiffOptions, Image } from '@cephwire/rbd'
import type { Cluster } from '@cephwire/testing/ceph'

const programs = ['ceph-mon', 'ceph-osd', 'python3-rbd'] as const
const IMAGES = sized(3, 8)

/**
 * Python program that applies random histories to images through librbd, and prints a digest of each snapshot and of
 * HEAD.
 */
const generator = `
${pythonPrelude({ rbd_default_clone_format: '2' })}
import hashlib, json, random
made = []
OBJECT = 1 << 16

def live(name, steps):
    with rbd.Image(io, name) as image:
        for method, *args in steps:
            getattr(image, method)(*args)
        snapshots = [each['name'] for each in image.list_snaps()]
        digests = []
        for snapshot in snapshots + [None]:
            image.set_snap(snapshot)
            digests.append(hashlib.sha256(image.read(0, image.size())).hexdigest())
    history = [[method, *[len(arg) if isinstance(arg, bytes) else arg for arg in args]] for method, *args in steps]
    made.append({'name': name, 'digests': digests, 'history': json.dumps(history)})

def at_random(size, is_clone):
    steps, sizes = [], {}
    for i in range(24):
        what, at = random.randrange(16), random.randrange(size)
        if what < 4:
            steps.append(['write', bytes([i + 1]) * min(size - at, random.choice([512, 5000, 100000])), at])
        elif what < 6:
            steps.append(['discard', at - at % OBJECT, min(size - at + at % OBJECT, random.choice([4096, OBJECT]))])
        elif what == 6:
            size = random.randrange(1, 12) * OBJECT // 2
            steps.append(['resize', size])
        elif what < 12 or not sizes:
            sizes['s%d' % i] = size
            steps.append(['create_snap', 's%d' % i])
        elif what < 14:
            snapshot = random.choice(list(sizes))
            size = sizes[snapshot]
            steps.append(['rollback_to_snap', snapshot])
        elif what == 14:
            snapshot = random.choice(list(sizes))
            del sizes[snapshot]
            steps.append(['remove_snap', snapshot])
        elif is_clone:
            is_clone = False
            steps.append(['flatten'])
    return steps

api.create(io, 'rolled', 4 * OBJECT, 16)
live('rolled', [['write', b'old', 0], ['create_snap', 'a'], ['create_snap', 'b'], ['write', b'new', 0], ['create_snap', 'c'],
                ['rollback_to_snap', 'b'], ['create_snap', 'd']])
api.create(io, 'base', 4 * OBJECT, 16)
live('base', [['write', b'parent' * 30000, 0], ['create_snap', 's']])
for i in range(${IMAGES}):
    random.seed(${SEED} + i)
    name, is_clone = 'image%d' % i, i % 2 == 1
    kind = random.choice([{}, {}, {'features': rbd.RBD_FEATURE_LAYERING}, {'stripe_unit': 8192, 'stripe_count': 3}])
    if is_clone:
        api.clone(io, 'base', 's', io, name, **kind)
    else:
        api.create(io, name, 4 * OBJECT, 16, **kind)
    live(name, at_random(4 * OBJECT, is_clone))
print(json.dumps(made))
`

interface Made {
  readonly name: string
  /** SHA-256 of the content of each snapshot, followed by that of HEAD. */
  readonly digests: readonly string[]
  readonly history: string
}

const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

/** Applies the extents of `image.diff()` to an earlier copy of the image, as `rbd import-diff` does. */
async function restore(earlier: Uint8Array, image: Image, options: DiffOptions): Promise<Uint8Array> {
  const copy = new Uint8Array(image.size)
  copy.set(earlier.subarray(0, image.size))
  for await (const { offset, length, exists } of image.diff(options)) {
    copy.set(exists ? await image.read({ offset, length }) : new Uint8Array(length), offset)
  }
  return copy
}

for (const release of releasesUnderTest()) {
  describeWithCeph(`images with a history (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let rados: Rados | undefined
    let rbd: Rbd
    let made: readonly Made[]

    before(async () => {
      // BlueStore, because memstore corrupts the data of snapshots.
      const settings = { osd_objectstore: 'bluestore', bluestore_block_size: String(2 ** 32) }
      cluster = await startCluster({ release, monitors: 1, osds: 1, settings })
      await cluster.ask('osd pool create rbd 4')
      const python = cluster.python(generator)
      const [output, ended] = await Promise.all([text(python.stdout), once(python, 'exit')])
      expect(ended[0], 'librbd').to.equal(0)
      made = JSON.parse(output) as Made[]
      rados = await connect({ conf: cluster.conf })
      rbd = new Rbd(rados)
    })
    after(async () => {
      await rados?.close()
      await cluster.stop()
    })

    for (const wholeObject of [false, true]) {
      const what = wholeObject ? 'whole-object diffs' : 'exact diffs'
      it(`${what} reproduce every snapshot of images that librbd has randomly modified (seed ${SEED})`, async () => {
        const wrong: string[] = []
        for (const { name, digests, history } of made) {
          const image = await rbd.open(`rbd/${name}`)
          const earlier = new Map<string | undefined, Uint8Array>([[undefined, new Uint8Array(0)]])
          const before = wrong.length
          for (const [i, to] of [...image.snapshots.map(({ name }) => name), undefined].entries()) {
            const then = to === undefined ? image : image.at(to)
            const content = await then.read()
            if (digestOf(content) !== digests[i]) wrong.push(`${name} at ${to}`)
            for (const [from, bytes] of earlier) {
              const restored = await restore(bytes, then, { from, wholeObject })
              if (digestOf(restored) !== digests[i]) wrong.push(`${name} from ${from} to ${to}`)
            }
            earlier.set(to, content)
          }
          if (wrong.length > before) wrong.push(history)
        }
        expect(wrong, wrong.join('\n')).to.deep.equal([])
      })
    }

    it('diff() reports the changes made by a snapshot rollback unless the fastDiff option is set', async () => {
      const image = await rbd.open('rbd/rolled@d')
      expect(await image.diff({ from: 'c', fastDiff: true }).next()).to.include({ done: true })
      expect(Buffer.concat(await image.exportDiff({ from: 'c' }).toArray()).includes('old')).to.equal(true)
    })

    it('an export fails instead of returning zeros when the data pool has been deleted', async () => {
      await cluster.ask('osd pool create data 1')
      const image = await rbd.create('rbd/elsewhere', 2 ** 20, { dataPool: 'data' })
      await cluster.ask('osd pool rm data data --yes-i-really-really-mean-it')
      for (const stream of [image.export(), image.exportDiff()]) {
        expect(await stream.toArray().then(() => 'it was read', String)).to.include('No such pool')
      }
    })
  })
}
