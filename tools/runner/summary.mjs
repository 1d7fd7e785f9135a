/** The summary of a test run. */
import { relative } from 'node:path'

/**
 * @typedef {object} Result The outcome of one job.
 * @property {string} row
 * @property {number} passed
 * @property {{ title: string, file?: string, error: string, logs?: string }[]} failures
 * @property {{ title: string, missing?: { what: string, remedy: string }[], reason?: string }[]} skipped
 * @property {number} seconds
 * @property {string[]} [variables] Environment variables that repeat the job, as `NAME=value`.
 */

/** Maximum number of lines of one error. `--verbose` prints all. */
const MAX_ERROR_LINES = 60

/**
 * Returns the lines of the summary and the number of failures. The last line is `N passed, N failed`. With `strict`, a
 * skipped test counts as failed.
 *
 * @param {Result[]} results
 * @returns {{ lines: string[], failed: number }}
 */
export function summarize(results, { strict = false } = {}) {
  const failures = results.flatMap(({ row, variables = [], failures }) =>
    failures.map(failure => ({ row, variables, ...failure }))
  )
  const skipped = results.flatMap(result => result.skipped)
  const failed = failures.length + (strict ? skipped.length : 0)
  const lines = [
    ...formatTable(results),
    ...failures.flatMap(formatFailure),
    '',
    ...formatSkips(skipped),
    ...(strict && skipped.length > 0 ? [`failed: ${skipped.length} tests were skipped, and this run needs all`] : []),
    `${sum(results, ({ passed }) => passed)} passed, ${failed} failed`
  ]
  return { lines, failed }
}

/** @param {Result[]} results */
function formatTable(results) {
  const rows = [...Map.groupBy(results, ({ row }) => row)].map(([row, group]) => [
    row,
    sum(group, ({ passed }) => passed),
    sum(group, ({ failures }) => failures.length),
    sum(group, ({ skipped }) => skipped.length),
    Math.round(sum(group, ({ seconds }) => seconds))
  ])
  const width = Math.max(...rows.map(([row]) => String(row).length))
  return [['', 'passed', 'failed', 'skipped', 'seconds'], ...rows].map(
    ([row, ...cells]) => String(row).padEnd(width) + cells.map(cell => String(cell).padStart(9)).join('')
  )
}

/** @param {Result['failures'][number] & { row: string, variables: string[] }} failure */
function formatFailure({ row, variables, title, file, error, logs }) {
  const lines = error.trimEnd().split('\n')
  const omitted = lines.splice(MAX_ERROR_LINES).length
  if (omitted > 0) lines.push(`… and ${omitted} more lines, which --verbose prints`)
  if (logs !== undefined) lines.push(`The seed and the logs of the daemons are in ${logs}`)
  if (file !== undefined) lines.unshift([...variables, 'npx mocha', relative('', file)].join(' '))
  return ['', `failed: ${row}: ${title}`, ...lines.map(line => `    ${line}`)]
}

/**
 * Returns one line for each missing program, with the command that installs it, and one for each other skipped test.
 * @param {Result['skipped']} skipped
 */
export function formatSkips(skipped) {
  const missing = skipped.flatMap(({ missing = [] }) => [
    ...new Set(missing.map(({ what, remedy }) => `without ${what}: ${remedy}`))
  ])
  return [
    ...[...Map.groupBy(missing, line => line)]
      .sort(([, a], [, b]) => b.length - a.length)
      .map(([line, { length }]) => `${length} skipped ${line}`),
    ...skipped.filter(({ reason }) => reason !== undefined).map(({ title, reason }) => `${reason}: ${title}`)
  ]
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => number} valueOf
 */
const sum = (items, valueOf) => items.reduce((total, item) => total + valueOf(item), 0)
