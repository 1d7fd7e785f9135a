/**
 * `npm run coverage`: measures with c8 how much of each package its own tests cover, prints a table, and writes HTML
 * reports to `coverage/`. Arguments select packages. `--real` includes the tests that start real Ceph daemons.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { WITHOUT_REAL_CEPH, mocha, node, root, selectPackages } from '@cephwire/build/workspace.mjs'
/** @import { Manifest } from '@cephwire/build/workspace.mjs' */

const c8 = join(root, 'node_modules/c8/bin/c8.js')
const { values, positionals } = parseArgs({ options: { real: { type: 'boolean' } }, allowPositionals: true })
const packages = selectPackages(positionals).filter(({ directory }) => existsSync(join(root, directory, 'src')))

/** @param {Manifest} manifest */
async function measure({ directory }) {
  const reports = join(root, 'coverage', directory)
  const profiles = join(reports, 'tmp')
  rmSync(reports, { recursive: true, force: true })
  const sources = ['--all', '--src=src', '--include=src/**', '--exclude=**/generated/**', '--merge-async']
  const output = [
    '--reporter=json-summary',
    '--reporter=html',
    `--reports-dir=${reports}`,
    `--temp-directory=${profiles}`
  ]
  const tests = [process.execPath, mocha, '--reporter=dot', ...(values.real ? [] : WITHOUT_REAL_CEPH)]
  const code = await node([c8, ...sources, ...output, ...tests], { cwd: join(root, directory) })
  rmSync(profiles, { recursive: true, force: true })
  if (code !== 0) process.exitCode = 1
  const { lines, branches, functions } = JSON.parse(readFileSync(join(reports, 'coverage-summary.json'), 'utf8')).total
  return {
    'lines %': lines.pct,
    'branches %': branches.pct,
    'functions %': functions.pct,
    tests: code === 0 ? 'passed' : 'failed'
  }
}

/** @type {Record<string, object>} */
const table = {}
for (const manifest of packages) {
  console.log(manifest.name)
  table[manifest.name] = await measure(manifest)
}
console.table(table)
console.log(
  `HTML reports: coverage/packages/*/index.html${values.real ? '' : '. Add --real to include tests with Ceph.'}`
)
