import { readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { expect } from 'chai'
import ts from 'typescript'

const directory = join(import.meta.dirname, '..')
// TypeScript names files with slashes on every system.
const file = join(directory, 'test/typed.ts').replaceAll(sep, '/')

const start = `
import type { Command, CommandPrefix } from '@cephwire/commands'
declare function command<const P extends CommandPrefix = never>(cmd: string | Command<P>): void
`

let text = start
let version = 0
let service: ts.LanguageService

/** Returns the editor completions at the position of `|` in a line. */
function offered(line: string): readonly string[] {
  text = start + line.replace('|', '')
  version++
  const completions = service.getCompletionsAtPosition(file, start.length + line.indexOf('|'), {})
  return completions?.entries.map(({ name }) => name) ?? []
}

describe('editor completion', function () {
  this.slow(20_000)

  before(() => {
    const base = join(directory, '../../tsconfig.base.json')
    const { config } = ts.readConfigFile(base, path => readFileSync(path, 'utf8')) as { config?: unknown }
    const { options } = ts.parseJsonConfigFileContent(config, ts.sys, directory)
    service = ts.createLanguageService({
      // Skip Node's types, which take as long to load as everything else.
      getCompilationSettings: () => ({ ...options, types: [] }),
      getCurrentDirectory: () => directory,
      getDefaultLibFileName: ts.getDefaultLibFilePath,
      getScriptFileNames: () => [file],
      getScriptVersion: path => (path === file ? String(version) : ''),
      getScriptSnapshot: path => ts.ScriptSnapshot.fromString(path === file ? text : readFileSync(path, 'utf8')),
      fileExists: path => ts.sys.fileExists(path),
      readFile: path => ts.sys.readFile(path)
    })
  })

  after(() => service.dispose())

  it('the TypeScript language service completes command prefixes', () => {
    expect(offered("command({ prefix: '|' })")).to.include.members(['status', 'osd pool create'])
  })

  it('the TypeScript language service completes only the arguments of the given command', () => {
    const names = offered("command({ prefix: 'osd pool create', pool: 'k8s', | })")
    expect(names).to.include.members(['pg_num', 'autoscale_mode', 'format']).and.not.include('dumpcontents')
  })

  it('the TypeScript language service completes the values of a CephChoices argument', () => {
    const words = offered("command({ prefix: 'osd pool create', pool: 'k8s', autoscale_mode: '|' })")
    expect(words).to.have.members(['on', 'off', 'warn'])
  })
})
