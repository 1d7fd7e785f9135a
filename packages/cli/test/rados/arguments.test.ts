import { expect } from 'chai'
import { argumentsAround } from '../../src/argparse/tool-line.js'
import { parseRadosLine, radosTool } from '../../src/rados/arguments.js'

describe('the command line of rados', () => {
  it('has flags of its own in any place, and options of the configuration', async () => {
    const { flags, line } = await parseRadosLine(['-p', 'data', 'put', '-c', 'x.conf', 'a', '-', '--offset=5', '--all'])
    expect(flags).to.deep.equal({ pool: 'data', offset: '5', all: true })
    expect(line.words).to.deep.equal(['put', 'a', '-'])
    expect(line.overrides.map(({ option, value }) => [option, value])).to.deep.equal([['conf', 'x.conf']])
  })

  it('takes negative numbers, and everything behind --, for words', async () => {
    expect((await parseRadosLine(['setxattr', 'a', 'n', '-5'])).line.words).to.deep.equal(['setxattr', 'a', 'n', '-5'])
    expect((await parseRadosLine(['rm', '--', '--all', '-p'])).line.words).to.deep.equal(['rm', '--all', '-p'])
  })

  for (const args of [
    ['ls', '--alll'],
    ['-pdata', 'ls'],
    ['ls', '-p'],
    ['--ms_mod', 'secure', 'ls']
  ]) {
    it(`refuses ${args.join(' ')}`, async () => {
      const error: unknown = await parseRadosLine(args).catch((error: unknown) => error)
      expect(error).to.have.property('code', 'ERR_CEPH_CLI_USAGE')
    })
  }

  it('is found behind flags', async () => {
    const found = await argumentsAround(radosTool, ['-c', 'x.conf', 'rados', '-p', 'data', 'ls'])
    expect(found).to.deep.equal(['-c', 'x.conf', '-p', 'data', 'ls'])
    expect(await argumentsAround(radosTool, ['-p', 'data', 'rados', 'ls'])).to.deep.equal(['-p', 'data', 'ls'])
  })

  it('is found behind a pool of the same name', async () => {
    expect(await argumentsAround(radosTool, ['-p', 'rados', 'rados', 'ls'])).to.deep.equal(['-p', 'rados', 'ls'])
  })

  it('is not found where rados is a name', async () => {
    expect(await argumentsAround(radosTool, ['--id', 'rados', 'status'])).to.equal(undefined)
    expect(await argumentsAround(radosTool, ['osd', 'pool', 'create', 'rados'])).to.equal(undefined)
    expect(await argumentsAround(radosTool, ['-w', 'rados'])).to.equal(undefined)
    expect(await argumentsAround(radosTool, ['status'])).to.equal(undefined)
  })
})
