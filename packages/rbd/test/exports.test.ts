import * as rbd from '@cephwire/rbd'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/rbd', () => {
  it('exports these names and no others', () => {
    expect(Object.keys(rbd).sort()).to.deep.equal(['Image', 'Rbd', 'stringifyJson'])
  })
})

// test/real/images.test.ts runs the second one.
describeExamples(import.meta.url)
