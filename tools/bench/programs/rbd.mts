/**
 * Runs a command of `cephwire rbd` or of Ceph's `rbd`, and prints its time, CPU time and peak memory as JSON. Usage:
 * `rbd.mjs cephwire|rbd WORK`. The images and files are created on first use, by Ceph's `rbd`.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

const SIZE = '1G'
const BENCH = 'rbd bench --io-type write'
const EMPTY_TARGET = 'rbd snap purge bench/target; rbd rm bench/target; true'

/** Shell commands that create the images and files unless they exist. */
const sparse = `rbd info bench/sparse@old || {
  rbd create bench/sparse --size 100T
  ${BENCH} bench/sparse --io-size 4K --io-total 1M --io-pattern rand
  rbd snap create bench/sparse@old
  ${BENCH} bench/sparse --io-size 4K --io-total 1M --io-pattern rand
}`
const full = `test -e full.img || head -c ${SIZE} /dev/urandom >full.img
rbd info bench/full@a || { rbd import full.img bench/full; rbd snap create bench/full@a; }`
const diffs = `${full}
test -e b.diff || {
  ${BENCH} bench/full --io-size 64K --io-total 256M --io-pattern rand
  rbd snap create bench/full@b
  rbd export-diff bench/full@a a.diff
  rbd export-diff bench/full@b b.diff --from-snap a
}`
const created = `${diffs}\n${EMPTY_TARGET}; rbd create bench/target --size 1`

/** The preparation of each work, and the arguments that are measured. */
const works: Readonly<Record<string, readonly [prepare: string, args: string]>> = {
  du: [sparse, 'du bench/sparse'],
  diff: [sparse, 'diff bench/sparse --from-snap old --whole-object'],
  import: [`${full}\n${EMPTY_TARGET}`, 'import full.img bench/target --no-progress'],
  'import-full-diff': [created, 'import-diff a.diff bench/target --no-progress'],
  'import-diff': [`${created}; rbd import-diff a.diff bench/target`, 'import-diff b.diff bench/target --no-progress'],
  export: [full, 'export bench/full@a - --no-progress >/dev/null'],
  'export-to-pipe': [full, 'export bench/full@a - --no-progress | cat >/dev/null']
}

const [tool, work = ''] = process.argv.slice(2)
const [prepare, args] = works[work]!
const prepared = spawnSync('bash', ['-c', prepare], { encoding: 'utf8' })
if (prepared.status !== 0) throw new Error(`The preparation of ${work} has failed: ${prepared.stderr}`)
const program = tool === 'cephwire' ? 'node node_modules/cephwire/bin/cephwire.cjs rbd' : 'rbd'
execFileSync('bash', ['-o', 'pipefail', '-c', `/usr/bin/time -o usage -f '%e %U %S %M' ${program} ${args}`], {
  stdio: ['ignore', 'ignore', 'inherit']
})
const [elapsed = 0, user = 0, system = 0, kibibytes = 0] = readFileSync('usage', 'utf8').split(' ').map(Number)
console.log(JSON.stringify({ time: elapsed * 1e6, cpu: (user + system) * 1e6, memory: kibibytes / 1024 }))
