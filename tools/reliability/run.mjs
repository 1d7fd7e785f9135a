/**
 * Runs the tests of all guarantees in guarantees.mjs, or of the named ones (`npm run reliability -- A05 A12`). Ends with a
 * table and `N passed, N failed`. `--write` saves the results in docs/reliability.md. Installs nothing: a guarantee fails
 * if its tests are skipped, and the table names what is missing.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { guarantees } from './guarantees.mjs'
import { forbiddenSkips, sumResults } from '../results.mjs'
import { emptyResults, mocha, node, root } from '../workspace.mjs'

const PAGE = join(root, 'docs/reliability.md')
const MARK = /(?<=<!-- npm run reliability -- --write: begin -->\n).*(?=<!-- end -->)/s

const { values, positionals } = parseArgs({ options: { write: { type: 'boolean' } }, allowPositionals: true })
const unknown = positionals.filter(wanted => !guarantees.some(({ id }) => id === wanted))
if (unknown.length > 0)
  stop(`There is no ${unknown.join(', ')}: there are ${guarantees.map(({ id }) => id).join(', ')}`)
if (!existsSync(mocha)) stop('node_modules is missing: run npm ci')

function stop(why) {
  console.error(why)
  console.log('0 passed, 1 failed')
  process.exit(1)
}

/** Runs the tests of a guarantee at full size. */
async function prove({ id, proofs, env }) {
  const directory = emptyResults(`reliability/${id}`)
  const figures = join(directory, 'measured')
  const began = Date.now()
  const problems = []
  let tests = 0
  for (const [i, { package: name, files, grep }] of proofs.entries()) {
    const cwd = name === 'tools' ? name : `packages/${name}`
    const args = [mocha, ...(grep === undefined ? [] : ['--grep', grep]), ...files]
    const results = join(directory, String(i))
    const variables = { ...env, CEPHWIRE_TEST_RESULTS: results, CEPHWIRE_MEASURED: figures }
    const code = await node(args, { cwd: join(root, cwd), env: variables })
    const { passed, notes, skipped } = sumResults(results, [`@cephwire/${name}`])
    const missing = forbiddenSkips(skipped, { CEPHWIRE_FORBID_SKIPS: '1' }).map(({ reason }) => reason)
    problems.push(...notes, ...new Set(missing))
    if (passed === 0 || (code !== 0 && notes.length === 0)) problems.push(`${files.join(' ')} ended with ${code}`)
    tests += passed
  }
  const measured = existsSync(figures) ? readFileSync(figures, 'utf8').trimEnd().split('\n') : []
  const took = `${tests} tests in ${Math.round((Date.now() - began) / 1000)} s`
  return { holds: problems.length === 0, measured: [...problems, ...measured, took].join('; ') }
}

const line = cells => `| ${cells.map(cell => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`

/** Writes the results to the page, and keeps the rows of guarantees that were not run. */
async function writePage(rows) {
  const { describeMachine } = await import('../bench/report.ts')
  const { format, resolveConfig } = await import('prettier')
  const page = readFileSync(PAGE, 'utf8')
  const commit = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout.trim()
  const run = `${new Date().toISOString().slice(0, 10)}, ${commit}`
  const lines = guarantees.map(({ id, name, statement }) => {
    const row = rows.find(row => row[0] === id)
    const before = new RegExp(`^\\| ${id} .*$`, 'm').exec(page)?.[0]
    if (row !== undefined) return line([...row, run])
    return before?.includes(statement) ? before : line([id, name, statement, '', 'not run', ''])
  })
  const head = [['id', 'name', 'guarantee', 'measured', 'result', 'date, commit'], Array(6).fill('---')].map(line)
  const text = page.replace(MARK, () => `\n${[...head, ...lines].join('\n')}\n\nMachine: ${describeMachine()}.\n\n`)
  writeFileSync(PAGE, await format(text, { ...(await resolveConfig(PAGE)), filepath: PAGE }))
}

const rows = []
for (const guarantee of guarantees.filter(({ id }) => positionals.length === 0 || positionals.includes(id))) {
  console.log(`\n${guarantee.id} ${guarantee.name}: ${guarantee.statement}`)
  const { holds, measured } = await prove(guarantee)
  rows.push([guarantee.id, guarantee.name, guarantee.statement, measured, holds ? 'passed' : 'failed'])
}
console.log(`\n${rows.map(line).join('\n')}`)
if (values.write) await writePage(rows)
const failed = rows.filter(row => row.at(-1) === 'failed')
for (const [id, name, , problems] of failed) console.log(`failed: ${id} ${name}: ${problems}`)
console.log(`${rows.length - failed.length} passed, ${failed.length} failed`)
process.exitCode = failed.length > 0 ? 1 : 0
