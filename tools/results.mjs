import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Adds up what tools/reporter.mjs wrote into the directory for each package. A package that wrote nothing crashed
 * before its first test and counts as one failure.
 */
export function sumResults(directory, packages) {
  const sum = { passed: 0, failed: 0, skipped: [], notes: [] }
  for (const name of packages) {
    const file = join(directory, `${name.replaceAll('/', '+')}.jsonl`)
    const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
    if (lines.length === 0) {
      sum.failed++
      sum.notes.push(`${name} ended without results`)
    }
    for (const line of lines) {
      const { passed, failed, broken = [], skipped } = JSON.parse(line)
      sum.passed += passed
      sum.failed += failed
      sum.notes.push(...broken.map(test => `failed: ${name}: ${test}`))
      sum.skipped.push(...skipped)
    }
  }
  return sum
}

/** Suites that are always empty, by title, with the reason why that is acceptable. */
const allowed = new Map([
  ['ceph-object-corpus: CompatSet', 'the selection has none by itself; those inside of its FSMaps are compared'],
  [
    'ceph-object-corpus: pool_stat_t, object_stat_collection_t, object_stat_sum_t, store_statfs_t',
    'the selection has none by itself; those inside of its PGMapDigests are compared'
  ]
])

/**
 * Returns the skipped tests that count as failures: all but the allowed ones if `CEPHWIRE_FORBID_SKIPS` is set,
 * otherwise those of the releases in `CEPHWIRE_REQUIRE_CEPH`.
 */
export function forbiddenSkips(skipped, { CEPHWIRE_FORBID_SKIPS: all = '', CEPHWIRE_REQUIRE_CEPH: ceph = '' }) {
  if (all !== '') return skipped.filter(({ title }) => !allowed.has(title))
  const releases = ceph === '1' ? ['pacific'] : ceph.split(',').map(name => name.trim())
  return skipped.filter(({ ceph }) => ceph && releases.includes(ceph))
}

/** Formats the skipped tests as one line, grouped by what is missing, with the command that installs it. */
export function formatSkips(skipped) {
  const groups = new Map()
  for (const skip of skipped) {
    const key = remedyFor(skip) ?? skip.reason
    groups.set(key, [...(groups.get(key) ?? []), skip])
  }
  const parts = [...groups].map(([key, skips]) => {
    if (remedyFor(skips[0]) !== undefined) return `${skips.length} need ${key}`
    const titles = skips.slice(0, 3).map(({ title }) => title)
    return `${key} (${titles.join(', ')}${skips.length > 3 ? ` and ${skips.length - 3} more` : ''})`
  })
  return `${skipped.length} skipped: ${parts.join('; ')}`
}

/** Returns what a skipped test needs and how to get it, or undefined if the test is skipped for another reason. */
function remedyFor({ title, ceph }) {
  const program = /\(skipped: (?:neither )?(\S+) .*installed\)/.exec(title)?.[1]
  const release = program?.startsWith('ceph') ? 'pacific' : ceph
  if (program !== undefined && !program.startsWith('ceph')) return `${program} (apt install ${program})`
  if (release !== undefined) return `Ceph ${release} (on Debian: sudo tools/ceph/install.sh ${release})`
  if (/corpus/i.test(title) && !allowed.has(title) && !process.env.CEPH_OBJECT_CORPUS) {
    return 'ceph-object-corpus (export CEPH_OBJECT_CORPUS=$(node tools/corpus.mjs))'
  }
  return undefined
}
