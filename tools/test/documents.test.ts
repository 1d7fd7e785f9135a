import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { posix } from 'node:path'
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

/** Returns the text of a page without its code blocks. */
const proseOf = (page: string): string => read(page).replaceAll(/^```[^]*?^```$/gm, '')

/** Returns the anchors that GitHub gives to the headings of a page, or of the README of a folder. */
function anchorsOf(path: string): string[] {
  const headings = proseOf(path.endsWith('.md') ? path : `${path}/README.md`).match(/(?<=^#+ ).*/gm) ?? []
  return headings.map(heading =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-')
  )
}

describe('links', () => {
  const packages = packageNames.map(name => `packages/${name}/`)
  const pages = ['./', 'docs/', 'docs/adr/', 'docs/recipes/', ...packages].flatMap(pagesIn)

  it('every relative link of a document leads to a file', () => {
    const links = pages.flatMap(page => {
      const targets = proseOf(page).match(/(?<=\]\(|^\[[^\]]+\]: | src(?:set)?=")[\w.][\w./-]*(?=[#)"]|$)/gm) ?? []
      return targets.map(target => ({ page, target }))
    })
    expect(links).to.have.length.above(100)
    expect(links.filter(({ page, target }) => !existsSync(new URL(target, new URL(page, root))))).to.deep.equal([])
  })

  it('every relative link to a section leads to a heading', () => {
    const links = pages.flatMap(page =>
      Array.from(proseOf(page).matchAll(/(?:\]\(|^\[[^\]]+\]: )([\w./-]*)#([\w-]+)/gm), ([, target, anchor]) => ({
        page,
        path: target === '' ? page : posix.join(posix.dirname(page), target!),
        anchor: anchor!
      }))
    )
    expect(links).to.have.length.above(100)
    expect(links.filter(({ path, anchor }) => !anchorsOf(path).includes(anchor))).to.deep.equal([])
  })
})

describe('lengths', () => {
  /** Counts words as `wc -w` does. */
  const wordsOf = (pages: readonly string[]): number => pages.map(read).join('\n').match(/\S+/g)!.length

  it('the README of each package has at most 700 words', () => {
    const readmes = packageNames
      .flatMap(name => pagesIn(`packages/${name}/`))
      .filter(page => page.endsWith('/README.md'))
    expect(readmes).to.have.length.above(10)
    expect(readmes.filter(page => wordsOf([page]) > 700)).to.deep.equal([])
  })

  it('the README, those of the four layers and the guides for a new user have at most 12,000 words', () => {
    const layers = ['codec', 'messenger', 'auth', 'mon-client'].map(name => `packages/${name}/README.md`)
    const section = read('docs/README.md')
      .split(/^## /m)
      .find(text => text.startsWith('For a new user'))!
    const firstGuides = Array.from(section.matchAll(/\]\((.+?)\)/g), ([, name]) => `docs/${name}`)
    expect(firstGuides).to.include('docs/getting-started.md')
    expect(wordsOf(['README.md', ...layers, ...firstGuides])).to.be.at.most(12_000)
  })
})
