import * as rbd from '@cephwire/rbd'
import * as nbd from '@cephwire/rbd/nbd'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/rbd', () => {
  it('@cephwire/rbd exports exactly FEATURES, Image, Rbd, mergeDiff and stringifyJson', () => {
    expect(Object.keys(rbd).sort()).to.deep.equal(['FEATURES', 'Image', 'Rbd', 'mergeDiff', 'stringifyJson'])
  })

  it('@cephwire/rbd/nbd exports exactly serveNbd', () => {
    expect(Object.keys(nbd)).to.deep.equal(['serveNbd'])
  })
})

// backup-recipe.test.ts and real/images.test.ts run the backup examples.
describeExamples(import.meta.url)
