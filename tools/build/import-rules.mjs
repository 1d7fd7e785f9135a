/**
 * ESLint rules for the imports inside a package, including type-only and dynamic imports. `no-cycle` of
 * eslint-plugin-import ignores type imports, and nx checks only the imports between packages.
 */
import { readFileSync, statSync } from 'node:fs'
import { dirname, relative, resolve, sep } from 'node:path'
import ts from 'typescript'

/** Imports of each file, with the modification time at which they were read. An editor keeps this module loaded. */
const cache = new Map()

/**
 * Returns the relative imports of a source text: the imported file and the offset of the specifier.
 * @param {string} file
 * @param {string} text
 */
function parseImports(file, text) {
  return ts.preProcessFile(text).importedFiles.flatMap(({ fileName, pos }) => {
    if (!fileName.startsWith('.')) return []
    const path = resolve(dirname(file), fileName)
    const target = [path.replace(/js$/, 'ts'), path].find(name => statSync(name, { throwIfNoEntry: false }))
    return target === undefined ? [] : [{ target, offset: pos }]
  })
}

/** @param {string} file */
function importsOf(file) {
  const { mtimeMs } = statSync(file)
  if (cache.get(file)?.mtimeMs !== mtimeMs) {
    cache.set(file, { mtimeMs, imports: parseImports(file, readFileSync(file, 'utf8')) })
  }
  return cache.get(file).imports
}

/**
 * Returns a chain of imports that leads from a file to one that matches, or undefined if there is none.
 * @param {string} from
 * @param {(file: string) => boolean} matches
 * @param {Set<string>} visited
 * @returns {string[] | undefined}
 */
function findChain(from, matches, visited) {
  if (matches(from)) return [from]
  if (visited.has(from)) return undefined
  visited.add(from)
  for (const { target } of importsOf(from)) {
    const chain = findChain(target, matches, visited)
    if (chain !== undefined) return [from, ...chain]
  }
  return undefined
}

/** @type {import('eslint').Rule.RuleModule} */
export const noImportCycle = {
  meta: { type: 'problem', schema: [], messages: { cycle: 'Import cycle: {{chain}}' } },
  create: context => ({
    Program() {
      const { filename, sourceCode } = context
      const visited = new Set()
      for (const { target, offset } of parseImports(filename, sourceCode.text)) {
        const files = findChain(target, file => file === filename, visited)
        if (files === undefined) continue
        const chain = [filename, ...files].map(file => relative(dirname(filename), file)).join(' → ')
        context.report({ loc: sourceCode.getLocFromIndex(offset), messageId: 'cycle', data: { chain } })
      }
    }
  })
}

/**
 * Holds the order of the folders in a directory. A folder imports only those before it, also by way of the files beside the
 * folders. The option maps each directory to the names of its folders.
 * @type {import('eslint').Rule.RuleModule}
 */
export const folderOrder = {
  meta: {
    type: 'problem',
    schema: [{ type: 'object' }],
    messages: {
      upward: 'Upward import: {{chain}}. The order of the folders is {{order}}',
      unlisted: 'The folder {{folder}} has no place in the order of the folders: add it to eslint.config.mjs'
    }
  },
  create: context => ({
    Program(node) {
      const { filename, sourceCode, options } = context
      for (const [directory, order] of Object.entries(options[0])) {
        const root = resolve(import.meta.dirname, '../..', directory) + sep
        /** @param {string} file */
        const folderOf = file =>
          file.startsWith(root) ? file.slice(root.length).split(sep).slice(0, -1)[0] : undefined
        const folder = folderOf(filename)
        if (folder === undefined) continue
        const floor = order.indexOf(folder)
        if (floor < 0) return context.report({ node, messageId: 'unlisted', data: { folder } })
        const visited = new Set()
        for (const { target, offset } of parseImports(filename, sourceCode.text)) {
          const own = order.indexOf(folderOf(target))
          if (!target.startsWith(root) || (own >= 0 && own <= floor)) continue
          const files = findChain(target, file => order.indexOf(folderOf(file)) >= floor, visited)
          if (files === undefined) continue
          const data = { chain: files.map(file => relative(root, file)).join(' → '), order: order.join(', ') }
          context.report({ loc: sourceCode.getLocFromIndex(offset), messageId: 'upward', data })
        }
      }
    }
  })
}
