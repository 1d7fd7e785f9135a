import { execFileSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root, selectPackages } from '@cephwire/build/workspace.mjs'
import { describeWith } from '@cephwire/testing/needs'
import { expect } from 'chai'
import { apiChange } from '../release/api-change.mjs'
import { releasedImports } from '../release/released-imports.mjs'

const ENTRY = '@cephwire/mon-client/internal'

describeWith('the names of /internal that released libraries import', ['git'], () => {
  const monClient = { ...selectPackages(['mon-client'])[0]!, version: '2.3.0' }
  let repository: string
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: repository, encoding: 'utf8' })

  /** Commits and tags a package with one source file. The user's configuration of git, such as signing, plays no part. */
  function release(name: string, version: string, source: string, range = '^2.0.0'): void {
    const directory = join(repository, 'packages', name)
    mkdirSync(join(directory, 'src'), { recursive: true })
    const manifest = { exports: { './internal': {} }, peerDependencies: { [monClient.name]: range } }
    writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest))
    writeFileSync(join(directory, 'src/index.ts'), source)
    git('add', '.')
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
    const commit = git(...identity, 'commit-tree', '-m', version, git('write-tree').trim()).trim()
    git('update-ref', `refs/tags/@cephwire/${name}@${version}`, commit)
  }

  const LAST = '@cephwire/mon-client@2.3.0'
  const imported = (): string[] => [...releasedImports(git, LAST, monClient, ENTRY)]

  beforeEach(() => {
    repository = mkdtempSync(join(tmpdir(), 'cephwire-releases-'))
    git('init', '--quiet')
    const report = 'api/mon-client-internal.api.md'
    cpSync(join(root, report), join(repository, report))
    appendFileSync(join(repository, report), 'export const former: number;\n')
    release('mon-client', '2.3.0', '')
  })
  afterEach(() => rmSync(repository, { recursive: true, force: true }))

  it('an import counts from any release that accepts the package, also as a type, an alias or a re-export', () => {
    release('rados', '0.9.0', `import { ofAnotherMajor } from '${ENTRY}'`, '^1.0.0')
    release('rados', '1.0.0', `import {\n  pinned as alias\n} from '${ENTRY}'\nimport { other } from '${ENTRY}/other'`)
    release('rados', '1.1.0', `import type { Shape } from '${ENTRY}'\nexport { passedOn } from '${ENTRY}'`)
    expect(imported()).to.have.members(['pinned', 'Shape', 'passedOn'])
  })

  it('a namespace import counts as an import of every name', () => {
    release('fs', '0.1.0', `import * as all from '${ENTRY}'`)
    expect(imported()).to.deep.equal(['*'])
  })

  it('the removal of a name of /internal needs minor if only the program imports it, and major if a library does', () => {
    release('cli', '1.0.0', `import { former } from '${ENTRY}'`)
    expect(apiChange(git, LAST, monClient).needed).to.equal('minor')
    release('rados', '1.0.0', `import { former } from '${ENTRY}'`)
    expect(apiChange(git, LAST, monClient)).to.deep.equal({ needed: 'major', reason: 'no longer has former' })
  })
})
