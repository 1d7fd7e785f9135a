import { readFileSync } from 'node:fs'
import { runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'

describe('Tests without Ceph', () => {
  it('the example unit test of the recipes passes and exits without hanging', async () => {
    const program = readFileSync(new URL('../examples/unit-test.ts', import.meta.url), 'utf8')
    const { code, stdout, stderr } = await runProgram(program).ended
    expect(stdout, stderr).to.match(/\bpass 1$/m)
    expect(code).to.equal(0)
  })
})
