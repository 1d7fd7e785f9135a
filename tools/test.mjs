/**
 * Runs the `test` target of all packages through nx, or of the named ones (`npm test -- codec maps`). The last line of
 * the output is `N passed, N failed`.
 */
import { availableParallelism } from 'node:os'
import { forbiddenSkips, formatSkips, sumResults } from './results.mjs'
import { emptyResults, node, nx, selectPackages } from './workspace.mjs'

/** This package takes as long as all others together. nx would start it last, so it gets an nx process of its own. */
const SLOWEST = '@cephwire/cli'

const names = selectPackages(process.argv.slice(2)).map(({ name }) => name)
const results = emptyResults('test')
const cores = availableParallelism()
// Every Node process would read these certificates at start-up, and no test uses TLS beyond loopback.
delete process.env.NODE_EXTRA_CA_CERTS

async function runTests(projects) {
  if (projects.length === 0) return 0
  const options = [`--projects=${projects.join()}`, `--parallel=${Math.min(3, cores)}`, '--output-style=stream']
  return node([nx, 'run-many', '--targets=test', ...options], { env: { CEPHWIRE_TEST_RESULTS: results } })
}

await Promise.all(Array.from({ length: cores }, (_, i) => node(['tools/typescript/strip-all.mjs', i, cores])))
const exitCodes = await Promise.all([
  runTests(names.filter(name => name === SLOWEST)),
  runTests(names.filter(name => name !== SLOWEST))
])

const { passed, failed, skipped, notes } = sumResults(results, names)
const forbidden = forbiddenSkips(skipped, process.env)
for (const { title, reason } of forbidden) notes.push(`skipped, which counts as failed here: ${title}: ${reason}`)
// A non-zero exit code is a failure even if every test passed.
const failures = Math.max(failed + forbidden.length, exitCodes.some(code => code !== 0) ? 1 : 0)
for (const note of notes) console.log(note)
if (skipped.length > 0) console.log(formatSkips(skipped))
console.log(`${passed} passed, ${failures} failed`)
process.exitCode = failures > 0 ? 1 : 0
