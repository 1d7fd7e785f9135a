import { namesOf } from '../release/api-change.mjs'

/**
 * Returns what keeps a user from writing down the signatures of a public entry point.
 *
 * @param {string} report the API report of the entry point
 * @param {Iterable<string>} forgotten the names that API Extractor has reported with `ae-forgotten-export`
 * @param {string[]} siblingReports the reports of the package's other public entry points, which API Extractor does not consider
 * @returns {string[]}
 */
export function problemsOf(report, forgotten, siblingReports) {
  const importable = new Set(siblingReports.flatMap(sibling => [...namesOf(sibling)]))
  // A wire table from which an exported type is derived with `typeof` is not a type, and stays private.
  const isType = name => new RegExp(`^(abstract class|class|interface|type) ${name}\\b`, 'm').test(report)
  const unexported = [...forgotten].filter(name => isType(name) && !importable.has(name.replace(/_\d+$/, '')))
  const internalImports = report.match(/^import .* from '@cephwire\/([\w-]+\/)?internal\b.*/gm) ?? []
  const code = report.replaceAll(/\/\*[^]*?\*\/|\/\/.*|'.*?'|".*?"/g, '')
  const withAny = code.match(/^.*\bany\b(?!\??:).*/gm) ?? []
  return [
    ...unexported.map(name => `the type ${name} is not exported`),
    ...internalImports.map(line => `a signature needs ${line}`),
    ...withAny.map(line => `a signature has any: ${line.trim()}`)
  ]
}
