/** `npm run release:registry`: serves an empty npm registry on loopback until Ctrl-C, for a rehearsal of a release. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startRegistry } from './registry.js'

const registry = await startRegistry()
const directory = mkdtempSync(join(tmpdir(), 'cephwire-registry-'))
const npmrc = join(directory, 'npmrc')
writeFileSync(npmrc, registry.npmrc(join(directory, 'cache')))
process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void registry.close())
console.log('Run this in another terminal, and npm there publishes to and installs from this registry:')
// The variable overrides a registry that the environment or the project already sets.
console.log(`export npm_config_userconfig=${npmrc} npm_config_registry=${registry.url}`)
