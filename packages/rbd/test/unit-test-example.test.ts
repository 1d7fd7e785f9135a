import { readFileSync } from 'node:fs'
import { runProgram } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('Tests without Ceph', () => {
  it('the unit test in the README passes, and its process exits', async () => {
    const program = readFileSync(new URL('../examples/unit-test.ts', import.meta.url), 'utf8')
    const { code, stdout, stderr } = await runProgram(program).ended
    expect(stdout, stderr).to.match(/\bpass 1$/m)
    expect(code).to.equal(0)
  })
})
