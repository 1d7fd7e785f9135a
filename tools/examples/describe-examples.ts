import { readFileSync, readdirSync } from 'node:fs'
import { expect } from 'chai'
import { printedInBrowser, runsInBrowser } from './browser.js'
import { documentsOf, packagesOf, programsOf } from './programs.js'

/** What an example prints: every value that it gives to console.log, in one row, or a check of them. */
export type ExampleOutput = Readonly<Record<string, readonly unknown[] | ((printed: readonly unknown[]) => void)>>

export interface ExampleOptions {
  /** Whether the examples also run in a browser. */
  readonly browser?: boolean
  /** What they find in their environment. A function, because a cluster starts after the tests were defined. */
  readonly env?: () => Readonly<Record<string, string>>
}

interface Manifest {
  readonly name: string
  readonly dependencies?: Readonly<Record<string, string>>
}

/**
 * Asserts that the files of a package's examples/ are the programs of its README.md and REFERENCE.md, and that those with an output print
 * it. Programs that need packages which this one does not know are the business of packages/cli/test/documents.test.ts.
 *
 * @param test the URL of a file in the package's test/
 */
export function describeExamples(
  test: string,
  output: ExampleOutput = {},
  { browser = false, env = () => ({}) }: ExampleOptions = {}
): void {
  const folder = new URL('../examples/', test)
  const read = (file: URL): string => readFileSync(file, 'utf8')
  const names = readdirSync(folder).sort()
  const programs = programsOf(documentsOf(new URL('../', test)))

  describe('examples/', () => {
    it('has what is said to print something', () => {
      expect(names).to.include.members(Object.keys(output))
    })

    it('has every program of the documents', () => {
      const { name, dependencies = {} } = JSON.parse(read(new URL('../package.json', test))) as Manifest
      const known = new Set([name, ...Object.keys(dependencies)])
      const ours = programs.filter(program => ourPackages(program).every(name => known.has(name)))
      expect(names.map(name => read(new URL(name, folder)))).to.include.members(ours)
    })

    it('are numbered in the order in which the documents show them', () => {
      const steps = names.filter(name => /^\d/.test(name)).map(name => programs.indexOf(read(new URL(name, folder))))
      expect(steps).to.deep.equal(steps.toSorted((a, b) => a - b))
    })

    for (const name of names) {
      const file = new URL(name, folder)
      it(`${name} stands in a document as it is`, () => {
        expect(programs).to.include(read(file))
      })
      const expected = output[name]
      if (expected === undefined) continue
      const check = typeof expected === 'function' ? expected : equals(expected)
      it(`${name} prints what the document says`, async () => check(await printed(file, env())))
      if (browser && runsInBrowser(name)) {
        it(`${name} prints the same in a browser`, async () => check(await printedInBrowser(file)))
      }
    }
  })
}

const ourPackages = (program: string): readonly string[] =>
  packagesOf(program).filter(name => name.startsWith('@cephwire/'))

const equals =
  (expected: readonly unknown[]) =>
  (printed: readonly unknown[]): void =>
    void expect(printed).to.deep.equal(expected)

/** Runs a module and gives what it prints. */
async function printed(module: URL, env: Readonly<Record<string, string>>): Promise<unknown[]> {
  const { log, table } = console
  const before = Object.keys(env).map(name => [name, process.env[name]] as const)
  const values: unknown[] = []
  console.log = (...more: unknown[]) => void values.push(...more)
  console.table = (value: unknown) => void values.push(value)
  Object.assign(process.env, env)
  try {
    await import(module.href)
  } finally {
    Object.assign(console, { log, table })
    for (const [name, value] of before) {
      if (value === undefined) Reflect.deleteProperty(process.env, name)
      else process.env[name] = value
    }
  }
  return values
}
