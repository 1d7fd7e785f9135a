/**
 * Proves the promises of promises.mjs: all of them, or those named (`npm run reliability -- A05 A12`). Ends with a
 * table and `N passed, N failed`. `--write` keeps the results in docs/reliability.md. Installs nothing: a promise fails if
 * its tests lack something, and the table says what is missing.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { promises } from './promises.mjs'
import { forbiddenSkips, sumResults } from '../results.mjs'
import { emptyResults, mocha, node, root } from '../workspace.mjs'

const PAGE = join(root, 'docs/reliability.md')
const MARK = /(?<=<!-- npm run reliability -- --write: begin -->\n).*(?=<!-- end -->)/s

const { values, positionals } = parseArgs({ options: { write: { type: 'boolean' } }, allowPositionals: true })
const unknown = positionals.filter(wanted => !promises.some(({ id }) => id === wanted))
if (unknown.length > 0) stop(`There is no ${unknown.join(', ')}: there are ${promises.map(({ id }) => id).join(', ')}`)
if (!existsSync(mocha)) stop('node_modules is missing: run npm ci')

function stop(why) {
  console.error(why)
  console.log('0 passed, 1 failed')
  process.exit(1)
}

/** Runs the tests of a promise in full. */
async function prove({ id, proofs, env }) {
  const directory = emptyResults(`reliability/${id}`)
  const figures = join(directory, 'measured')
  const began = Date.now()
  const problems = []
  let tests = 0
  for (const [i, { package: name, files, words }] of proofs.entries()) {
    const cwd = name === 'tools' ? name : `packages/${name}`
    const args = [mocha, ...(words === undefined ? [] : ['--grep', words]), ...files]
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
  return { isKept: problems.length === 0, measured: [...problems, ...measured, took].join('; ') }
}

const line = cells => `| ${cells.map(cell => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`

/** Puts the results into the page. Those of promises that were not run stay. */
async function writePage(rows) {
  const { describeMachine } = await import('../bench/report.ts')
  const { format, resolveConfig } = await import('prettier')
  const page = readFileSync(PAGE, 'utf8')
  const commit = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout.trim()
  const run = `${new Date().toISOString().slice(0, 10)}, ${commit}`
  const lines = promises.map(({ id, name, promised }) => {
    const row = rows.find(row => row[0] === id)
    const before = new RegExp(`^\\| ${id} .*$`, 'm').exec(page)?.[0]
    if (row !== undefined) return line([...row, run])
    return before?.includes(promised) ? before : line([id, name, promised, '', 'not run', ''])
  })
  const head = [['id', 'name', 'promised', 'measured', 'result', 'date, commit'], Array(6).fill('---')].map(line)
  const text = page.replace(MARK, () => `\n${[...head, ...lines].join('\n')}\n\nMachine: ${describeMachine()}.\n\n`)
  writeFileSync(PAGE, await format(text, { ...(await resolveConfig(PAGE)), filepath: PAGE }))
}

const rows = []
for (const promise of promises.filter(({ id }) => positionals.length === 0 || positionals.includes(id))) {
  console.log(`\n${promise.id} ${promise.name}: ${promise.promised}`)
  const { isKept, measured } = await prove(promise)
  rows.push([promise.id, promise.name, promise.promised, measured, isKept ? 'passed' : 'failed'])
}
console.log(`\n${rows.map(line).join('\n')}`)
if (values.write) await writePage(rows)
const failed = rows.filter(row => row.at(-1) === 'failed')
for (const [id, name, , problems] of failed) console.log(`failed: ${id} ${name}: ${problems}`)
console.log(`${rows.length - failed.length} passed, ${failed.length} failed`)
process.exitCode = failed.length > 0 ? 1 : 0
