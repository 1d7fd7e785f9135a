import { readFileSync, readdirSync } from 'node:fs'
import { expect } from 'chai'
import { documentsOf, installedBy, packagesOf, programsOf } from '../examples/index.js'

const root = new URL('../../', import.meta.url)
const read = (document: string): string => readFileSync(new URL(document, root), 'utf8')
const documents = new Map([
  ...['README.md', 'docs/recipes.md', 'docs/bastion.md', 'docs/tracing.md'].map(
    document => [document, read(document)] as const
  ),
  ...readdirSync(new URL('packages', root)).map(
    name => [name, documentsOf(new URL(`packages/${name}/`, root))] as const
  )
])

describe('installation instructions', () => {
  for (const [document, text] of documents) {
    it(`${document} installs every package that its programs import`, () => {
      for (const program of programsOf(text)) {
        expect(installedBy(text.slice(0, text.indexOf(program)))).to.include.members(packagesOf(program))
      }
    })
  }
})
