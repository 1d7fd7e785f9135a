import * as maps from '@cephwire/maps'
import * as monmap from '@cephwire/maps/monmap'
import * as poolStat from '@cephwire/maps/pool-stat'
import { expect } from 'chai'

describe('the subpaths of @cephwire/maps', () => {
  it('the monmap and pool-stat subpaths export a subset of @cephwire/maps', () => {
    for (const part of [monmap, poolStat]) expect(maps).to.include({ ...part })
  })
})
