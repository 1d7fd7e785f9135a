/**
 * Replaces types with spaces, so that stack traces need no source map, and caches the result on disk: a test run starts
 * more than a hundred processes. Node uses the same library, but its `stripTypeScriptTypes()` prints a warning.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const require = createRequire(import.meta.url)

// Another version may strip differently.
const { version } = require('@swc/wasm-typescript/package.json')
const kept = fileURLToPath(new URL(`../../../node_modules/.cache/stripped/${version}`, import.meta.url))
mkdirSync(kept, { recursive: true })

/**
 * @param {string} source
 * @param {string} [filename]
 */
export function strip(source, filename) {
  const file = join(kept, createHash('sha256').update(source).digest('hex'))
  if (existsSync(file)) return readFileSync(file, 'utf8')
  const stripped = transform(source, filename)
  // Write atomically: other processes may be reading the cache.
  const temporary = `${file}.${process.pid}`
  writeFileSync(temporary, stripped)
  try {
    renameSync(temporary, file)
  } catch (error) {
    // Windows does not replace a file that another process has just written, and is reading.
    if (!existsSync(file)) throw error
    rmSync(temporary)
  }
  return stripped
}

/**
 * @param {string} source
 * @param {string} [filename]
 */
function transform(source, filename = 'program') {
  const { transformSync } = require('@swc/wasm-typescript')
  try {
    return transformSync(source, { mode: 'strip-only', module: true, filename }).code
  } catch (cause) {
    // The library throws plain objects.
    const { startLine, message, snippet } = /** @type {Record<string, unknown>} */ (cause)
    throw new SyntaxError(`${filename}:${startLine}: ${message}\n${snippet}`, { cause })
  }
}
