/** Root hook for `--only-skipped`: removes the tests that could run, and so the hooks of suites that have no others. */
export const mochaHooks = {
  beforeAll() {
    const prune = suite => {
      suite.tests = suite.tests.filter(test => test.isPending())
      suite.suites.forEach(prune)
    }
    prune(this.test.parent)
  }
}
