import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect } from 'chai'
import { transformSync } from 'esbuild'

describe('timers', () => {
  it("timers that are first imported under node:test's fakes fire once the real ones are back, also under later fakes", () => {
    const { code } = transformSync(readFileSync(new URL('../src/timers.ts', import.meta.url), 'utf8'), { loader: 'ts' })
    const script = `
      import { mock } from 'node:test'
      mock.timers.enable()
      const { timers, nextTurn } = await import(${JSON.stringify(`data:text/javascript,${encodeURIComponent(code)}`)})
      mock.timers.reset()
      await nextTurn()
      mock.timers.enable()
      timers.setTimeout(() => console.log('fired'), 1)`
    const output = execFileSync(process.execPath, ['--no-warnings', '--input-type=module'], {
      input: script,
      encoding: 'utf8'
    })
    expect(output).to.include('fired')
  })
})
