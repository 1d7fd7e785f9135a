import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'chai'

const root = join(import.meta.dirname, '../..')

interface Guarantee {
  readonly id: string
  readonly statement: string
  readonly env?: Readonly<Record<string, string>>
  readonly proofs: readonly { readonly package: string; readonly files: readonly string[] }[]
}

type LookupFiles = (path: string, extensions: readonly string[], recursive: boolean) => string | string[]

describe('The guarantees of npm run reliability', () => {
  let guarantees: readonly Guarantee[]
  let lookupFiles: LookupFiles

  before(async () => {
    guarantees = (
      (await import(join(root, 'tools/reliability/guarantees.mjs'))) as { guarantees: readonly Guarantee[] }
    ).guarantees
    // Resolve the patterns as mocha does.
    const mocha = (await import(join(root, 'node_modules/mocha/lib/cli/lookup-files.js'))) as {
      lookupFiles: LookupFiles
    }
    lookupFiles = mocha.lookupFiles
  })

  it('every guarantee has a sequential id and existing test files', () => {
    expect(guarantees.map(({ id }) => id)).to.deep.equal(guarantees.map((_, i) => `A${String(i + 1).padStart(2, '0')}`))
    for (const { id, proofs } of guarantees) {
      expect(proofs, id).not.to.deep.equal([])
      for (const { package: name, files } of proofs) {
        const directory = join(root, name === 'tools' ? name : `packages/${name}`)
        // Throws if no file matches.
        for (const file of files) expect(lookupFiles(join(directory, file), ['.ts'], false)).not.to.have.length(0)
      }
    }
  })

  it('docs/testing.md describes every variable that a guarantee sets', () => {
    const page = readFileSync(join(root, 'docs/testing.md'), 'utf8')
    const variables = guarantees.flatMap(({ env = {} }) => Object.keys(env))
    expect(variables).not.to.deep.equal([])
    for (const variable of variables) expect(page).to.include(`| \`${variable}\` `)
  })

  it('docs/reliability.md states every guarantee verbatim', () => {
    const page = readFileSync(join(root, 'docs/reliability.md'), 'utf8')
    for (const { id, statement } of guarantees) expect(page, id).to.include(statement)
  })
})
