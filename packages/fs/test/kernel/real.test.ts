/*
  The kernel's client as the neighbour. It and our client take turns at random changes of one tree, and each has to see what
  the other has made: by path, in listings, and through archives in both directions.
*/
import { createReadStream } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { connect, constants } from '@cephwire/fs'
import { exportTar, importTar } from '@cephwire/fs/tar'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { describeWith } from '@cephwire/testing/needs'
import { kernelNeeds, kernelsUnderTest, startKernel } from '@cephwire/testing/kernel'
import { createRandom } from '@cephwire/testing/random'
import { SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { checkAppends, checkResumes, ROUNDS } from '../real/model/growing.ts'
import { kernelSide, ourSide } from './sides.ts'
import { Tree } from './tree.ts'
import type { CephFs } from '@cephwire/fs'
import type { Cluster } from '@cephwire/testing/ceph'
import type { Kernel } from '@cephwire/testing/kernel'
import type { Site } from '../real/model/growing.ts'
import type { Entry, Side } from './sides.ts'

const STEPS = sized(200, 3000)
const STEPS_PER_LISTING = 20
const STEPS_PER_ARCHIVE = 200
const TAR = "tar --format=posix --numeric-owner --sparse --xattrs --xattrs-include='*' --warning=none"
/** The xattr that `setcap cap_net_raw=ep` stores. */
const CAP_NET_RAW = '0100000200200000000000000000000000000000'

const withoutAcls = (entry: Entry): Entry => ({
  ...entry,
  xattrs: Object.fromEntries(Object.entries(entry.xattrs).filter(([name]) => !name.startsWith('system.')))
})

for (const release of releasesUnderTest()) {
  const programs = ['ceph-mon', 'ceph-osd', 'ceph-mds'] as const
  describeWithCeph(`CephFS beside the kernel (${release})`, { release, programs }, () => {
    for (const version of kernelsUnderTest()) {
      describeWith(`Linux ${version}`, [...kernelNeeds(version), 'python3', 'GNU tar'], () => {
        const stops: (() => unknown)[] = []
        let [cluster, kernel, fs, mount] = [] as unknown as [Cluster, Kernel, CephFs, string]
        let [ours, theirs] = [] as unknown as [Side, Side]

        before(async () => {
          // The kernel does not ask for journal flushes, and would wait up to 5 s for its own changes.
          const settings = { mds_tick_interval: '0.25' }
          const daemons = { monitors: 1, osds: 1, mds: 1, objectstore: 'bluestore' } as const
          cluster = await startCluster({ release, ...daemons, forKernel: true, settings })
          stops.unshift(() => cluster.stop())
          await cluster.createFileSystem('a')
          fs = await connect({ conf: cluster.conf, uid: 0, gid: 0 })
          stops.unshift(() => fs.destroy())
          kernel = await startKernel(version, cluster)
          stops.unshift(() => kernel.stop())
          mount = await kernel.mount('/', ['noatime'])
          ours = ourSide(fs)
          theirs = await kernelSide(kernel, mount)
        })
        after(async () => {
          for (const stop of stops) await stop()
        })

        /** Looks at an entry through both sides, in the given order. */
        async function check(tree: Tree, path: string, [first, second]: readonly Side[]): Promise<void> {
          const seen = await first!.describe(path)
          const who = first === ours ? 'cephwire' : 'the kernel'
          expect(withoutAcls(seen), `${path} for ${who}`).to.deep.include(tree.expectedOf(path))
          expect(seen, `${path} for ${who} and for the other side`).to.deep.equal(await second!.describe(path))
        }

        async function checkListing(tree: Tree, root: string): Promise<void> {
          const entries = await fs.readdir(root, { recursive: true, withFileTypes: true })
          const paths = entries.map(({ parentPath, name }) => `${parentPath}/${name}`)
          expect([root, ...paths]).to.have.members([...tree.inodes.keys()])
          for (const [i, entry] of entries.entries()) {
            if (!entry.isCurrent) continue
            const { type, permissions, uid, gid, nlink, size, mtime } = await theirs.describe(paths[i]!)
            const expected = { mode: type | permissions, uid, gid, nlink, ...(size !== null && { size }) }
            expect(entry.stats, `${paths[i]!} in a listing`).to.include(expected)
            expect(entry.stats.mtimeMs, `${paths[i]!} in a listing`).to.be.closeTo(Number(mtime) / 1e6, 0.01)
          }
        }

        /** Copies the tree from our export to the kernel's tar, and from the kernel's tar to our import. */
        async function checkArchives(tree: Tree, root: string): Promise<void> {
          await writeFile(`${kernel.dir}/ours.tar`, exportTar(fs, root))
          // tar exits with 1 if a ctime changes, as when the kernel takes that of the MDS in place of its own.
          await kernel.mustRun(`
            ${TAR} -cf theirs.tar -C ${mount}${root} . || [ $? = 1 ]
            mkdir ${mount}/exported; ${TAR} --acls -xpf ours.tar -C ${mount}/exported`)
          await importTar(fs, createReadStream(`${kernel.dir}/theirs.tar`), '/imported')
          for (const [path, { type }] of tree.inodes) {
            if (type === constants.S_IFSOCK) continue
            const original = await theirs.describe(path)
            // GNU tar restores no atime and stores no hard links of special files, and both sides leave sockets out.
            const ignored = { ino: 0, atime: '', ...(type === constants.S_IFDIR && { content: '' }) }
            const copies = [
              ['/exported', ours, ignored],
              ['/imported', theirs, { ...ignored, ...(original.content === null && { nlink: 0 }) }]
            ] as const
            for (const [copy, side, ignored] of copies) {
              const copied = await side.describe(copy + path.slice(root.length))
              expect({ ...copied, ...ignored }, `${path} in ${copy}`).to.deep.equal({ ...original, ...ignored })
            }
          }
          for (const copy of ['/exported', '/imported']) await ours.remove(copy)
        }

        it(`a file that the kernel has written has its new size after every later change (Linux ${version})`, async () => {
          await kernel.mustRun(`cd ${mount}; mkdir sizes; cd sizes; seq 1000 | tee a b >c; sync -f .; : >a`)
          await fs.appendFile('/sizes/b', 'x')
          await fs.writeFile('/sizes/c', 'short')
          const sizes = await Promise.all(['a', 'b', 'c'].map(async name => (await fs.stat(`/sizes/${name}`)).size))
          expect(sizes).to.deep.equal([0, 3894, 5])
        })

        it(`a change of a program's data removes its file capabilities, as in Linux ${version}`, async () => {
          const { O_WRONLY, O_CREAT, O_TRUNC, O_APPEND } = constants
          const changes: Record<string, (side: Side, path: string) => Promise<unknown>> = {
            write: (side, path) => side.write(path, O_WRONLY, 0, 1, 'ff'),
            append: (side, path) => side.write(path, O_WRONLY | O_CREAT | O_APPEND, 0, 0, 'ff'),
            overwrite: (side, path) => side.write(path, O_WRONLY | O_CREAT | O_TRUNC, 0, 0, 'ff'),
            truncate: (side, path) => side.truncate(path, 1),
            edit: (side, path) => side.describe(path).then(() => side.write(path, O_WRONLY, 0, 1, 'ff')),
            open: (side, path) => side.write(path, O_WRONLY, 0, 0, '')
          }
          for (const [who, side] of Object.entries({ theirs, ours })) {
            const keeping = []
            for (const [name, change] of Object.entries(changes)) {
              const path = `/${who}-${name}`
              await theirs.write(path, O_WRONLY | O_CREAT, 0o755, 0, '010203')
              await theirs.setXattr(path, 'security.capability', CAP_NET_RAW)
              await change(side, path)
              if ('security.capability' in (await theirs.describe(path)).xattrs) keeping.push(name)
            }
            expect(keeping, who).to.deep.equal(['open'])
          }
        })

        async function siteIn(dir: string): Promise<Site> {
          await fs.mkdir(dir)
          return {
            fs,
            dir,
            async connect(options) {
              const client = await connect({ conf: cluster.conf, uid: 0, gid: 0, ...options })
              stops.unshift(() => client.destroy())
              return client
            },
            evict: id => cluster.ceph(['tell', 'mds.a', 'session', 'evict', `id=${id}`]),
            defer: cleanUp => stops.unshift(cleanUp),
            readBack: path => kernel.mustRun(`cat ${mount}${path} >copy`).then(() => readFile(`${kernel.dir}/copy`))
          }
        }

        it(`Linux ${version} reads every line that several clients append to a file in its cache (seed ${SEED}, ${ROUNDS} rounds)`, async () => {
          await checkAppends(await siteIn('/logs'))
        })

        it(`Linux ${version} reads the whole of an upload that was killed and resumed (seed ${SEED}, ${ROUNDS} rounds)`, async () => {
          await checkResumes(await siteIn('/uploads'))
        }).timeout(sized(180_000, 600_000))

        it(`in ${STEPS} random changes, Linux ${version} and the client see what the other has made (seed ${SEED})`, async () => {
          const [random, root] = [createRandom(SEED), '/tree']
          await ours.mkdir(root, 0o755)
          const tree = new Tree(root, random)
          try {
            for (let step = 1; step <= STEPS; step++) {
              const sides = random.below(2) === 0 ? [ours, theirs] : [theirs, ours]
              const path = await tree.change(sides[1]!, sides[1] === theirs)
              // A look makes the other side flush its changes, so some changes follow each other without one.
              if (step % STEPS_PER_LISTING === 0) await checkListing(tree, root)
              if (step % STEPS_PER_ARCHIVE === 0) await checkArchives(tree, root)
              if (random.below(3) > 0) await check(tree, path, sides)
            }
            for (const path of tree.inodes.keys()) await check(tree, path, [ours, theirs])
          } catch (error) {
            ;(error as Error).message += `\nafter step ${tree.log.length}:\n${tree.log.slice(-20).join('\n')}`
            throw error
          }
          expect([...tree.kinds], 'kinds of changes').to.have.lengthOf.at.least(15)
        })
      })
    }
  })
}
