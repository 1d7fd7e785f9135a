import { CephFloat, custom } from '@cephwire/commands'
import { matchBuiltinSignature, prepareMgrCommand } from '@cephwire/commands/internal'
import { expect } from 'chai'
import type { CommandInput } from '@cephwire/commands/argparse'

/** Returns the command to send, after asserting that it matched. */
function matched(given: CommandInput): unknown {
  const match = matchBuiltinSignature(given)
  expect(match.kind).to.equal('matched')
  return match.kind === 'matched' ? match.command : undefined
}

describe('matchBuiltinSignature()', () => {
  const cases: readonly (readonly [what: string, given: CommandInput, ready?: unknown])[] = [
    ['a one-word command', 'fsid'],
    ['a multi-word command without arguments', 'osd pool ls'],
    ['get_command_descriptions', 'get_command_descriptions'],
    ['a JSON string with a built-in prefix', ' {"prefix": "osd pool create"}'],
    ['a command object that is valid in all releases', { prefix: 'osd pool create', pool: 'k8s', pg_num: 128n }],
    ['a command object with a format', { prefix: 'osd set', key: 'noout', format: 'xml' }],
    ['a command object with an undefined field', { prefix: 'osd set', key: 'noout', nothing: undefined }],
    ['a custom() command with unknown arguments', custom({ prefix: 'osd set', no: 1 }), { prefix: 'osd set', no: 1 }]
  ]
  for (const [what, given, ready = given] of cases) {
    it(`matchBuiltinSignature() matches ${what}`, () => {
      expect(matched(given)).to.deep.equal(ready)
    })
  }

  it('matchBuiltinSignature() returns needs-descriptions for unknown commands, mismatched arguments and manager commands', () => {
    const commands: readonly CommandInput[] = [
      'x',
      'coffee brew 2',
      'osd pool create k8s 8',
      'pg stat',
      'osd df',
      'iostat',
      '{"prefix": "osd purge", "id": 1}',
      custom({ prefix: 'rbd task list' }),
      { prefix: 'pg dump' },
      { prefix: 'osd set', no: 1 },
      { prefix: 'osd set' }
    ]
    for (const command of commands) {
      expect(matchBuiltinSignature(command), JSON.stringify(command)).to.deep.equal({ kind: 'needs-descriptions' })
    }
  })

  it('matchBuiltinSignature() returns malformed for blank text, invalid JSON and a missing prefix', () => {
    const noPrefix = { pool: 'x' }
    for (const command of [noPrefix, ' ', '{', '{}', '{"prefix": ""}', 3, null, undefined]) {
      expect(matchBuiltinSignature(command as never)).to.include({ kind: 'malformed', command })
    }
    expect(matchBuiltinSignature(custom(noPrefix as never))).to.deep.include({ kind: 'malformed', command: noPrefix })
  })

  it('matchBuiltinSignature() wraps a whole number in CephFloat for a float argument', () => {
    const reweight = (weight: number): unknown => matched({ prefix: 'osd reweight', id: 1, weight })
    expect(reweight(1)).to.deep.equal({ prefix: 'osd reweight', id: 1, weight: new CephFloat(1) })
    expect(reweight(0.5)).to.deep.equal({ prefix: 'osd reweight', id: 1, weight: 0.5 })
  })

  it('matchBuiltinSignature() defaults format to json only for commands with a result type', () => {
    expect(matched({ prefix: 'status' })).to.deep.equal({ prefix: 'status', format: 'json' })
    expect(matched({ prefix: 'status', format: 'plain' })).to.deep.equal({ prefix: 'status', format: 'plain' })
    expect(matched({ prefix: 'auth del', entity: 'client.x' })).to.not.have.property('format')
  })

  it('osd safe-to-destroy gets no default format, since JSON hides its failure', () => {
    const command = { prefix: 'osd safe-to-destroy', ids: ['0'] }
    expect(prepareMgrCommand(command)).to.deep.equal(command)
    expect(prepareMgrCommand({ ...command, format: 'json' })).to.include({ format: 'json' })
    expect(prepareMgrCommand({ prefix: 'osd df' })).to.include({ format: 'json' })
  })

  it('a command whose result type is opt-in keeps its plain output', () => {
    expect(prepareMgrCommand({ prefix: 'pg ls-by-osd', osd: 0 })).to.not.have.property('format')
  })
})
