import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describeWith } from '@cephwire/testing/needs'
import { expect } from 'chai'

const packages = {
  'node_modules/tool': { dev: true },
  'node_modules/binary': { optional: true, os: [process.platform], cpu: [process.arch] },
  'node_modules/foreign': { optional: true, os: ['other'], cpu: [process.arch] }
}

const files = {
  'package.json': '{}',
  'package-lock.json': JSON.stringify({ packages }),
  'bin/npm': '#!/bin/sh\necho "$@" >arguments',
  'node_modules/tool/package.json': '',
  'node_modules/binary/package.json': '',
  'node_modules/.bin/tool': '',
  'node_modules/.package-lock.json': ''
}

describeWith('the set-up of a clone', ['POSIX'], () => {
  let clone: string
  const path = (name: string): string => join(clone, name)

  beforeEach(() => {
    clone = mkdtempSync(join(tmpdir(), 'cephwire-setup-'))
    cpSync(new URL('../setup.mjs', import.meta.url), path('tools/setup.mjs'))
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(path(name)), { recursive: true })
      writeFileSync(path(name), content, { mode: 0o755 })
    }
  })
  afterEach(() => rmSync(clone, { recursive: true }))

  /** Runs the set-up, and returns the arguments with which it has started npm. */
  function setUp(): string | undefined {
    execFileSync(process.execPath, [path('tools/setup.mjs')], { env: { PATH: path('bin') } })
    return existsSync(path('arguments')) ? readFileSync(path('arguments'), 'utf8') : undefined
  }

  it('the set-up leaves a complete installation alone', () => {
    expect(setUp()).to.equal(undefined)
  })

  for (const [fault, missing] of [
    ['has omitted the development dependencies', 'tool'],
    ['has omitted the optional dependencies', 'binary'],
    ['was interrupted', '.package-lock.json']
  ]) {
    it(`the set-up installs everything after an installation that ${fault}`, () => {
      rmSync(path(`node_modules/${missing}`), { recursive: true })
      expect(setUp()).to.match(/^ci .*--include=dev --include=optional/)
    })
  }
})
