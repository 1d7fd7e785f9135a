/**
 * Runs the tests with real Ceph on each release, and installs missing releases. `npm run test:matrix -- reef` selects
 * releases; `--short` runs a representative subset. Ends with a table and `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { forbiddenSkips, formatSkips, sumResults } from './results.mjs'
import { emptyResults, mocha, node, root } from './workspace.mjs'

const all = ['pacific', 'reef', 'tentacle']
/** Patterns of the test files that start real daemons. */
const everything = ['test/real/**/*.test.ts', 'test/*/*real.test.ts']
const whole = {
  maps: everything,
  commands: everything,
  'mon-client': everything,
  rados: ['test/real/**/*.test.ts'],
  rbd: ['test/real/**/*.test.ts'],
  fs: ['test/real/**/*.test.ts'],
  cli: everything,
  'test-monitor': everything
}
/** Subset: sessions in each mode, commands, subscriptions, the release's maps, and Ceph's own clients. */
const short = {
  maps: ['test/fsmap/real.test.ts', 'test/osdmap/real.test.ts', 'test/real/mgrmap.test.ts'],
  'mon-client': ['releases', 'sessions', 'interop'].map(name => `test/real/${name}.test.ts`),
  commands: ['test/real/lines.test.ts'],
  cli: ['test/real/commands.test.ts'],
  'test-monitor': ['test/real/clients.test.ts']
}
const { values, positionals } = parseArgs({ options: { short: { type: 'boolean' } }, allowPositionals: true })
const releases = positionals.length > 0 ? positionals : all
const rows = []
const skips = []
const broken = []

for (const release of releases) {
  const install = spawnSync(join(root, 'tools/ceph/install.sh'), [release], { encoding: 'utf8' })
  const version = install.status === 0 ? /version (\S+)/.exec(install.stdout)?.[1] : undefined
  console.log(version === undefined ? `${release} is not installed: ${install.stderr}` : `${release}: Ceph ${version}`)
  for (const [name, files] of Object.entries(values.short ? short : whole)) {
    const cwd = join(root, 'packages', name)
    // Mocha only warns about a file that does not exist.
    const missing = files.find(file => !file.includes('*') && !existsSync(join(cwd, file)))
    if (missing !== undefined) throw new Error(`packages/${name}/${missing} does not exist`)
    const directory = emptyResults(`${release}-${name}`)
    // One release at a time, so that each count belongs to one.
    const env = { CEPHWIRE_RELEASES: release, CEPHWIRE_REQUIRE_CEPH: release, CEPHWIRE_TEST_RESULTS: directory }
    if (values.short) env.CEPHWIRE_INCREMENTS = '5'
    const code = await node([mocha, ...files], { cwd, env })
    const { passed, failed, skipped, notes } = sumResults(directory, [`@cephwire/${name}`])
    const forbidden = forbiddenSkips(skipped, { ...process.env, CEPHWIRE_REQUIRE_CEPH: release })
    // A run without tests is a failure, for example after a file was renamed.
    const failures = Math.max(failed + forbidden.length, code === 0 && passed > 0 ? 0 : 1)
    skips.push(...skipped)
    broken.push(...notes)
    rows.push({ release, version: version ?? 'missing', package: name, passed, failed: failures })
  }
}

const columns = ['release', 'version', 'package', 'passed', 'failed']
const lines = [columns, ...rows.map(row => columns.map(column => String(row[column])))]
const widths = columns.map((_, i) => Math.max(...lines.map(line => line[i].length)))
for (const line of lines)
  console.log(
    line
      .map((cell, i) => cell.padEnd(widths[i]))
      .join('  ')
      .trimEnd()
  )
for (const note of broken) console.log(note)
if (skips.length > 0) console.log(formatSkips(skips))
const sum = field => rows.reduce((total, row) => total + row[field], 0)
console.log(`${sum('passed')} passed, ${sum('failed')} failed`)
process.exitCode = sum('failed') > 0 ? 1 : 0
