/*
  Finds the names that released libraries import from an entry point. A user may have pinned any release of a library, so every
  release counts whose version range accepts the package. The program does not count: it bundles its own copy.
*/
import semver from 'semver'
import ts from 'typescript'
import { workspaceLibraries } from '@cephwire/build/workspace.mjs'

/** @typedef {(...args: string[]) => string} Git Runs git, and returns its output. */

/**
 * Returns the names that other libraries import from `entry`, in their releases and at `tag`. The name `*` stands for all exports.
 *
 * @param {Git} git
 * @param {string} tag the last release of the package
 * @param {{ name: string, version: string }} manifest the package
 * @param {string} entry an import specifier such as `@cephwire/rados/internal`
 */
export function releasedImports(git, tag, { name, version }, entry) {
  const dependents = workspaceLibraries().filter(library => library.name !== name)
  const files = dependents.flatMap(({ name: dependent, directory }) => {
    const releases = linesOf(git('tag', '--list', `${dependent}@*`)).filter(release => {
      const { dependencies, peerDependencies } = JSON.parse(git('show', `${release}:${directory}/package.json`))
      return semver.satisfies(version, { ...dependencies, ...peerDependencies }[name])
    })
    return filesContaining(git, entry, [tag, ...releases], `${directory}/src`)
  })
  return new Set(files.flatMap(file => importedNames(git('show', file), entry)))
}

/** @param {string} text */
const linesOf = text => text.split('\n').filter(line => line !== '')

/**
 * Returns the files of a folder that contain a text, as `REVISION:PATH`.
 * @param {Git} git
 * @param {string} text
 * @param {string[]} revisions
 * @param {string} folder
 */
function filesContaining(git, text, revisions, folder) {
  try {
    return linesOf(git('grep', '--files-with-matches', '--fixed-strings', text, ...revisions, '--', folder))
  } catch (error) {
    // git grep exits with 1 if nothing matches.
    if (/** @type {{ status?: number }} */ (error).status === 1) return []
    throw error
  }
}

/**
 * Returns the names that a source file imports or re-exports from `entry`, and `*` for any other use, such as a namespace import.
 * @param {string} source
 * @param {string} entry
 */
function importedNames(source, entry) {
  /** @type {string[]} */
  const names = []
  /** @param {ts.Node} node */
  function visit(node) {
    if (ts.isStringLiteral(node) && node.text === entry) names.push(...namesOf(node.parent))
    ts.forEachChild(node, visit)
  }
  visit(ts.createSourceFile('source.ts', source, ts.ScriptTarget.Latest, true))
  return names
}

/** @param {ts.Node} statement */
function namesOf(statement) {
  let list
  if (ts.isImportDeclaration(statement)) list = statement.importClause?.namedBindings
  if (ts.isExportDeclaration(statement)) list = statement.exportClause
  if (list === undefined || !('elements' in list)) return ['*']
  return list.elements.map(({ propertyName, name }) => (propertyName ?? name).text)
}
