import { custom, InvalidCommandError } from '@cephwire/commands'
import { resolveCommand, parseDescriptions } from '@cephwire/commands/argparse'
import { thrown } from '@cephwire/testing/async'
import { expect } from 'chai'
import type { CommandDescription, CommandInput } from '@cephwire/commands/argparse'

const argument = (name: string, type: string, more: object = {}): object => ({ name, type, ...more })
const MGR = 8

/** Commands of a cluster that is newer than this package, and of a mgr module. */
const brew = { sig: ['coffee', 'brew', argument('cups', 'CephInt', { range: '1|9' })], help: '', flags: MGR }
const create = {
  sig: ['osd', 'pool', 'create', argument('pool', 'CephPoolname'), argument('colour', 'CephString', { req: false })],
  help: 'create pool',
  flags: 0
}
const stat = { sig: ['coffee', 'stat', argument('detail', 'CephBool', { req: false })], help: '', flags: MGR }
const described = (...commands: object[]): readonly CommandDescription[] =>
  parseDescriptions(JSON.stringify(Object.fromEntries(commands.map((command, i) => [`cmd${i}`, command]))))

const cluster = described(brew, create, stat)
const rejection = (given: CommandInput): InvalidCommandError =>
  thrown(() => resolveCommand(given, cluster), InvalidCommandError)

describe('resolveCommand()', () => {
  it('resolveCommand() converts a command line to JSON, and accepts a valid command object', () => {
    const json = '{"prefix": "osd pool create", "pool": "x"}'
    expect(resolveCommand(' osd pool create x', cluster)).to.deep.equal({ command: json, isMgrCommand: false })
    const fields = { prefix: 'osd pool create', pool: 'x', colour: 'red' }
    expect(resolveCommand(fields, cluster)).to.deep.equal({ command: fields, isMgrCommand: false })
  })

  it('resolveCommand() detects a manager command in every input form', () => {
    const commands: readonly CommandInput[] = [
      'coffee brew 2',
      'coffee stat',
      '{"prefix": "coffee brew", "cups": 12}',
      { prefix: 'coffee brew', cups: 2 },
      custom({ prefix: 'coffee brew', sugar: true })
    ]
    for (const command of commands) {
      expect(resolveCommand(command, cluster).isMgrCommand, JSON.stringify(command)).to.equal(true)
    }
    const old = described({ ...brew, flags: undefined })
    expect(resolveCommand('coffee brew 2', old).isMgrCommand, 'of a cluster without flags').to.equal(false)
  })

  it('resolveCommand() passes an unknown prefix through for the monitors to reject', () => {
    for (const command of ['tea', '{"prefix": "tea brew"}', { prefix: 'tea brew', cups: 2 }]) {
      expect(resolveCommand(command, cluster)).to.deep.equal({ command, isMgrCommand: false })
    }
    const fields = { prefix: 'tea brew' }
    expect(resolveCommand(custom(fields), cluster)).to.deep.equal({ command: fields, isMgrCommand: false })
  })

  const mistakes: readonly (readonly [
    what: string,
    given: CommandInput,
    argument: string | undefined,
    message: RegExp
  ])[] = [
    [
      'an out-of-range value',
      { prefix: 'coffee brew', cups: 10 },
      'cups',
      /^coffee brew: cups: 10 not in range \[1, 9\]; expected <int\[1-9\]>\. .* custom\(\)$/
    ],
    ['a value of the wrong type', { prefix: 'coffee brew', cups: 'two' }, 'cups', /"two" is not an integer/],
    [
      'a missing argument',
      { prefix: 'coffee brew' },
      'cups',
      /cups is missing; expected <int\[1-9\]> \(usage: coffee brew <cups:int>\)/
    ],
    [
      'an unknown argument',
      { prefix: 'osd pool create', pool: 'x', pgnum: 1 },
      'pgnum',
      /has no argument "pgnum" in this cluster \(usage: osd pool create <pool> \[<colour>\]\)/
    ],
    [
      'an invalid value in a command line',
      'coffee brew two',
      'cups',
      /^Invalid command: two doesn't represent an int\ncoffee brew <cups:int>/
    ],
    ['a missing argument in a command line', 'coffee brew', 'cups', /missing required parameter cups/],
    [
      'a misspelled prefix in a command line',
      'cofee brew 2',
      undefined,
      /no valid command found[^]*Did you mean "coffee brew"\?/
    ],
    ['an unterminated quote', 'coffee brew "2', undefined, /unterminated " quote/],
    ['-f without a value', 'coffee brew 2 -f', 'format', /--format requires a value/]
  ]
  for (const [what, given, argument, message] of mistakes) {
    it(`resolveCommand() throws InvalidCommandError for ${what}`, () => {
      const error = rejection(given)
      expect(error.message).to.match(message)
      expect(error.argument).to.equal(argument)
      expect(error.code).to.equal('ERR_CEPH_INVALID_COMMAND')
    })
  }

  it('resolveCommand() accepts -f and --format anywhere before --', () => {
    for (const line of ['-f json osd pool create x', 'osd pool create -fjson x', 'osd pool create x --format=json']) {
      const { command } = resolveCommand(line, cluster)
      expect(command, line).to.equal('{"prefix": "osd pool create", "pool": "x", "format": "json"}')
    }
    rejection('osd pool create -- x -f json')
  })

  it('resolveCommand() names the right spelling of a dashed argument, and does not advise custom(), which would drop it', () => {
    const commands = described({ ...brew, sig: [...brew.sig, argument('oat_milk', 'CephBool', { req: false })] })
    for (const fields of [
      { cups: 1, 'oat-milk': true },
      { cups: 1, '--oat-milk': true },
      { cups: 10, 'oat-milk': true }
    ]) {
      const { message } = thrown(() => resolveCommand({ prefix: 'coffee brew', ...fields }, commands))
      expect(message).to.include('write oat_milk instead of').and.not.include('custom()')
    }
  })

  it('resolveCommand() warns that a daemon may ignore an unknown argument that is sent with custom()', () => {
    const { message } = rejection({ prefix: 'coffee brew', cups: 1, 'oat-milk': true })
    expect(message).to.include('wrap it in custom(), but a daemon may silently ignore')
  })
})
