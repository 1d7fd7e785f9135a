import * as rbd from '@cephwire/rbd'
import * as nbd from '@cephwire/rbd/nbd'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/rbd', () => {
  it('@cephwire/rbd exports exactly Image, Rbd and stringifyJson', () => {
    expect(Object.keys(rbd).sort()).to.deep.equal(['Image', 'Rbd', 'stringifyJson'])
  })

  it('@cephwire/rbd/nbd exports exactly serveNbd', () => {
    expect(Object.keys(nbd)).to.deep.equal(['serveNbd'])
  })
})

// test/real/images.test.ts runs the backup examples, since they need real OSDs.
describeExamples(import.meta.url)
