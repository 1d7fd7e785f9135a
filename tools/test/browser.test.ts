import { readdirSync } from 'node:fs'
import { expect } from 'chai'
import { bundleForBrowser, printedInBrowser, runsInBrowser } from '@cephwire/testing/examples/browser'
import { describeWith } from '@cephwire/testing/needs'
import { Browser } from '@cephwire/testing/screens'

/** Wraps a synchronous script in an expression that returns its console output. */
const expression = (script: string): string => `(() => {
  const texts = []
  const print = (...values) => void texts.push(...values.map(String))
  const console = { log: print, table: print }
  ;(() => {\n${script}\n})()
  return JSON.stringify(texts)
})()`

describeWith('in Chromium', ['chromium'], () => {
  let browser: Browser | undefined
  let evaluate: (expression: string) => Promise<string>

  before(async () => {
    browser = new Browser()
    evaluate = await browser.open('about:blank')
  })
  after(() => browser?.close())

  for (const name of ['codec', 'maps', 'messages']) {
    const folder = new URL(`../../packages/${name}/examples/`, import.meta.url)
    it(`the examples of ${name} print the same in Chromium as in Node, without polyfills`, async () => {
      expect(await evaluate('typeof Buffer + typeof process')).to.equal('undefinedundefined')
      for (const file of readdirSync(folder).filter(runsInBrowser)) {
        const module = new URL(file, folder)
        const printed = JSON.parse(await evaluate(expression(await bundleForBrowser(module)))) as unknown
        expect(printed, file).to.deep.equal((await printedInBrowser(module)).map(String))
      }
    })
  }
})
