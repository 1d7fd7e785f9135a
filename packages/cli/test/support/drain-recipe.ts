import { readFileSync } from 'node:fs'
import { programsOf, runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'

const programs = programsOf(readFileSync(new URL('../../../../docs/recipes/drain.md', import.meta.url), 'utf8'))
const reconciler = programs.find(program => program.includes('function drain('))!
const IMPORT = "import { drain } from './drain.mjs'\n"
const START = /^async function start\(t\) \{\n.*?^\}/ms
const REAL_START = 'async function start(t) { const mon = await connect(); t.after(() => mon.close()); return mon }'

/**
 * Runs the tests of the recipe "Drain an OSD", and expects all of them to pass.
 * @param conf ceph.conf of a real cluster, which replaces the test monitor
 */
export async function expectDrainTestsToPass(conf?: string): Promise<void> {
  const tests = programs.find(program => program.includes(IMPORT))!.replace(IMPORT, '')
  expect(tests).to.match(START)
  const program = reconciler + (conf === undefined ? tests : tests.replace(START, REAL_START))
  const env = { NODE_OPTIONS: '--test-reporter=tap', ...(conf !== undefined && { CEPH_CONF: conf }) }
  const { code, stdout, stderr } = await runProgram(program, { env }).ended
  expect(code, stdout + stderr).to.equal(0)
  expect(stdout).to.include('# pass 3\n')
}
