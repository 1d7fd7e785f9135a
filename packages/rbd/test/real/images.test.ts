import { readFileSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { connect } from '@cephwire/rados'
import { countObjects, toImage } from '@cephwire/rados/internal'
import { Rbd } from '@cephwire/rbd'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { runProgram } from '@cephwire/testing/examples'
import { SEED, sampled, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { clip, union, without } from '../../src/core/extents.ts'
import { pythonPrelude } from '../support/python.ts'
import type { Extent, Rados } from '@cephwire/rados'
import type { Image } from '@cephwire/rbd'
import type { Cluster } from '@cephwire/testing/ceph'
import type { RunningProgram } from '@cephwire/testing/examples'
import type { Readable } from 'node:stream'

const programs = ['ceph-mon', 'ceph-osd', 'python3-rbd'] as const
const IMAGES = sized(3, 8)

/**
 * Python program that creates varied images through librbd, with random writes, discards, resizes, snapshots and
 * clones.
 */
const generator = `
${pythonPrelude({ rbd_default_clone_format: '2', err_to_stderr: 'true' })}
import json, random
random.seed(${SEED})
pools, made = [io, open_pool('other')], []
api.namespace_create(pools[0], 'space')

def change(image):
    for _ in range(random.randrange(2, 9)):
        size, what = image.size(), random.randrange(12)
        at = random.randrange(size)
        length = min(size - at, random.choice([1, 512, 4096, 70000, 300000]))
        if what < 7:
            byte = random.choice([0, 0, 1, 2, 255]) if what < 2 else random.randrange(256)
            image.write(bytes([byte]) * length, at)
        elif what < 9:
            image.discard(at, length)
        elif what == 9:
            image.resize(max(1, random.randrange(2 * size)))
        else:
            image.create_snap('s%d' % sum(1 for _ in image.list_snaps()))

for i in range(${IMAGES}):
    io = random.choice(pools)
    io.set_namespace('space' if io is pools[0] and i % 4 == 3 else '')
    name, order = 'image%d' % i, random.choice([16, 17, 18, 20])
    parents = [each for each in made if each['snapshots']]
    features = rbd.RBD_FEATURE_LAYERING | random.choice([0, rbd.RBD_FEATURE_EXCLUSIVE_LOCK | rbd.RBD_FEATURE_OBJECT_MAP | rbd.RBD_FEATURE_FAST_DIFF])
    stripe = random.choice([{}, {}, {'stripe_unit': 1 << (order - 3), 'stripe_count': 3}])
    if parents and random.randrange(3) > 0:
        parent = random.choice(parents)
        source = pools[parent['pool']].dup() if hasattr(io, 'dup') else pools[parent['pool']]
        source.set_namespace(parent['namespace'])
        where = io.dup()
        if not stripe and parent['stripe_unit'] > 1 << order:
            # The clone would inherit a stripe unit that exceeds its object size. That of an unstriped parent is its object size.
            stripe = {'stripe_unit': 1 << order, 'stripe_count': 1}
        api.clone(source, parent['name'], random.choice(parent['snapshots']), where, name, features, order, **stripe)
    else:
        if stripe:
            features |= rbd.RBD_FEATURE_STRIPINGV2
        data = 'other' if random.randrange(4) == 0 else None
        api.create(io, name, random.randrange(1, 3 << 20), order, old_format=False, features=features, data_pool=data, **stripe)
    with rbd.Image(io, name) as image:
        image.metadata_set('number', str(i))
        for _ in range(3):
            change(image)
        snapshots = [each['name'] for each in image.list_snaps()]
        unit = image.stripe_unit()
    made.append({'pool': pools.index(io), 'namespace': io.get_namespace(), 'name': name, 'snapshots': snapshots, 'stripe_unit': unit})

# Larger than one read batch: an extent that starts with zeros, an all-zero extent, and many small stripes.
io = open_pool('rbd')
for name, layout in [('large', {'order': 24}), ('fine', {'order': 22, 'stripe_unit': 4096, 'stripe_count': 2})]:
    api.create(io, name, 34 << 20, old_format=False, **layout)
    with rbd.Image(io, name) as image:
        image.write(bytes(5 << 20) + random.randbytes(4 << 20), 0)
        image.write(bytes(5 << 20), 16 << 20)
        image.write(random.randbytes(1 << 20), 33 << 20)
    made.append({'pool': 0, 'namespace': '', 'name': name, 'snapshots': []})

# An erasure-coded data pool, with stripes beyond the end of their object.
api.create(io, 'coded', 1 << 20, 18, old_format=False, data_pool='coded', stripe_unit=65536, stripe_count=2)
with rbd.Image(io, 'coded') as image:
    image.write(b'short' * 1000, 0)
made.append({'pool': 0, 'namespace': '', 'name': 'coded', 'snapshots': []})

# Shrunk to the first stripe unit of its second object set, and grown again after a snapshot.
api.create(io, 'regrown', 6 << 16, 16, old_format=False, stripe_unit=16384, stripe_count=2)
with rbd.Image(io, 'regrown') as image:
    image.write(b'x' * (6 << 16), 0)
    image.create_snap('s0')
    image.resize((2 << 16) + 1)
    image.create_snap('s1')
    image.resize(6 << 16)
made.append({'pool': 0, 'namespace': '', 'name': 'regrown', 'snapshots': ['s0', 's1']})

api.create(io, 'encrypted', 8 << 20)
with rbd.Image(io, 'encrypted') as image:
    image.encryption_format(rbd.RBD_ENCRYPTION_FORMAT_LUKS1, 'passphrase')
    image.write(b'secret' * 1000, 0)
    image.create_snap('s0')
    image.write(b'another' * 1000, 100000)
made.append({'pool': 0, 'namespace': '', 'name': 'encrypted', 'snapshots': ['s0']})
print(json.dumps(made))
`

interface Made {
  readonly pool: 0 | 1
  readonly namespace: string
  readonly name: string
  readonly snapshots: readonly string[]
}

/** An entry of the JSON output of `rbd diff`. */
interface Listed {
  readonly offset: number
  readonly length: number
  readonly exists: string
}

const isInside = (part: Listed, other: Listed): boolean =>
  part.exists === other.exists &&
  part.offset >= other.offset &&
  part.offset + part.length <= other.offset + other.length

/**
 * Returns the extents of the objects that lie beyond the end of any of the given snapshots. If a diff spans those
 * snapshots, librbd's fast diff does not report the removal of these objects: src/librbd/object_map/DiffRequest.cc
 */
function trimmedExtents(image: Image, snapshots: readonly (string | undefined)[]): readonly Extent[] {
  const { objectSize, stripe, size } = image
  const layout = { objectSize, stripeUnit: stripe.unit, stripeCount: stripe.count }
  const sizes = image.snapshots.filter(({ name }) => snapshots.includes(name)).map(snapshot => snapshot.size)
  const extents: Extent[] = []
  for (let object = countObjects(layout, Math.min(size, ...sizes)); object < countObjects(layout, size); object++) {
    extents.push(...toImage(layout, object, { offset: 0, length: objectSize }))
  }
  return union(extents)
}

async function bytesOf(stream: Readable): Promise<Buffer> {
  const pieces: Uint8Array[] = []
  for await (const piece of stream) pieces.push(piece as Uint8Array)
  return Buffer.concat(pieces)
}

for (const release of releasesUnderTest()) {
  describeWithCeph(`images of librbd (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let rados: Rados | undefined
    let rbd: Rbd
    let directory: string
    let made: readonly Made[]
    const pools = ['rbd', 'other'] as const

    before(async () => {
      directory = await mkdtemp(join(tmpdir(), 'cephwire-backup-'))
      // BlueStore, because memstore corrupts the data of snapshots.
      const settings = { osd_objectstore: 'bluestore', bluestore_block_size: String(2 ** 32) }
      cluster = await startCluster({ release, monitors: 1, osds: 3, settings })
      for (const pool of pools) await cluster.ask(`osd pool create ${pool} 8`)
      await cluster.ask('osd erasure-code-profile set small k=2 m=1 crush-failure-domain=osd')
      await cluster.ask('osd pool create coded 2 2 erasure small')
      await cluster.ask('osd pool set coded allow_ec_overwrites true')
      const { code, stdout, stderr } = await cluster.runPython(generator, { timeout: 180_000 })
      expect(code, `librbd: ${stderr}`).to.equal(0)
      made = JSON.parse(stdout.toString()) as Made[]
      rados = await connect({ conf: cluster.conf })
      rbd = new Rbd(rados)
    })
    after(async () => {
      await rados?.close()
      await cluster.stop()
      await rm(directory, { recursive: true })
    })

    /**
     * Calls a function for each snapshot and for HEAD of every generated image, with its spec and the earlier
     * snapshots.
     */
    async function forEach(
      visit: (spec: string, image: Image, earlier: readonly (string | undefined)[]) => Promise<void>
    ): Promise<void> {
      for (const { pool, namespace, name, snapshots } of made) {
        const image = await rbd.open({ pool: pools[pool], namespace, name })
        expect(image.snapshots.map(({ name }) => name)).to.deep.equal(snapshots)
        const spec = [pools[pool], namespace, name].filter(word => word !== '').join('/')
        for (const [i, snapshot] of snapshots.entries()) {
          await visit(`${spec}@${snapshot}`, image.at(snapshot), [undefined, ...snapshots.slice(0, i)])
        }
        await visit(spec, image, [undefined, ...snapshots])
      }
    }

    const theirs = async (...args: string[]): Promise<Buffer> => {
      const { code, stdout, stderr } = await cluster.rbd(args, { timeout: 60_000 })
      if (code !== 0) throw new Error(`rbd ${args.join(' ')}: ${stderr}`)
      return stdout
    }
    const expectSame = (ours: Buffer, expected: Buffer, what: string): void => {
      if (ours.equals(expected)) return
      const at = ours.findIndex((byte, i) => byte !== expected[i])
      expect([ours.length, at], `length, and the first differing byte of ${what}`).to.deep.equal([expected.length, -1])
    }

    const fileOf = async (write: (path: string) => Promise<void>): Promise<Buffer> => {
      const path = join(directory, 'exported')
      await write(path)
      return readFile(path).finally(() => rm(path))
    }
    const restore = async (input: Buffer, spec: string): Promise<void> => {
      const { code, stderr } = await cluster.rbd(['import-diff', '-', spec, '--no-progress'], { input })
      expect(code, stderr).to.equal(0)
    }
    const contentOf = (spec: string): Promise<Buffer> => theirs('export', spec, '-', '--no-progress')
    const fill = (spec: string, bytes: string): Promise<Buffer> =>
      theirs('bench', spec, '--io-type', 'write', '--io-size', '1M', '--io-threads', '1', '--io-total', bytes)
    const runExample = (name: string, ...args: string[]): RunningProgram['ended'] => {
      const program = readFileSync(new URL(`../../examples/${name}.ts`, import.meta.url), 'utf8')
      const env = { CEPH_CONF: cluster.conf, PATH: `${directory}:${process.env['PATH']!}` }
      return runProgram(program, { args, env }).ended
    }

    it(`export(), exportTo(), read() and createReadStream() return the same content as \`rbd export\` (seed ${SEED})`, async () => {
      await forEach(async (spec, image) => {
        const expected = await contentOf(spec)
        expectSame(await bytesOf(image.export()), expected, spec)
        expectSame(await fileOf(path => image.exportTo(path)), expected, `the file of ${spec}`)
        expectSame(await image.read({ offset: 1 }), expected.subarray(1), `a read of ${spec}`)
        const [start, end] = [Math.floor(image.size / 3), Math.floor(image.size / 2)]
        expectSame(
          await bytesOf(image.createReadStream({ start, end })),
          expected.subarray(start, end + 1),
          `a range of ${spec}`
        )
      })
    })

    it('diff() and exportDiff() match `rbd diff` and `rbd export-diff` between any two snapshots', async () => {
      await forEach(async (spec, image, earlier) => {
        for (const from of sampled(earlier, 3)) {
          const since = from === undefined ? [] : ['--from-snap', from]
          const listed = JSON.parse((await theirs('diff', spec, ...since, '--format', 'json')).toString()) as Listed[]
          const ours: Listed[] = []
          for await (const { offset, length, exists } of image.diff({ from })) {
            ours.push({ offset, length, exists: String(exists) })
          }
          // Pacific also lists ranges that were truncated in between.
          if (release === 'pacific' && !isDeepStrictEqual(ours, listed)) {
            for (const part of ours)
              expect(
                listed.some(other => isInside(part, other)),
                `${spec} since ${from}`
              ).to.equal(true)
            continue
          }
          expect(ours, `${spec} since ${from}`).to.deep.equal(listed)
          const expected = await theirs('export-diff', spec, '-', '--no-progress', ...since)
          expectSame(await bytesOf(image.exportDiff({ from })), expected, `${spec} since ${from}`)
          expectSame(
            await fileOf(path => image.exportDiffTo(path, { from })),
            expected,
            `the file of ${spec} since ${from}`
          )
        }
      })
    })

    it("whole-object diffs and listChildren() match the output of Ceph's rbd tool", async () => {
      await forEach(async (spec, image, earlier) => {
        for (const from of sampled(earlier, 3)) {
          const since = from === undefined ? [] : ['--from-snap', from]
          const args = ['diff', spec, '--whole-object', ...since, '--format', 'json']
          const listed = JSON.parse((await theirs(...args)).toString()) as Listed[]
          const ours: Listed[] = []
          for await (const { offset, length, exists } of image.diff({ from, wholeObject: true, fastDiff: true })) {
            ours.push({ offset, length, exists: String(exists) })
          }
          // Without object maps, rbd also lists partial objects.
          if (image.features.has('fast-diff')) {
            const trimmed = trimmedExtents(image, earlier.slice(earlier.indexOf(from) + 1))
            const comparable = ours.flatMap(part =>
              part.exists === 'true' ? [part] : without([part], trimmed).map(rest => ({ ...rest, exists: 'false' }))
            )
            expect(comparable, `${spec} since ${from}`).to.deep.equal(listed)
            // The zero extents that rbd omits are checked against the content of the image.
            const omitted = ours.flatMap(part => (part.exists === 'true' ? [] : clip(trimmed, part)))
            const content = omitted.length === 0 ? Buffer.alloc(0) : await contentOf(spec)
            for (const { offset, length } of omitted) {
              expectSame(content.subarray(offset, offset + length), Buffer.alloc(length), `${offset} of ${spec}`)
            }
          }
          // In a striped image, an exact extent can span both changed and removed objects.
          const covered = union(ours)
          for await (const extent of image.diff({ from })) {
            expect(without([extent], covered), `${extent.offset} of ${spec} since ${from}`).to.deep.equal([])
          }
        }
        const children = await image.listChildren()
        expect(
          children.map(({ pool, namespace, name }) => ({ pool, pool_namespace: namespace, image: name })),
          spec
        ).to.deep.equal(JSON.parse((await theirs('children', spec, '--format', 'json')).toString()))
        for (const child of children) {
          const clone = await rbd.open({ pool: child.poolId, namespace: child.namespace, id: child.id })
          expect(clone.name).to.equal(child.name)
          expect(await clone.getParent()).to.include({ id: image.id, name: image.name })
        }
      })
    })

    it('`rbd import --export-format 2` restores an image and its snapshots from export({ format: 2 })', async () => {
      const image = await rbd.open('rbd/encrypted')
      const input = await bytesOf(image.export({ format: 2 }))
      const { code, stderr } = await cluster.rbd(['import', '--export-format', '2', '-', 'imported'], { input })
      expect(code, stderr).to.equal(0)
      for (const at of ['', '@s0']) expectSame(await contentOf(`imported${at}`), await contentOf(`encrypted${at}`), at)
    })

    it('`rbd import-diff` restores every nightly backup written by the example backup program', async () => {
      await cluster.ask('osd pool create nightly 1')
      const image = await rbd.create('nightly/disk', 2 ** 23)
      const nights: Buffer[] = []
      for (const total of ['1M', '2M']) {
        await fill('nightly/disk', total)
        nights.push(await image.read())
        const { code, stderr } = await runExample('02-backup', 'backup', 'nightly', directory)
        expect(code, stderr).to.equal(0)
      }
      await theirs('create', 'restored-nightly', '--size', '1')
      const folder = join(directory, `disk.${image.id}`)
      const files = (await readdir(folder)).sort()
      expect(files).to.have.lengthOf(nights.length)
      for (const [i, file] of files.entries()) {
        await restore(await readFile(join(folder, file)), 'restored-nightly')
        expectSame(await contentOf('restored-nightly'), nights[i]!, file)
      }
    })

    it('the S3 backup and Kubernetes volume examples of the recipes work on a real cluster', async () => {
      const rclone = 'case $1 in lsf) mkdir -p "$2"; ls "$2";; rcat) cat >"$2";; moveto) mv "$2" "$3";; esac'
      await writeFile(join(directory, 'rclone'), `#!/bin/sh\n${rclone}\n`, { mode: 0o755 })
      await theirs('create', 'other/volume', '--size', '8')
      await theirs('image-meta', 'set', 'other/volume', 'csi.storage.k8s.io/pvc/namespace', 'shop')
      await theirs('image-meta', 'set', 'other/volume', 'csi.storage.k8s.io/pvc/name', 'orders')
      const used = join(directory, 'used.json')
      expect(await runExample('grown-volumes', 'other', used)).to.include({ code: 0, stdout: '' })
      await theirs('snap', 'create', 'other/volume@friday')
      const bucket = join(directory, 'bucket')
      expect((await runExample('backup-to-s3', 'other', bucket)).stdout).to.match(/volume\S+\.full$/m)
      await fill('other/volume', '1M')
      await theirs('snap', 'create', 'other/volume@saturday')
      expect(await runExample('grown-volumes', 'other', used)).to.include({ code: 0, stdout: 'shop/orders: +4 MiB\n' })
      // An upload that fails halfway is repeated by the next run.
      await writeFile(
        join(directory, 'rclone'),
        `#!/bin/sh\n${rclone.replace('cat >"$2"', 'head -c 9 >"$2"; exit 1')}\n`
      )
      expect(await runExample('backup-to-s3', 'other', bucket)).to.include({ code: 1, stdout: '' })
      await writeFile(join(directory, 'rclone'), `#!/bin/sh\n${rclone}\n`)
      const { stdout } = await runExample('backup-to-s3', 'other', bucket)
      const expected = await theirs('export-diff', 'other/volume@saturday', '--from-snap', 'friday', '-')
      expectSame(await readFile(stdout.trim()), expected, stdout)
    })

    it('an aborted or truncated export cannot be mistaken for a complete export', async () => {
      const image = await rbd.open('rbd/large')
      const before = await readdir(directory)
      for (const share of [0, 0.2, 0.5, 0.6]) {
        for (const method of ['exportTo', 'exportDiffTo'] as const) {
          const stop = new AbortController()
          const progress = (done: number): void => (done >= share ? stop.abort('enough') : undefined)
          const exporting = image[method](join(directory, 'cut'), { signal: stop.signal, progress })
          expect(await exporting.catch((reason: unknown) => reason), `${method} at ${share}`).to.equal('enough')
        }
      }
      expect(await readdir(directory)).to.deep.equal(before)
      await theirs('create', 'cut', '--size', '1')
      const input = (await bytesOf(image.exportDiff())).subarray(0, -1)
      expect((await cluster.rbd(['import-diff', '-', 'cut'], { input })).code).to.not.equal(0)
    })

    it('exportDiff() of HEAD is complete even if another client creates a snapshot after the image was opened', async () => {
      await theirs('create', 'later', '--size', '4')
      await fill('later', '1M')
      await theirs('snap', 'create', 'later@one')
      await fill('later', '2M')
      const image = await rbd.open('rbd/later')
      await theirs('snap', 'create', 'later@two')
      const expected = await theirs('export-diff', 'later', '--from-snap', 'one', '-')
      expectSame(await bytesOf(image.exportDiff({ from: 'one' })), expected, 'later')
    })

    it('reads and exports fail with ENOENT instead of returning zeros after the image or snapshot is removed', async () => {
      await theirs('create', 'going', '--size', '4')
      await fill('going', '1M')
      await theirs('snap', 'create', 'going@one')
      const image = await rbd.open('rbd/going')
      const expectGone = async (reading: Promise<unknown>): Promise<void> =>
        void expect(await reading.then(() => 'it was read', String)).to.match(
          /ENOENT: .* was removed after .* \(rbd\/going(@one)?\)$/
        )
      await theirs('snap', 'rm', 'going@one')
      await fill('going', '1M')
      await expectGone(bytesOf(image.at('one').export()))
      await expectGone(bytesOf(image.at('one').exportDiff()))
      await expectGone(bytesOf(image.exportDiff({ from: 'one' })))
      await theirs('rm', 'going')
      await expectGone(image.read({ length: 10 }))
      await expectGone(image.listExtents().next())
    })

    it('create() uses the erasure-coded data pool configured with `rbd config pool set … rbd_default_data_pool`', async () => {
      await theirs('config', 'pool', 'set', 'rbd', 'rbd_default_data_pool', 'coded')
      try {
        expect((await rbd.create('rbd/defaulted', 1)).dataPoolId).to.equal((await rados!.openPool('coded')).id)
      } finally {
        await rbd.config.remove({ pool: 'rbd' }, 'rbd_default_data_pool')
      }
      await rbd.remove('rbd/defaulted')
    })

    it('listExtents() of a clone fails if the clone is flattened and its parent removed during the iteration', async () => {
      await theirs('create', 'base', '--size', '4')
      await fill('base', '1M')
      await theirs('snap', 'create', 'base@s')
      const clone = await (await rbd.open('rbd/base')).at('s').clone('rbd/flat', { format: 2 })
      const extents = clone.listExtents()
      await extents.next()
      for (const line of ['flatten flat', 'snap rm base@s', 'rm base']) await theirs(...line.split(' '))
      expect(await extents.next().then(() => 'it has ended', String))
        .to.include('was removed after')
        .and.include('(parent of rbd/flat)')
    })

    it('export(), exportDiff() and diff() throw for a misspelt option or an invalid format', async () => {
      const image = await rbd.open('rbd/encrypted')
      expect(() => image.exportDiff({ fromSnap: 's0' } as never)).to.throw('fromSnap')
      expect(() => image.diff({ form: 's0' } as never)).to.throw('did you mean from?')
      expect(() => image.export({ format: 3 } as never)).to.throw(RangeError)
    })
  })
}
