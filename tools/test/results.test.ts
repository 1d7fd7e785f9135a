import { join } from 'node:path'
import { expect } from 'chai'

interface Skip {
  readonly title: string
  readonly reason: string
  readonly ceph?: string
}

interface Results {
  formatSkips(skipped: readonly Skip[]): string
  forbiddenSkips(skipped: readonly Skip[], env: Readonly<Record<string, string>>): Skip[]
}

describe('skipped tests', () => {
  const plain = { title: 'a test', reason: 'skipped by the test' }
  const real = { title: 'a session (reef)', reason: 'ceph-mon (reef) is not installed', ceph: 'reef' }
  const absent = { title: 'ceph-object-corpus: CompatSet', reason: 'it has no test' }
  let results: Results

  before(async () => {
    results = (await import(join(import.meta.dirname, '../results.mjs'))) as Results
  })

  const forbidden = (env: Readonly<Record<string, string>>): Skip[] =>
    results.forbiddenSkips([plain, real, absent], env)

  it('the summary groups skips by what is missing and names the command that installs it', () => {
    const tshark = { title: 'captures (skipped: tshark is not installed) decode', reason: plain.reason }
    expect(results.formatSkips([real, plain, real, tshark])).to.equal(
      '4 skipped: 2 need Ceph reef (on Debian: sudo tools/ceph/install.sh reef); skipped by the test (a test); ' +
        '1 need tshark (apt install tshark)'
    )
  })

  it('a skipped test fails CI unless it is on the allow list', () => {
    expect(forbidden({ CEPHWIRE_FORBID_SKIPS: '1', CEPHWIRE_REQUIRE_CEPH: '1' })).to.deep.equal([plain, real])
  })

  it('a skipped test fails a local run only if its Ceph release is required', () => {
    expect(forbidden({ CEPHWIRE_REQUIRE_CEPH: 'reef' })).to.deep.equal([real])
    expect(forbidden({ CEPHWIRE_REQUIRE_CEPH: '1' })).to.deep.equal([])
    expect(forbidden({})).to.deep.equal([])
  })
})
