import { InvalidCommandError, stringifyCommand } from '@cephwire/commands'
import { parseDescriptions, resolveCommand } from '@cephwire/commands/argparse'
import { expect } from 'chai'
import type { CommandInput } from '@cephwire/commands/argparse'

const optional = (name: string, type: string): object => ({ name, type, req: false })
const sig = ['set', optional('val', 'CephString'), optional('weight', 'CephFloat'), optional('size', 'CephInt')]
const descriptions = parseDescriptions(JSON.stringify({ cmd1: { sig, help: '' } }))
const sent = (command: CommandInput): string => stringifyCommand(resolveCommand(command, descriptions).command)

describe('stringifyCommand()', () => {
  it('stringifyCommand() serializes each form of a resolved command', () => {
    expect(sent('set')).to.equal('{"prefix":"set"}')
    expect(sent('set a 1')).to.equal('{"prefix": "set", "val": "a", "weight": 1.0}')
    expect(sent({ prefix: 'set', weight: 1, size: 2n ** 60n })).to.equal(
      '{"prefix":"set","weight":1.0,"size":1152921504606846976}'
    )
  })

  it('a bigint is written as a number although the application has defined BigInt.prototype.toJSON', () => {
    const toJSON = function (this: bigint): string {
      return this.toString()
    }
    Object.defineProperty(BigInt.prototype, 'toJSON', { value: toJSON, configurable: true })
    try {
      expect(stringifyCommand({ prefix: 'set', size: 1n, ids: [2n] })).to.equal('{"prefix":"set","size":1,"ids":[2]}')
    } finally {
      Reflect.deleteProperty(BigInt.prototype, 'toJSON')
    }
  })

  it('a command with half an emoji is refused, and one with a whole emoji or a literal backslash is not', () => {
    for (const command of [
      { prefix: 'set', val: '\ud83d' },
      { prefix: 'other', vals: ['\udce9'] },
      '{"prefix":"set","val":"\\uD83D"}'
    ]) {
      expect(() => sent(command)).to.throw(TypeError, 'lone surrogate')
    }
    for (const val of ['🚀', '\\ud83d']) expect(JSON.parse(sent({ prefix: 'set', val }))).to.include({ val })
  })

  it('a value in a command line that begins with -f is sent after --, and refused without it', () => {
    expect(JSON.parse(sent('set -fjson -- -foo'))).to.deep.equal({ prefix: 'set', val: '-foo', format: 'json' })
    expect(() => sent('set -foo')).to.throw(InvalidCommandError, 'Put -- before')
  })
})
