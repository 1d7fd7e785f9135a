import { encode } from '@cephwire/codec'
import * as maps from '@cephwire/maps'
import { expect } from 'chai'
import { dumpBytes, readChain, releases } from './support.js'

const poolVersions = (pools: maps.OsdMap['pools']): Set<number> =>
  new Set(Array.from(pools.values(), pool => pool.encoding!.structV))

describe('edited osdmaps', () => {
  for (const release of releases) {
    const map = maps.decodeOsdMap(dumpBytes(release))
    const newPools = new Map([[99n, maps.createPgPool({ type: 1, pgNum: 8 })]])
    const next = maps.applyIncremental(
      map,
      maps.createOsdMapIncremental({ fsid: map.fsid, epoch: map.epoch + 1, newPools })
    )

    it(`an osdmap of ${release} that is edited or advanced keeps the pool format of its release`, () => {
      for (const changed of [{ ...map, encoding: undefined }, { ...map, pools: newPools }, next]) {
        expect(poolVersions(maps.decodeOsdMap(encode(maps.osdMapCodec, changed)).pools)).to.deep.equal(
          poolVersions(map.pools)
        )
      }
    })

    it(`an edited incremental of ${release} keeps the pool format of its release`, () => {
      const inc = maps.decodeOsdMapIncremental(readChain(release).incs.at(-1)!)
      const bytes = encode(maps.osdMapIncrementalCodec, { ...inc, newPools, encoding: undefined })
      expect(poolVersions(maps.decodeOsdMapIncremental(bytes).newPools)).to.deep.equal(poolVersions(map.pools))
    })

    it(`JSON.stringify() prints a pool that an incremental has added to an osdmap of ${release}`, () => {
      expect(JSON.parse(JSON.stringify(next.pools.get(99n)))).to.include({ pg_num: 8, last_change: String(next.epoch) })
    })
  }
})
