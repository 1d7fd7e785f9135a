/** Divides the test files into jobs, each of which is one mocha process. */
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { root } from '@cephwire/build/workspace.mjs'

/**
 * @typedef {object} Job One mocha process.
 * @property {string} row Row of the summary.
 * @property {string} name
 * @property {string} directory Working directory, relative to the repository.
 * @property {string[]} files
 * @property {string[]} [flags] Additional flags for mocha.
 * @property {Record<string, string>} [env] Additional environment variables.
 * @property {boolean} [mayBeEmpty] Whether the job passes without a test.
 */

/** The sweeps that have a job of their own at full size, by the name of that job. */
const LONG_SWEEPS = ['rbd/cuts/cuts', 'mon-client/sim/sim']

/** The jobs that take longest, by name. They start first, so that the run does not end with one of them alone. */
const SLOWEST = [
  ...LONG_SWEEPS,
  'fs/real',
  'cli/real/compare/compare',
  'mon-client/real/resend',
  'rbd',
  'mon-client',
  'cli/real/rbd',
  'cli/real/rados',
  'mon-client/real/rolling-restart',
  'rbd/real/images',
  'rbd/real/operations',
  'cli'
]

/**
 * Orders jobs: the slowest, then those with a cluster, which wait while the others compute. Among equals, the job
 * with more files starts first.
 * @param {Job} a
 * @param {Job} b
 */
export function bySlowness(a, b) {
  /** @param {Job} job */
  const rank = ({ name }) => (SLOWEST.includes(name) ? SLOWEST.indexOf(name) : SLOWEST.length + (isReal(name) ? 0 : 1))
  return rank(a) - rank(b) || b.files.length - a.files.length
}

/**
 * Returns whether a file or job has tests with Ceph's programs: it is in `real/`, or is named `…real.test.ts`.
 * @param {string} path
 */
export const isReal = path => /\/real\/|real(\.test\.ts)?$/.test(path)

/**
 * Returns the test files in a folder of a package, relative to the package.
 * @param {string} directory
 */
export function testFilesOf(directory, folder = 'test') {
  const names = readdirSync(join(root, directory, folder), { recursive: true, encoding: 'utf8' })
  return names
    .filter(name => name.endsWith('.test.ts'))
    .map(name => `${folder}/${name.replaceAll(sep, '/')}`)
    .sort()
}

/**
 * Returns the name of the job of a test file or folder.
 * @param {string} row
 * @param {string} path
 */
const jobName = (row, path) => `${row}${path.replace(/^test|\.test\.ts$/g, '')}`

/**
 * Returns a job for each file. The files below a folder with a `fixture.ts` share its cluster, so they are one job.
 * @param {string} directory
 * @param {string[]} files
 * @returns {Job[]}
 */
export function clusterJobs(directory, files) {
  const row = basename(directory)
  const shared = files
    .map(file => dirname(file))
    .filter(folder => existsSync(join(root, directory, folder, 'fixture.ts')))
  /** @param {string} file */
  const groupOf = file => shared.find(folder => file.startsWith(`${folder}/`)) ?? file
  return [...new Set(files.map(groupOf))].map(group => ({
    row,
    name: jobName(row, group),
    directory,
    files: files.filter(file => groupOf(file) === group)
  }))
}

/**
 * Returns the jobs of a package: those of the files that start a cluster, with `full` those of the long sweeps, and one
 * for all other files.
 * @param {string} directory
 * @param {string[]} files
 * @param {(file: string) => boolean} startsCluster
 * @returns {Job[]}
 */
export function packageJobs(directory, files, startsCluster, { full = false } = {}) {
  const row = basename(directory)
  /** @param {string} file */
  const hasOwnJob = file => startsCluster(file) || (full && LONG_SWEEPS.includes(jobName(row, file)))
  const others = files.filter(file => !hasOwnJob(file))
  const jobs = clusterJobs(directory, files.filter(hasOwnJob))
  return others.length === 0 ? jobs : [{ row, name: row, directory, files: others }, ...jobs]
}
