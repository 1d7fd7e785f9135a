import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the directories of the third-party packages among `modules`. */
function packagesOf(root: string, modules: readonly string[]): readonly string[] {
  const paths = modules.map(module => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(module)?.[0])
  return [...new Set(paths.filter(path => path !== undefined))].sort().map(path => join(root, path))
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
