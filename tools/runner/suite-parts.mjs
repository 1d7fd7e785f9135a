/*
  Files that share a cluster are parts of one suite: each exports a function that declares its tests, and a `.test.ts` file starts
  the cluster and calls them. `npx mocha PART` loads that file in place of the part, and keeps only the tests of the part.
*/
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import Mocha from 'mocha'

/**
 * Imports a test file, or the test files that import a part.
 * @param {string} file
 */
export async function importTests(file) {
  const hosts = file.endsWith('.test.ts') ? [] : hostsOf(file)
  if (hosts.length === 0) return import(pathToFileURL(file).href)
  const named = process.argv.filter(argument => argument.endsWith('.ts')).map(path => resolve(path))
  const { addTest } = Mocha.Suite.prototype
  const { stackTraceLimit } = Error
  /** @type {Mocha.Suite | undefined} */
  let suite
  Error.stackTraceLimit = Infinity
  Mocha.Suite.prototype.addTest = function (test) {
    const { stack = '' } = new Error()
    suite = this
    test.file = [file, ...named].find(each => stack.includes(pathToFileURL(each).href))
    return test.file === undefined ? this : addTest.call(this, test)
  }
  try {
    for (const host of hosts) await import(pathToFileURL(host).href)
  } finally {
    Mocha.Suite.prototype.addTest = addTest
    Error.stackTraceLimit = stackTraceLimit
  }
  while (suite?.parent !== undefined) suite = suite.parent
  if (suite !== undefined) removeEmptySuites(suite)
  return {}
}

/**
 * Returns the test files that import a part, from the nearest folder that has any.
 * @param {string} part
 * @returns {string[]}
 */
function hostsOf(part, folder = dirname(part)) {
  if (folder === dirname(folder) || existsSync(join(folder, 'package.json'))) return []
  const specifier = `'./${relative(folder, part).replaceAll(sep, '/').replace(/ts$/, 'js')}'`
  const tests = readdirSync(folder).flatMap(name => (name.endsWith('.test.ts') ? join(folder, name) : []))
  const hosts = tests.filter(test => readFileSync(test, 'utf8').includes(specifier))
  return hosts.length > 0 ? hosts : hostsOf(part, dirname(folder))
}

/** @param {Mocha.Suite} suite */
function removeEmptySuites(suite) {
  suite.suites = suite.suites.filter(child => child.total() > 0)
  suite.suites.forEach(removeEmptySuites)
}
