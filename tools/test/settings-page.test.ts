import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'chai'

const root = join(import.meta.dirname, '../..')
const page = readFileSync(join(root, 'docs/settings.md'), 'utf8')

describe('docs/settings.md', () => {
  it('docs/settings.md is what tools/programs/settings-page.mts prints', () => {
    const args = [
      '--conditions=@cephwire/source',
      '--import=@cephwire/tools/typescript',
      'tools/programs/settings-page.mts'
    ]
    expect(execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' })).to.equal(page)
  }).timeout(120_000)

  it('each option that docs/settings.md lists as followed or refused occurs in a test of its package', () => {
    const testsOf = (name: string): string =>
      readdirSync(join(root, 'packages', name, 'test'), { recursive: true, encoding: 'utf8' })
        .filter(path => path.endsWith('.ts'))
        .map(path => readFileSync(join(root, 'packages', name, 'test', path), 'utf8'))
        .join('')
    const rows = [...page.slice(0, page.indexOf('## Without effect')).matchAll(/^\| (`.*?) +\| (\S+)/gm)]
    const tests = new Map([...new Set(rows.map(row => row[2]!))].map(name => [name, testsOf(name)]))
    const untested = rows.flatMap(([, options, name]) =>
      options!
        .match(/\w+/g)!
        .filter(option => !new RegExp(`\\b${option.replaceAll('_', '[-_ ]')}\\b`).test(tests.get(name!)!))
    )
    expect(rows).not.to.have.lengthOf(0)
    expect(untested).to.deep.equal([])
  })
})
