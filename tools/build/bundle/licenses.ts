import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

/** The comment with which a bundler begins the code of a package that pnpm has installed. */
const EMBEDDED = /^\/\/.*\/\.pnpm\/@?[^@/]+@(?<version>[^/_]+)[^/]*\/node_modules\/(?<name>(?:@[^/]+\/)?[^/]+)/gm

/** Returns the directories of the third-party packages among `modules`, and of the packages that these embed. */
function packagesOf(root: string, modules: readonly string[]): readonly string[] {
  const paths = modules.flatMap(module => {
    const path = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(module)?.[0]
    return path === undefined ? [] : [path, ...embeddedIn(root, module)]
  })
  return [...new Set(paths)].sort().map(path => join(root, path))
}

/** Returns the paths of the packages that a bundled module contains. Each has to be installed, for its licence. */
function embeddedIn(root: string, module: string): readonly string[] {
  return [...readFileSync(join(root, module), 'utf8').matchAll(EMBEDDED)].map(({ groups }) => {
    const { name, version } = groups as Record<'name' | 'version', string>
    const path = `node_modules/${name}`
    if (existsSync(join(root, path)) && manifestOf(join(root, path)).version === version) return path
    throw new Error(`${module} embeds ${name}. To get its licence, run: npm install --save-dev ${name}@${version}`)
  })
}

/** Returns the licence texts and notices of the third-party packages among `modules`. */
export function licensesOf(root: string, modules: readonly string[]): string {
  return packagesOf(root, modules)
    .map(licenseOf)
    .join(`\n${'-'.repeat(80)}\n\n`)
}

/** Returns a CycloneDX bill of materials of the third-party packages among `modules`. */
export function sbomOf(root: string, modules: readonly string[]): string {
  const components = packagesOf(root, modules)
    .map(manifestOf)
    .map(({ name, version, license }) => ({
      type: 'library',
      name,
      version,
      purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
      licenses: [{ expression: license }]
    }))
  const metadata = { component: { type: 'application', name: 'cephwire' } }
  return `${JSON.stringify({ bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, metadata, components }, undefined, 2)}\n`
}

interface Manifest {
  readonly name: string
  readonly version: string
  readonly license: string
}

const manifestOf = (directory: string): Manifest =>
  JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest

function licenseOf(directory: string): string {
  const { name, version, license } = manifestOf(directory)
  const file = readdirSync(directory).find(file => /^(licen[cs]e|copying)(\.|$)/i.test(file))
  const text = file === undefined ? undefined : readFileSync(join(directory, file), 'utf8').trim()
  if (text === undefined) throw new Error(`${name} has no file with its licence`)
  return `${name} ${version} (${license})\n\n${text}\n`
}
