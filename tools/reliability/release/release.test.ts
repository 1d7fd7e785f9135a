import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'chai'
import { describeWithCeph, startCluster } from '../../ceph/index.js'
import { copyRepository, nx, succeed } from '../repository-copy.js'
import { buildPackages, publishedPackages, readManifest } from './build-packages.js'
import { exportsOf, install, loadAll } from './install.js'
import { packingErrors } from './packing.js'
import { startRegistry } from './registry.js'
import { typeErrors, writeTypedProgram } from './types.js'
import { startMonitors, walk } from './walk.js'
import type { Package } from './build-packages.js'
import type { Installed } from './install.js'
import type { Registry } from './registry.js'
import type { Monitors } from './walk.js'

/** Program that checks the types of the watchers. `IsAny` is true only for `any`. */
const program = `
import type { MonClient, Watch } from '@cephwire/mon-client'

type IsAny<T> = 0 extends 1 & T ? true : false
type Update<K extends keyof Watch> = Awaited<ReturnType<ReturnType<Watch[K]>['next']>>['value']
type Untyped = { [K in keyof Watch]: IsAny<Update<K>> extends true ? K : never }[keyof Watch]

// @ts-expect-error: IsAny does find it
export const found: IsAny<any> = false
export const none: [Untyped] extends [never] ? 'none' : Untyped = 'none'

export async function read({ watch }: MonClient): Promise<void> {
  for await (const update of watch.osdmap()) ((any: IsAny<typeof update>) => any)(false)
  for await (const entry of watch.log()) ((any: IsAny<typeof entry>) => any)(false)
}
`

/** Program that connects without a ceph.conf, and prints whether Node's errors belong to its realm. */
const inRealm = `
import { readFileSync } from 'node:fs'
import { connect, parseCephConf } from '@cephwire/mon-client'

const [file, keyring] = process.argv.slice(3)
const monHost = parseCephConf(readFileSync(file, 'utf8'), file).get('global', 'mon_host').value
const mon = await connect({ monHost, keyring, cluster: 'nosuch' })
for await (const { map } of mon.watch.monmap()) {
  console.log(map.ranks.join())
  break
}
await mon.close()
try {
  readFileSync('/nosuch')
} catch (error) {
  console.log(error instanceof Error)
}
`

/** Oldest supported, intermediate and current TypeScript version, each with its package name. */
const typescripts = [
  ['5.4', '@tsd/typescript'],
  ['5.9', 'typescript-5.9'],
  ['6.0', 'typescript']
] as const

interface NxJson {
  readonly release: { readonly version: { preVersionCommand?: string } }
}

/**
 * Releases a copy of the repository to a loopback registry and installs from there. Each test depends on the previous
 * ones.
 */
describe('a release', function () {
  this.timeout(600_000)
  this.slow(30_000)
  let copy = ''
  let registry: Registry
  let packages: readonly Package[]

  const git = (...args: string[]): Promise<string> => succeed(copy, 'git', ...args)

  async function commitAll(): Promise<void> {
    await git('add', '--all')
    await git('commit', '--quiet', '--message=all')
  }

  const runNx = (...args: string[]): Promise<string> => succeed(copy, process.execPath, nx, ...args)

  /** Applies a version plan and returns the files that it changed. */
  async function version(plan: object): Promise<readonly string[]> {
    const bumps = Object.entries(plan).map(([name, bump]) => `'${name}': ${bump}\n`)
    mkdirSync(join(copy, '.nx/version-plans'), { recursive: true })
    writeFileSync(join(copy, '.nx/version-plans/plan.md'), `---\n${bumps.join('')}---\n\nReads more.\n`)
    await commitAll()
    await runNx('release', '--skip-publish')
    return (await git('diff', '--name-only', 'HEAD~1')).trim().split('\n')
  }

  /** Maps each package name to a value. */
  const byName = <T>(value: (published: Package) => T): Record<string, T> =>
    Object.fromEntries(packages.map(published => [published.name, value(published)]))

  /** Returns each package's current version as a one-element list, for comparison with `published()`. */
  const versions = (): Record<string, string[]> => byName(({ directory }) => [readManifest(directory).version])
  const published = (): Record<string, readonly string[]> => byName(({ name }) => registry.versions(name))

  before(async () => {
    registry = await startRegistry()
    copy = copyRepository()
    packages = publishedPackages(copy)
    await buildPackages(copy, packages)
    // The packages are already built.
    const path = join(copy, 'nx.json')
    const config = JSON.parse(readFileSync(path, 'utf8')) as NxJson
    delete config.release.version.preVersionCommand
    writeFileSync(path, JSON.stringify(config))
    writeFileSync(join(copy, '.npmrc'), registry.npmrc(join(copy, '.nx/cache/npm')))
    await git('init', '--quiet', '--initial-branch=main')
    await commitAll()
  })

  after(async () => {
    await registry.close()
    rmSync(copy, { recursive: true, force: true })
  })

  it('the first release, made as CONTRIBUTING.md describes, tags and publishes every package', async () => {
    const guide = readFileSync(join(copy, 'CONTRIBUTING.md'), 'utf8')
    const [build, ...commands] = /^### The first release$.*?^```sh\n(.*?)\n```/ms.exec(guide)![1]!.split('\n')
    // before() has built the packages.
    expect(build).to.equal('npm run build')
    for (const command of commands) await succeed(copy, 'sh', '-c', command)
    expect(published()).to.deep.equal(versions())
    const tags = Object.entries(versions()).map(([name, [version]]) => `${name}@${version}`)
    expect((await git('tag')).trim().split('\n')).to.have.members(tags)
  })

  it('a patch release of codec publishes only codec', async () => {
    const before = published()
    const changed = await version({ '@cephwire/codec': 'patch' })
    expect(changed).to.have.members([
      '.nx/version-plans/plan.md',
      'package-lock.json',
      'packages/codec/CHANGELOG.md',
      'packages/codec/package.json'
    ])
    await runNx('release', 'publish', '--projects=@cephwire/codec')
    const codec = [...before['@cephwire/codec']!, ...versions()['@cephwire/codec']!]
    expect(published()).to.deep.equal({ ...before, '@cephwire/codec': codec })
    const changelog = readFileSync(join(copy, 'packages/codec/CHANGELOG.md'), 'utf8')
    expect(changelog).to.match(/^## 0\.1\.1 .*Reads more\..*^## 0\.1\.0\n\nInitial release\.$/ms)
  })

  it('a breaking release of codec updates the version ranges of its dependents', async () => {
    const before = published()
    await version({ ...byName(() => 'patch'), '@cephwire/codec': 'major' })
    const after = versions()
    for (const { name, directory } of packages) {
      for (const [dependency, range] of Object.entries(readManifest(directory).dependencies ?? {})) {
        expect(range, `${name} on ${dependency}`).to.equal(`^${after[dependency]![0]}`)
      }
    }
    // Equivalent to `nx release publish`, but in one process.
    await succeed(copy, 'npm', 'publish', ...packages.map(({ directory }) => `--workspace=${directory}`))
    expect(published()).to.deep.equal(byName(({ name }) => [...before[name]!, ...after[name]!]))
  })

  describe('with each package installed alone in an empty folder', () => {
    let below = ''
    let installed: readonly Installed[] = []
    let libraries: readonly Installed[]
    let npmFlags: readonly string[]
    let errors: Readonly<Record<string, readonly string[]>>
    let monitors: Monitors

    before(async () => {
      below = mkdtempSync(join(tmpdir(), 'cephwire-installed-'))
      npmFlags = ['--registry', registry.url, '--cache', join(below, 'cache'), '--no-audit', '--no-fund']
      installed = await Promise.all(packages.map(published => install(published, below, npmFlags)))
      libraries = installed.filter(({ entries }) => entries.size > 0)
      const watching = join(below, '@cephwire+mon-client/program.ts')
      writeFileSync(watching, program)
      const config = writeTypedProgram(below, libraries, [watching])
      const checked = typescripts.map(async ([release, typescript]) => {
        return [release, await typeErrors(typescript, config)] as const
      })
      errors = Object.fromEntries(await Promise.all(checked))
      monitors = await startMonitors(installed.find(({ name }) => name === 'cephwire')!)
    })

    after(async () => {
      await monitors.stop()
      rmSync(below, { recursive: true, force: true })
      const kilobytes = (bytes: number): string => `${Math.ceil(bytes / 1000)} KB`.padStart(8)
      for (const { name, brought, bytes } of installed) {
        const packages = brought.length === 1 ? '1 package ' : `${brought.length} packages`
        const packed = kilobytes(registry.tarball(name).length)
        console.log(`${name.padEnd(24)}${packages}${packed} packed${kilobytes(bytes)} installed`)
      }
    })

    it('installing a package pulls in no third-party package and no duplicate', () => {
      const ours = packages.map(({ name }) => name)
      for (const { name, brought } of installed) expect(ours, name).to.include.members(brought)
    })

    it('every tarball passes publint and Are the types wrong?', async () => {
      for (const { name } of packages) {
        expect(await packingErrors(registry.tarball(name)), name).to.deep.equal([])
      }
    })

    it('import and require() return the same exports as the sources', async () => {
      const loaded = await Promise.all(libraries.map(loadAll))
      for (const [at, { entries }] of libraries.entries()) {
        const ids = [...entries.keys()]
        const sources = await Promise.all(ids.map(id => import(id) as Promise<object>))
        expect(loaded[at]).to.deep.equal({ exports: sources.map(exportsOf), same: ids })
      }
    })

    it('the first program of each README prints the documented output', async () => {
      // @cephwire/internal has no users, and so no example. The test cluster has no MDS for @cephwire/fs.
      const readmes = libraries
        .filter(({ name }) => name !== '@cephwire/internal' && name !== '@cephwire/fs')
        .map(library => [join(library.directory, 'README.md'), library] as const)
      const client = libraries.find(({ name }) => name === '@cephwire/mon-client')!
      for (const [readme, library] of [...readmes, [join(copy, 'README.md'), client] as const]) {
        const { printed, said = printed } = await walk(readme, library, monitors, npmFlags)
        expect(printed, readme).to.equal(said).and.not.to.equal('')
      }
    })

    describeWithCeph('and a real file system', { programs: ['ceph-mon', 'ceph-osd', 'ceph-mds'] }, () => {
      it('the first program in the README of @cephwire/fs prints the documented output', async () => {
        const library = libraries.find(({ name }) => name === '@cephwire/fs')!
        const cluster = await startCluster({ monitors: 1, osds: 1, mds: 1 })
        try {
          await cluster.createFileSystem('cephfs')
          const target = { conf: cluster.conf, keyring: cluster.keyring, address: cluster.monHost }
          const { printed } = await walk(join(library.directory, 'README.md'), library, target, npmFlags)
          expect(printed).to.equal('hello world\ntoday.txt: 11 bytes\n')
        } finally {
          await cluster.stop()
        }
      })
    })

    it('connect() works in a separate realm, as under Jest', async () => {
      const { folder } = libraries.find(({ name }) => name === '@cephwire/mon-client')!
      writeFileSync(join(folder, 'realm-program.mjs'), inRealm)
      const realm = join(import.meta.dirname, 'realm.mjs')
      const args = ['--no-warnings', '--experimental-vm-modules', realm, 'realm-program.mjs']
      const printed = await succeed(folder, process.execPath, ...args, monitors.conf, monitors.keyring)
      expect(printed).to.equal('a,b,c\nfalse\n')
    })

    for (const [release] of typescripts) {
      it(`the declarations compile with TypeScript ${release}, and no watcher yields any`, () => {
        expect(errors[release]).to.deep.equal([])
      })
    }
  })
})
