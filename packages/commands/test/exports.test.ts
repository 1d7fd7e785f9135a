import * as commands from '@cephwire/commands'
import * as words from '@cephwire/commands/words'
import { expect } from 'chai'

describe('@cephwire/commands', () => {
  it('@cephwire/commands exports exactly the expected names', () => {
    expect(Object.keys(commands).sort()).to.deep.equal([
      'CephFloat',
      'InvalidCommandError',
      'commandPrefix',
      'custom',
      'isReadOnly',
      'matchBuiltinSignature'
    ])
  })
})

describe('@cephwire/commands/words', () => {
  it('@cephwire/commands/words exports exactly the expected names', () => {
    expect(Object.keys(words).sort()).to.deep.equal([
      'ArgumentError',
      'CommandFlag',
      'UNLISTED_FLAGS',
      'cephName',
      'commandList',
      'commandToJson',
      'complete',
      'didYouMean',
      'findCommand',
      'parseDescriptions',
      'prefixOf',
      'resolveCommand',
      'shellWords',
      'usageOf',
      'validateCommand',
      'withNames',
      'wrap'
    ])
  })
})
