import { readFileSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'chai'
import { buildPackages, publishedPackages } from '../release/rehearsal/build-packages.js'
import { copyRepository, root, succeed } from './repository-copy.js'

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly scripts?: Readonly<Record<string, string>>
}

const manifests = readdirSync(join(root, 'packages')).map(folder => {
  const text = readFileSync(join(root, 'packages', folder, 'package.json'), 'utf8')
  return { folder, manifest: JSON.parse(text) as Manifest }
})

describe('Published packages', function () {
  this.timeout(600_000).slow(60_000)

  it('third-party dependencies are exactly those in docs/dependencies.md', () => {
    const page = readFileSync(join(root, 'docs/dependencies.md'), 'utf8')
    // The first table: | codec | buffer-layout 1.2.2, built in | …
    const listed = [...page.split('\n\n')[2]!.matchAll(/^\| (\S+) +\| (\S+) ([^ ,|]+)/gm)]
    // Test-only dependencies are in the second table.
    const [, ofTests = ''] = page.split('Tools of the build and the tests')
    const used = manifests.flatMap(({ folder, manifest }) =>
      Object.entries({ ...manifest.dependencies, ...manifest.peerDependencies, ...manifest.devDependencies })
        .filter(([name]) => !name.startsWith('@cephwire/') && !ofTests.includes(name))
        .map(([name, version]) => `${folder} ${name} ${version}`)
    )
    expect(used).to.have.members(listed.slice(1).map(([, folder, name, version]) => `${folder} ${name} ${version}`))
  })

  it('no package has an install script', () => {
    const hooks = ['preinstall', 'install', 'postinstall', 'prepare']
    const found = manifests.filter(({ manifest }) => hooks.some(hook => manifest.scripts?.[hook] !== undefined))
    expect(found).to.deep.equal([])
  })

  it('npm pack produces identical tarballs in different directories', async () => {
    const pack = async (): Promise<readonly string[]> => {
      const copy = copyRepository()
      try {
        const packages = publishedPackages(copy)
        await buildPackages(copy, packages)
        const workspaces = packages.map(({ directory }) => `--workspace=${directory}`)
        const packed = await succeed(copy, 'npm', 'pack', '--dry-run', '--json', '--ignore-scripts', ...workspaces)
        const each = Object.values(JSON.parse(packed) as Record<string, { name: string; integrity: string }>)
        expect(each).to.have.lengthOf(packages.length)
        return each.map(({ name, integrity }) => `${name} ${integrity}`)
      } finally {
        rmSync(copy, { recursive: true, force: true })
      }
    }
    expect(await pack()).to.deep.equal(await pack())
  })
})

describe('npm ci --ignore-scripts', function () {
  this.timeout(600_000).slow(60_000)

  it('tests run after npm ci --ignore-scripts', async () => {
    const copy = copyRepository()
    try {
      rmSync(join(copy, 'node_modules'), { recursive: true })
      await succeed(copy, 'npm', 'ci', '--ignore-scripts', '--prefer-offline')
      await succeed(join(copy, 'packages/codec'), 'npm', 'test', '--', '--grep', 'Reader')
    } finally {
      rmSync(copy, { recursive: true, force: true })
    }
  })
})
