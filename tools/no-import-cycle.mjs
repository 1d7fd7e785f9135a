/**
 * ESLint rule that reports import cycles between files, including type-only and dynamic imports. `no-cycle` of
 * eslint-plugin-import ignores type imports, and nx checks only the imports between packages.
 */
import { readFileSync, statSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import ts from 'typescript'

/** Imports of each file, with the modification time at which they were read. An editor keeps this module loaded. */
const cache = new Map()

/** Returns the relative imports of a source text: the imported file and the offset of the specifier. */
function parseImports(file, text) {
  return ts.preProcessFile(text).importedFiles.flatMap(({ fileName, pos }) => {
    if (!fileName.startsWith('.')) return []
    const path = resolve(dirname(file), fileName)
    const target = [path.replace(/js$/, 'ts'), path].find(name => statSync(name, { throwIfNoEntry: false }))
    return target === undefined ? [] : [{ target, offset: pos }]
  })
}

function importsOf(file) {
  const { mtimeMs } = statSync(file)
  if (cache.get(file)?.mtimeMs !== mtimeMs) {
    cache.set(file, { mtimeMs, imports: parseImports(file, readFileSync(file, 'utf8')) })
  }
  return cache.get(file).imports
}

/** Returns a chain of imports that leads from one file to another, or undefined if there is none. */
function findChain(from, to, visited) {
  if (from === to) return [to]
  if (visited.has(from)) return undefined
  visited.add(from)
  for (const { target } of importsOf(from)) {
    const chain = findChain(target, to, visited)
    if (chain !== undefined) return [from, ...chain]
  }
  return undefined
}

export const noImportCycle = {
  meta: { type: 'problem', schema: [], messages: { cycle: 'Import cycle: {{chain}}' } },
  create: context => ({
    Program() {
      const { filename, sourceCode } = context
      const visited = new Set()
      for (const { target, offset } of parseImports(filename, sourceCode.text)) {
        const files = findChain(target, filename, visited)
        if (files === undefined) continue
        const chain = [filename, ...files].map(file => relative(dirname(filename), file)).join(' → ')
        context.report({ loc: sourceCode.getLocFromIndex(offset), messageId: 'cycle', data: { chain } })
      }
    }
  })
}
