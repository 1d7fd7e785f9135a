import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { encode, formatPgId, parsePgId } from '@cephwire/codec'
import { decodeOsdMap, decodeOsdMapIncremental, osdMapCodec, osdMapPgToOsds } from '@cephwire/maps'
import { connect } from '@cephwire/mon-client'
import { describeWithCeph, startLargeCluster } from '@cephwire/testing/ceph'
import { createRandom } from '@cephwire/testing/random'
import { IS_FULL_SIZE, SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import type { OsdMap } from '@cephwire/maps'
import type { Cluster } from '@cephwire/testing/ceph'

const OSDS = IS_FULL_SIZE ? 1000 : 100
const EPOCHS = sized(20, 1000)
/** Number of epochs between two comparisons of all PGs. A CRUSH change empties the cache, so most intervals have none. */
const CHECK_INTERVAL = 50
const CRUSH_INTERVAL = 170

/** Yields commands that change the osdmap, of each kind in turn. */
function* changes(map: OsdMap): Generator<string, never> {
  const random = createRandom(SEED)
  const osd = (): number => 1 + random.below(OSDS - 2)
  const pg = (): string => formatPgId({ pool: 1n, seed: random.below(map.pools.get(1n)!.pgNum) })
  const upOf = (id: string): readonly number[] => osdMapPgToOsds(map, parsePgId(id)).up
  const temps = [...map.pgTemp.keys()]
  const upmaps = [...map.pgUpmapItems.keys()]
  for (let round = 0; ; round++) {
    const moved = pg()
    const out = osd()
    const isOdd = round % 2 === 1
    yield `osd pg-temp ${pg()} ${upOf(pg()).join(' ')}`
    yield `osd pg-temp ${temps[round % temps.length]!}`
    yield `osd primary-temp ${moved} ${upOf(moved)[2]!}`
    yield `osd pg-upmap-items ${moved} ${upOf(moved)[0]!} ${osd()}`
    yield `osd rm-pg-upmap-items ${upmaps[round % upmaps.length]!}`
    yield `osd pg-upmap ${pg()} ${upOf(pg()).join(' ')}`
    yield `osd out ${out}`
    yield `osd reweight ${osd()} 0.${1 + random.below(9)}`
    yield `osd primary-affinity ${osd()} 0.${random.below(10)}`
    yield `osd down ${osd()}`
    yield `osd blocklist add 127.8.0.1:0/${round + 1}`
    yield isOdd ? `osd blocklist rm 127.8.0.1:0/${round}` : `osd in ${out}`
    yield `osd ${isOdd ? 'unset' : 'set'} noscrub`
    yield `osd pool mksnap replicated snap${round}`
    yield `osd setmaxosd ${OSDS + 1 + random.below(100)}`
    if (round % 10 === 5) yield `osd pool set erasure pgp_num_actual ${map.pools.get(2n)!.pgNum - round}`
  }
}

/** Asserts that a map has the monitor's bytes, and places each PG as osdmaptool does. */
async function expectAsInCeph(cluster: Cluster, map: OsdMap, features: bigint): Promise<void> {
  const { stdout: theirs } = await cluster.ceph(['osd', 'getmap', String(map.epoch)])
  expect(decodeOsdMap(encode(osdMapCodec, map, features)).crc, `CRC of epoch ${map.epoch}`).to.equal(
    decodeOsdMap(theirs).crc
  )
  const file = join(cluster.dir, 'osdmap')
  writeFileSync(file, theirs)
  const { stdout } = await promisify(execFile)('osdmaptool', [file, '--test-map-pgs-dump-all'], { maxBuffer: 2 ** 26 })
  const lines = [...stdout.matchAll(/^(\S+) raw \(.*?\) (up .*)$/gm)]
  expect(lines).to.have.lengthOf([...map.pools.values()].reduce((pgs, { pgNum }) => pgs + pgNum, 0))
  const wrong = lines.find(([, id, sets]) => {
    const { up, upPrimary, acting, actingPrimary } = osdMapPgToOsds(map, parsePgId(id!))
    return sets !== `up ([${up.join()}], p${upPrimary}) acting ([${acting.join()}], p${actingPrimary})`
  })
  expect(wrong?.[0], `epoch ${map.epoch}`).to.equal(undefined)
}

describeWithCeph(`A cluster of ${OSDS} OSDs`, { programs: ['ceph-osd', 'crushtool', 'osdmaptool'] }, () => {
  let cluster: Cluster
  before(async () => {
    cluster = await startLargeCluster(OSDS)
  })
  after(() => cluster.stop())

  it(`through ${EPOCHS} incrementals, a watched osdmap keeps the monitor's CRC and osdmaptool's placements`, async () => {
    const client = await connect({ conf: cluster.conf })
    try {
      const updates = client.watch.osdmap()
      let update = (await updates.next()).value!
      expect([update.map.pgTemp.size, update.map.pgUpmapItems.size]).to.deep.equal([2 * OSDS, 100])
      const commands = changes(update.map)
      const last = update.epoch + EPOCHS
      for (let turn = 1; update.epoch < last; turn++) {
        await client.command(
          turn % CRUSH_INTERVAL === 0 ? `osd crush reweight osd.${1 + (turn % OSDS)} 2` : commands.next().value
        )
        const { newest } = await client.getVersion('osdmap')
        while (update.epoch < newest) {
          update = (await updates.next()).value!
          expect(update.maps.size, 'full maps').to.equal(0)
        }
        if (turn % CHECK_INTERVAL !== 0 && update.epoch < last) continue
        await expectAsInCeph(
          cluster,
          update.map,
          decodeOsdMapIncremental(update.incrementals.get(update.epoch)!).encodeFeatures
        )
      }
    } finally {
      await client.close()
    }
  })
})
