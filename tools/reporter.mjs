import { appendFileSync, mkdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import mocha from 'mocha'
import { formatSkips } from './results.mjs'

const { Base } = mocha.reporters
const colour = Base.color

/**
 * Mocha reporter that prints one line per suite, failures in full, and slow and skipped tests. A suite or file without
 * tests counts as skipped, which mocha would not report. Each run appends its counts to
 * `$CEPHWIRE_TEST_RESULTS/<package>.jsonl`, for tools/test.mjs to add up.
 */
export default class Reporter extends Base {
  #skipped = []
  #slow = []
  #failed = new Set()

  constructor(runner, options) {
    super(runner, options)
    runner.once('start', () => this.#skipped.push(...describeEmpty(runner.suite, options.files ?? [])))
    runner.on('suite end', suite => this.#suiteEnd(suite))
    runner.on('pending', test => this.#skipped.push(describeSkip(test)))
    runner.on('pass', test => {
      if (test.speed === 'slow') this.#slow.push(`${test.fullTitle()} (${test.duration} ms)`)
    })
    runner.on('fail', runnable => {
      for (let suite = runnable.parent; suite; suite = suite.parent) this.#failed.add(suite)
    })
    runner.once('end', () => this.#end())
    // The exit code decides: an error after the last test also fails the run.
    process.once('exit', code => this.#save(code))
  }

  #suiteEnd(suite) {
    if (suite.root || !suite.parent.root) return
    const tests = testsOf(suite)
    const passed = tests.filter(test => test.state === 'passed').length
    const counts = `${passed} of ${tests.length}`
    const mark = this.#failed.has(suite) ? colour('fail', Base.symbols.err) : colour('checkmark', Base.symbols.ok)
    Base.consoleLog(`${mark} ${suite.title} ${colour('medium', counts)}`)
  }

  #end() {
    for (const test of this.#slow) Base.consoleLog(colour('slow', `slow: ${test}`))
    // The script that collects the results prints one line for all packages.
    if (this.#skipped.length > 0 && !process.env.CEPHWIRE_TEST_RESULTS) {
      Base.consoleLog(colour('pending', formatSkips(this.#skipped)))
    }
    this.epilogue()
  }

  #save(code) {
    const directory = process.env.CEPHWIRE_TEST_RESULTS
    if (!directory) return
    const { passes, failures } = this.stats
    const failed = code !== 0 && failures === 0 ? 1 : failures
    const broken = this.failures.map(test => `${test.fullTitle()}: ${String(test.err?.message).split('\n')[0]}`)
    const { name } = JSON.parse(readFileSync('package.json', 'utf8'))
    const counts = { name, passed: passes, failed, broken, skipped: this.#skipped }
    mkdirSync(directory, { recursive: true })
    const file = `${name.replaceAll('/', '+')}.jsonl`
    appendFileSync(join(directory, file), `${JSON.stringify(counts)}\n`)
  }
}

/** Describes a skipped test. describeWithCeph() stores the reason on the suite. */
function describeSkip(test) {
  const parents = []
  for (let suite = test.parent; suite; suite = suite.parent) parents.push(suite)
  // Mocha removes the function of every test in a skipped suite.
  const bodiless = !test.fn && !parents.some(suite => suite.pending)
  const reason =
    parents.find(suite => suite.skipReason)?.skipReason ??
    (bodiless ? 'it has no body, or is marked with it.skip' : 'skipped by the test')
  const ceph = parents.find(suite => suite.cephRelease)?.cephRelease
  return { title: test.fullTitle(), reason, ceph }
}

/** Returns the suites and files that contain no test, as skips. */
function describeEmpty(root, files) {
  const suitesOf = suite => [suite, ...suite.suites.flatMap(suitesOf)]
  const suites = suitesOf(root).filter(suite => !suite.root && suite.total() === 0)
  const tested = new Set(testsOf(root).map(({ file }) => file))
  const untested = files.filter(file => !tested.has(file) && !suites.some(suite => suite.file === file))
  const titles = [...suites.map(suite => suite.fullTitle()), ...untested.map(file => relative('', file))]
  return titles.map(title => ({ title, reason: 'it has no test' }))
}

function testsOf(suite) {
  return [...suite.tests, ...suite.suites.flatMap(testsOf)]
}
