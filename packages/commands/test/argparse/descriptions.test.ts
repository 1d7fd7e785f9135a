import { expect } from 'chai'
import { parseDescriptions } from '@cephwire/commands/argparse'
import { validateCommand } from '@cephwire/commands/internal/cli'

describe('parseDescriptions()', () => {
  for (const text of ['', '[]', '1', '{"cmd1":1}', '{"cmd1":{}}', '{"cmd1":{"sig":[{}]}}', '{"cmd1":{"sig":[null]}}']) {
    it(`parseDescriptions() rejects the malformed input '${text}'`, () => {
      expect(() => parseDescriptions(text))
        .to.throw()
        .with.property('code', 'ERR_CEPH_COMMAND_DESCRIPTIONS')
    })
  }

  it('parseDescriptions() rejects more than 10,000 commands or 4 MiB', () => {
    const many = Object.fromEntries(Array.from({ length: 10_001 }, (_, i) => [`cmd${i}`, { sig: [`a${i}`] }]))
    for (const text of [JSON.stringify(many), `{"cmd1":{"sig":["a"],"help":"${'x'.repeat(4 * 1024 * 1024)}"}}`]) {
      expect(() => parseDescriptions(text))
        .to.throw()
        .with.property('code', 'ERR_CEPH_COMMAND_DESCRIPTIONS')
    }
  })

  it('an argument of an unknown Ceph type accepts any word', () => {
    const descriptions = parseDescriptions('{"cmd1":{"sig":["a",{"name":"b","type":"CephNovelty"}]}}')
    const { command } = validateCommand(descriptions, ['a', 'c'])
    expect(command).to.deep.equal(
      new Map([
        ['prefix', 'a'],
        ['b', 'c']
      ])
    )
  })

  it('a goodchars class from the cluster is never compiled as a regular expression', () => {
    const sig = ['a', { name: 'b', type: 'CephString', goodchars: '(x+x+)+y' }]
    const descriptions = parseDescriptions(JSON.stringify({ cmd1: { sig } }))
    const { command } = validateCommand(descriptions, ['a', 'x'.repeat(50_000)])
    expect(command?.get('prefix')).to.equal('a')
  })

  it('parseDescriptions() returns the perm of a command, or an empty string if it is absent', () => {
    const text = '{"cmd1":{"sig":["a"],"perm":"r"},"cmd2":{"sig":["b"]}}'
    expect(parseDescriptions(text).map(({ perm }) => perm)).to.deep.equal(['r', ''])
  })

  it('validateCommand() ignores obsolete commands but accepts hidden ones', () => {
    const text = '{"cmd1":{"sig":["a"],"flags":2},"cmd2":{"sig":["b"],"flags":32}}'
    expect(validateCommand(parseDescriptions(text), ['a']).command).to.equal(undefined)
    expect(validateCommand(parseDescriptions(text), ['b']).command).to.deep.equal(new Map([['prefix', 'b']]))
  })
})
