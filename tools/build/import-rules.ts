/**
 * ESLint rules for the imports inside a package, including type-only and dynamic imports. `no-cycle` of
 * eslint-plugin-import ignores type imports, and nx checks only the imports between packages.
 */
import { readFileSync, statSync } from 'node:fs'
import { dirname, relative, resolve, sep } from 'node:path'
import ts from 'typescript'
import type { Rule } from 'eslint'

/** Imports of each file, with the modification time at which they were read. An editor keeps this module loaded. */
const cache = new Map<string, { mtimeMs: number; imports: ReturnType<typeof parseImports> }>()

/** Returns the relative imports of a source text: the imported file and the offset of the specifier. */
function parseImports(file: string, text: string) {
  return ts.preProcessFile(text).importedFiles.flatMap(({ fileName, pos }) => {
    if (!fileName.startsWith('.')) return []
    const target = resolve(dirname(file), fileName)
    return statSync(target, { throwIfNoEntry: false }) === undefined ? [] : [{ target, offset: pos }]
  })
}

function importsOf(file: string) {
  const { mtimeMs } = statSync(file)
  if (cache.get(file)?.mtimeMs !== mtimeMs) {
    cache.set(file, { mtimeMs, imports: parseImports(file, readFileSync(file, 'utf8')) })
  }
  return cache.get(file)!.imports
}

/** Returns an import path from a file to a matching file, or undefined if there is none. */
function findChain(from: string, matches: (file: string) => boolean, visited: Set<string>): string[] | undefined {
  if (matches(from)) return [from]
  if (visited.has(from)) return undefined
  visited.add(from)
  for (const { target } of importsOf(from)) {
    const chain = findChain(target, matches, visited)
    if (chain !== undefined) return [from, ...chain]
  }
  return undefined
}

export const noImportCycle: Rule.RuleModule = {
  meta: { type: 'problem', schema: [], messages: { cycle: 'Import cycle: {{chain}}' } },
  create: context => ({
    Program() {
      const { filename, sourceCode } = context
      const visited = new Set<string>()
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
 */
export const folderOrder: Rule.RuleModule = {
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
      for (const [directory, order] of Object.entries(options[0] as Record<string, (string | undefined)[]>)) {
        const root = resolve(import.meta.dirname, '../..', directory) + sep
        const folderOf = (file: string) =>
          file.startsWith(root) ? file.slice(root.length).split(sep).slice(0, -1)[0] : undefined
        const folder = folderOf(filename)
        if (folder === undefined) continue
        const floor = order.indexOf(folder)
        if (floor < 0) return context.report({ node, messageId: 'unlisted', data: { folder } })
        const visited = new Set<string>()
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
