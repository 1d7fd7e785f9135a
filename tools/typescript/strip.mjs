/**
 * Strips types with ts-blank-space and caches the result on disk. Loading the parser and parsing the project takes four
 * seconds per process, and a test run starts more than a hundred processes.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const require = createRequire(import.meta.url)

/** The cache directory is named after both versions, since other versions may strip differently. */
const versions = ['ts-blank-space', 'typescript'].map(name => {
  const file = new URL(`../../node_modules/${name}/package.json`, import.meta.url)
  return JSON.parse(readFileSync(file, 'utf8')).version
})
const kept = fileURLToPath(new URL(`../../node_modules/.cache/stripped/${versions.join('-')}`, import.meta.url))
mkdirSync(kept, { recursive: true })

export function strip(source) {
  const file = join(kept, createHash('sha256').update(source).digest('hex'))
  if (existsSync(file)) return readFileSync(file, 'utf8')
  const stripped = require('ts-blank-space').default(source)
  // Write atomically: other processes may be reading the cache.
  const temporary = `${file}.${process.pid}`
  writeFileSync(temporary, stripped)
  renameSync(temporary, file)
  return stripped
}
