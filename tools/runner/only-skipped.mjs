/** Root hook for `--only-skipped`: removes the tests that could run, and so the hooks of suites that have no others. */
/** @type {ThisType<{ test: Mocha.Hook & { parent: Mocha.Suite }, currentTest: Mocha.Test }>} */
export const mochaHooks = {
  beforeAll() {
    /** @param {Mocha.Suite} suite */
    const prune = suite => {
      suite.tests = suite.tests.filter(test => test.isPending())
      suite.suites.forEach(prune)
    }
    prune(this.test.parent)
  }
}
