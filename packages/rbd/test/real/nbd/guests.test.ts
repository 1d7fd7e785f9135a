/*
  A guest that never stops writing and verifies what it has written, while another client runs each maintenance command.
*/
import { Readable } from 'node:stream'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { serveNbd } from '@cephwire/rbd/nbd'
import { describeWithCeph, releasesUnderTest } from '@cephwire/testing/ceph'
import { createRandom } from '@cephwire/testing/random'
import { scaleTimeout } from '@cephwire/testing/time'
import { IS_FULL_SIZE, SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { CMD, NbdClient } from '../../support/nbd-client.ts'
import { pythonPrelude } from '../../support/python.ts'
import { programs, sharedCluster } from './fixture.ts'
import type { Rados } from '@cephwire/rados'
import type { Image } from '@cephwire/rbd'
import type { Cluster } from '@cephwire/testing/ceph'

const BLOCK_BYTES = 4096
const OBJECT_BYTES = 4 * BLOCK_BYTES
/** Size of the parent, and of the part of a clone that a guest uses. */
const SIZE = sized(128, 2048) * OBJECT_BYTES

/** A running guest. `stop()` verifies its whole disk, and returns the milliseconds of its slowest write. */
interface Guest {
  stop(): Promise<number>
}

const librbdProgram = (name: string): string => `
${pythonPrelude({ rbd_cache: 'false' })}
import os, random, select, time
random.seed(${SEED})
with rbd.Image(io, '${name}') as image:
    disk, slowest, started = bytearray(image.read(0, ${SIZE})), 0, False
    while not select.select([sys.stdin], [], [], 0.005)[0]:
        at, other = (random.randrange(0, ${SIZE}, ${BLOCK_BYTES}) for _ in range(2))
        disk[at:at + ${BLOCK_BYTES}] = data = os.urandom(${BLOCK_BYTES})
        began = time.monotonic()
        image.write(data, at)
        slowest = max(slowest, time.monotonic() - began)
        assert image.read(other, ${BLOCK_BYTES}) == disk[other:other + ${BLOCK_BYTES}], 'wrong block at %d' % other
        if not started:
            started = print('writing', flush=True) or True
    assert image.read(0, ${SIZE}) == disk, 'wrong disk'
print(slowest * 1000)
`

async function startLibrbdGuest(cluster: Cluster, name: string): Promise<Guest> {
  const child = cluster.python(librbdProgram(name))
  const exited = once(child, 'exit')
  const lines: AsyncIterator<string, undefined> = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  child.stdin.on('error', () => undefined)
  await lines.next()
  return {
    async stop() {
      child.stdin.end()
      const { value } = await lines.next()
      expect((await exited)[0], 'the exit code of the guest').to.equal(0)
      return Number(value)
    }
  }
}

async function startNbdGuest(cluster: Cluster, name: string): Promise<Guest> {
  const rados = await connect({ conf: cluster.conf })
  const image = await new Rbd(rados).open(`rbd/${name}`, { writable: true })
  const server = await serveNbd(image, { port: 0, writable: true })
  const client = await new NbdClient(server.address).negotiate()
  const disk = await image.read({ length: SIZE })
  const random = createRandom(SEED)
  const pick = (): number => random.below(SIZE / BLOCK_BYTES) * BLOCK_BYTES
  let slowest = 0
  let isStopped = false
  const step = async (): Promise<void> => {
    const [at, other, data] = [pick(), pick(), randomBytes(BLOCK_BYTES)]
    disk.set(data, at)
    const began = performance.now()
    expect(await client.request({ type: CMD.write, offset: at, data })).to.include({ error: 0 })
    slowest = Math.max(slowest, performance.now() - began)
    const read = await client.request({ type: CMD.read, offset: other, length: BLOCK_BYTES })
    expect(read.data?.equals(disk.subarray(other, other + BLOCK_BYTES)), `the block at ${other}`).to.equal(true)
  }
  const write = async (): Promise<void> => {
    while (!isStopped) await step().then(() => sleep(5))
  }
  await step()
  const writing = write()
  writing.catch(() => undefined)
  return {
    async stop() {
      isStopped = true
      await writing.finally(async () => {
        client.socket.destroy()
        await server.close()
        await image.close().finally(() => rados.close())
      })
      const { stdout } = await cluster.rbd(['export', '--no-progress', `${name}-renamed`, '-'])
      expect(stdout.subarray(0, SIZE).equals(disk), 'the disk, as librbd reads it').to.equal(true)
      return slowest
    }
  }
}

/** Each command as a line for Ceph's `rbd`, in which % is the image, and as a call of this package. */
const COMMANDS: readonly (readonly [string, (image: Image, rbd: Rbd) => Promise<unknown>])[] = [
  ['snap create %@a', image => image.createSnapshot('a')],
  ['object-map rebuild %@a', image => image.at('a').rebuildObjectMap()],
  ['flatten %', image => image.flatten()],
  ['snap protect %@a', image => image.protectSnapshot('a')],
  ['snap unprotect %@a', image => image.unprotectSnapshot('a')],
  ['snap rename %@a %@b', image => image.renameSnapshot('a', 'b')],
  [`resize --size ${3 * SIZE}B %`, image => image.resize(3 * SIZE)],
  ['snap create %@c', image => image.createSnapshot('c')],
  [`resize --allow-shrink --size ${SIZE}B %`, image => image.resize(SIZE, { allowShrink: true })],
  ['sparsify %', image => image.sparsify()],
  ['snap rm %@b', image => image.removeSnapshot('b')],
  ['image-meta set % key value', image => image.setMetadata('key', 'value')],
  ['image-meta remove % key', image => image.removeMetadata('key')],
  ['snap purge %', image => image.purgeSnapshots()],
  ['feature disable % object-map', image => image.disableFeatures(['object-map'])],
  ['feature enable % object-map', image => image.enableFeatures(['object-map'])],
  ['object-map rebuild %', image => image.rebuildObjectMap()],
  ['object-map check %', async image => expect(await image.checkObjectMap(), 'the map is valid').to.equal(true)],
  ['rename % %-renamed', (image, rbd) => rbd.rename(image.spec, `${image.name}-renamed`)]
]

for (const release of releasesUnderTest()) {
  describeWithCeph(`maintenance beside a guest that never stops writing (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let rados: Rados | undefined
    let rbd: Rbd
    const slowest = new Map<string, number>()

    before(async () => {
      cluster = await sharedCluster(release)
      rados = await connect({ conf: cluster.conf })
      rbd = new Rbd(rados)
      const parent = await rbd.import('rbd/template', Readable.from([randomBytes(SIZE)]), {
        objectSize: OBJECT_BYTES
      })
      await parent.createSnapshot('gold')
    })
    after(() => rados?.close())

    async function maintain(guestKind: 'librbd' | 'nbd', side: 'rbd' | 'cephwire'): Promise<void> {
      const name = `${guestKind}-${side}`
      const image = await (await rbd.open('rbd/template@gold')).clone(`rbd/${name}`, { format: 2 })
      const guest = await (guestKind === 'nbd' ? startNbdGuest : startLibrbdGuest)(cluster, name)
      let stopped: Promise<number>
      try {
        for (const [line, call] of COMMANDS) {
          // Ceph's check cannot be forwarded, and starts over at each write of the guest, so it may never end.
          if (side === 'cephwire' || line.startsWith('object-map check')) await call(image, rbd)
          else {
            const { code, stderr } = await cluster.rbd(line.replaceAll('%', name).split(' '))
            expect(code, `rbd ${line}: ${stderr.slice(-300)}`).to.equal(0)
          }
        }
      } finally {
        await (stopped = guest.stop()).catch(() => undefined)
      }
      slowest.set(name, await stopped)
      await image.refresh()
      expect([image.parent, image.size, image.snapshots]).to.deep.equal([undefined, SIZE, []])
      expect((await image.getInfo()).flags).to.deep.equal([])
    }

    it('a guest on librbd sees no error and no wrong block under our commands', () => maintain('librbd', 'cephwire'))
    it("a guest on our NBD server sees no error and no wrong block under Ceph's commands", () => maintain('nbd', 'rbd'))
    it('a guest on our NBD server sees no error and no wrong block under our commands', () =>
      maintain('nbd', 'cephwire'))

    if (!IS_FULL_SIZE) return
    it("each guest's slowest write takes under a second, or at most twice as long as with Ceph on both sides", async function () {
      await maintain('librbd', 'rbd')
      this.test!.title += `: ${[...slowest].map(([name, millis]) => `${name} ${Math.round(millis)} ms`).join(', ')}`
      const limit = Math.max(scaleTimeout(1000), 2 * slowest.get('librbd-rbd')!)
      for (const [name, millis] of slowest) expect(millis, name).to.be.at.most(limit)
    })
  })
}
