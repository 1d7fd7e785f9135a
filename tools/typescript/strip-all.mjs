/**
 * Fills the cache of stripped sources before a test run, so that the test processes need not load the TypeScript
 * parser. `strip-all.mjs 0 2` handles the first of two shards.
 */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../workspace.mjs'
import { strip } from './strip.mjs'

const [part, parts] = process.argv.slice(2).map(Number)
const files = ['packages', 'tools'].flatMap(folder =>
  readdirSync(join(root, folder), { recursive: true }).map(name => join(root, folder, name))
)
const sources = files.filter(name => /(?<!\.d)\.m?ts$/.test(name) && !name.includes('/node_modules/'))
for (const file of sources.filter((_, i) => i % parts === part)) strip(readFileSync(file, 'utf8'))
