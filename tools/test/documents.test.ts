import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { expect } from 'chai'
import { documentsOf, installedBy, packagesOf, programsOf } from '@cephwire/testing/examples'

const root = new URL('../../', import.meta.url)
const read = (document: string): string => readFileSync(new URL(document, root), 'utf8')
const packageNames = readdirSync(new URL('packages', root)).filter(name => !name.startsWith('.'))
const pagesIn = (folder: string): string[] =>
  readdirSync(new URL(folder, root)).flatMap(name => (name.endsWith('.md') ? [folder + name] : []))
const guides = ['getting-started', 'errors', 'timeouts', 'failover', 'bastion', 'tracing'].map(
  name => `docs/${name}.md`
)
const documents = new Map([
  ...['README.md', ...guides, ...pagesIn('docs/recipes/')].map(document => [document, read(document)] as const),
  ...packageNames.map(name => [name, documentsOf(new URL(`packages/${name}/`, root))] as const)
])

describe('installation instructions', () => {
  for (const [document, text] of [...documents].filter(([, text]) => programsOf(text).length > 0)) {
    it(`${document} installs every package that its programs import`, () => {
      for (const program of programsOf(text)) {
        expect(installedBy(text.slice(0, text.indexOf(program)))).to.include.members(packagesOf(program))
      }
    })
  }
})

describe('links', () => {
  it('every relative link of a document leads to a file', () => {
    const packages = packageNames.map(name => `packages/${name}/`)
    const pages = ['./', 'docs/', 'docs/adr/', 'docs/recipes/', ...packages].flatMap(pagesIn)
    const links = pages.flatMap(page => {
      const prose = read(page).replaceAll(/^```[^]*?^```$/gm, '')
      const targets = prose.match(/(?<=\]\(|^\[[^\]]+\]: | src(?:set)?=")[\w.][\w./-]*(?=[#)"]|$)/gm) ?? []
      return targets.map(target => ({ page, target }))
    })
    expect(links).to.have.length.above(100)
    expect(links.filter(({ page, target }) => !existsSync(new URL(target, new URL(page, root))))).to.deep.equal([])
  })
})
