import * as cli from '@cephwire/cli'
import { expect } from 'chai'

describe('@cephwire/cli', () => {
  it('@cephwire/cli exports only run()', () => {
    expect(Object.keys(cli).sort()).to.deep.equal(['run'])
  })
})
