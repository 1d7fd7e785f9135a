import * as commands from '@cephwire/commands'
import * as words from '@cephwire/commands/words'
import { expect } from 'chai'

describe('@cephwire/commands', () => {
  it('exports these names and no others', () => {
    expect(Object.keys(commands).sort()).to.deep.equal([
      'CephFloat',
      'InvalidCommandError',
      'commandPrefix',
      'custom',
      'isReadOnly',
      'knownCommand'
    ])
  })
})

describe('@cephwire/commands/words', () => {
  it('exports these names and no others', () => {
    expect(Object.keys(words).sort()).to.deep.equal([
      'ArgumentError',
      'CommandFlag',
      'UNSEEN',
      'cephName',
      'commandList',
      'commandToJson',
      'complete',
      'describedCommand',
      'didYouMean',
      'findCommand',
      'parseDescriptions',
      'prefixOf',
      'shellWords',
      'usageOf',
      'validateCommand',
      'withNames',
      'wrap'
    ])
  })
})
