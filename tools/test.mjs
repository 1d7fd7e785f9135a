/**
 * Runs the tests of all packages, or of those named (`npm test -- codec maps`), and ends with one line:
 * `N passed, N failed`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { forbiddenSkips, formatSkips, sumResults } from './results.mjs'
import { emptyResults, node, root, testedPackages } from './workspace.mjs'

/** Those that take longest start first, so that no core has to wait for the end of one that started last. */
const longest = [
  '@cephwire/mon-client',
  '@cephwire/cli',
  '@cephwire/maps',
  '@cephwire/rados',
  '@cephwire/rbd',
  '@cephwire/tools',
  '@cephwire/test-monitor',
  '@cephwire/messenger',
  'cephwire',
  '@cephwire/codec'
]
/** Tests with real monitors wait for these half of their time: one package more than there are cores. */
const parallel = Math.min(4, availableParallelism() + 1)

const wanted = process.argv.slice(2)
const packages = testedPackages()
const asked = packages.filter(({ name }) => wanted.includes(name) || wanted.includes(name.replace('@cephwire/', '')))
const chosen = wanted.length === 0 ? packages : asked
if (chosen.length < new Set(wanted).size) {
  console.error(`no such package in ${wanted.join(', ')}; there are ${packages.map(({ name }) => name).join(', ')}`)
  console.log('0 passed, 1 failed')
  process.exit(1)
}

const results = emptyResults('test')
// Each Node reads its certificates when it starts, and no test goes further than this machine.
delete process.env.NODE_EXTRA_CA_CERTS

/**
 * Runs the tests of one package, and puts its name before each line. Resolves to whether they passed.
 *
 * This runs the script `test` of the package without npm, and without the process in which mocha only starts another one
 * with the options of Node from its configuration: both take longer than the tests of some packages.
 */
async function test({ directory, name, script }) {
  const cwd = join(root, directory)
  const [, config] = /^mocha --config (\S+)/.exec(script)
  const options = JSON.parse(readFileSync(join(cwd, config), 'utf8'))['node-option'].map(option => `--${option}`)
  const command = script.replace(
    'mocha',
    `exec node ${options.join(' ')} ${join(root, 'node_modules/mocha/lib/cli/cli.js')}`
  )
  const env = { ...process.env, CEPHWIRE_TEST_RESULTS: results }
  const child = spawn(command, { cwd, env, shell: true, stdio: ['ignore', 'pipe', 'pipe'] })
  for (const stream of [child.stdout, child.stderr]) {
    createInterface(stream).on('line', line => line !== '' && console.log(`${name}: ${line}`))
  }
  const [code] = await once(child, 'close')
  return code === 0
}

const place = ({ name }) => (longest.includes(name) ? longest.indexOf(name) : longest.length)
const waiting = chosen.toSorted((a, b) => place(a) - place(b))
let green = true
async function work() {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) green = (await test(next)) && green
}
const cores = availableParallelism()
await Promise.all(Array.from({ length: cores }, (_, i) => node(['tools/typescript/strip-all.mjs', i, cores])))
await Promise.all(Array.from({ length: parallel }, work))

const names = chosen.map(({ name }) => name)
const { passed, failed, skipped, notes } = sumResults(results, names)
const forbidden = forbiddenSkips(skipped, process.env)
for (const { title, reason } of forbidden) notes.push(`skipped, which counts as failed here: ${title}: ${reason}`)
// A run that fails with all its tests green is still a failure, of something.
const failures = Math.max(failed + forbidden.length, green ? 0 : 1)
for (const note of notes) console.log(note)
if (skipped.length > 0) console.log(formatSkips(skipped))
console.log(`${passed} passed, ${failures} failed`)
process.exitCode = failures > 0 ? 1 : 0
