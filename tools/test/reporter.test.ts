import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect } from 'chai'

const tools = join(import.meta.dirname, '..')
const mocha = join(tools, '../node_modules/mocha/bin/mocha.js')

interface Skip {
  readonly title: string
  readonly reason: string
}

describe('the mocha reporter and hooks', function () {
  this.slow(10_000)
  let directory: string

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'cephwire-reporter-'))
  })
  afterEach(() => rmSync(directory, { recursive: true, force: true }))

  /** Runs test files with the hooks, reporter and TypeScript loader that every package uses. */
  function run(files: Readonly<Record<string, string>>): { readonly code: number | null; readonly output: string } {
    const paths = Object.entries(files).map(([name, text]) => {
      writeFileSync(join(directory, name), text)
      return join(directory, name)
    })
    const options = ['--no-config', '--require', './test-hooks.mjs', '--reporter', './reporter.mjs']
    const args = ['--import', '@cephwire/tools/typescript', mocha, ...options, ...paths]
    const env = { ...process.env, CEPHWIRE_TEST_RESULTS: directory }
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: tools, encoding: 'utf8', env })
    return { code: status, output: stdout + stderr }
  }

  function results(): { readonly broken: string[]; readonly skipped: Skip[] } {
    const text = readFileSync(join(directory, '@cephwire+tools.jsonl'), 'utf8')
    return JSON.parse(text) as { broken: string[]; skipped: Skip[] }
  }

  for (const [what, text, message] of [
    ['throws', "const reason: string = 'no such thing'\nthrow new Error(reason)\n", 'Error: no such thing'],
    ['imports a file that is not there', "import './gone.js'\n", "Cannot find module '.*gone"],
    ['imports a name that is not there', "import { gone } from 'node:fs'\ngone()\n", "export named 'gone'"],
    ['is no TypeScript', 'const one: number = )\n', "Unexpected token '\\)'"]
  ] as const) {
    it(`fails with the error and the name of a file that ${what}`, () => {
      const { code, output } = run({ 'broken.test.ts': text })
      expect(code).to.equal(1)
      expect(output).to.match(new RegExp(message))
      expect(output).to.include(join(directory, 'broken.test.ts'))
    })
  }

  it('the reporter records the title and message of each failing test', () => {
    run({ 'a.test.ts': "describe('a sum', () => { it('is right', () => { throw new Error('it is 5\\nnot 4') }) })" })
    expect(results().broken).to.deep.equal(['a sum is right: it is 5'])
  })

  it('the reporter counts tests without a body, empty suites and empty files as skipped', () => {
    const { code, output } = run({
      'a.test.ts': `describe('a suite', () => {
        it('passes', () => {})
        it('is an idea')
        it('gives up', function () { this.skip() })
        describe('of ideas', () => {})
      })
      describe.skip('a suite of another day', () => { it('waits', () => {}) })`,
      'b.test.ts': 'export {}\n'
    })
    expect(code, output).to.equal(0)
    expect(results().skipped.map(({ title, reason }) => ({ title, reason }))).to.deep.equal([
      { title: 'a suite of ideas', reason: 'it has no test' },
      { title: relative(tools, join(directory, 'b.test.ts')), reason: 'it has no test' },
      { title: 'a suite is an idea', reason: 'it has no body, or is marked with it.skip' },
      { title: 'a suite gives up', reason: 'skipped by the test' },
      { title: 'a suite of another day waits', reason: 'skipped by the test' }
    ])
  })
})
