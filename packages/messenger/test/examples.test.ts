import { readFileSync } from 'node:fs'
import { describeExamples, runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'

describeExamples(import.meta.url, {
  '01-in-memory-echo.ts': ['msgr2.1', 'client.4117', 2, 1n, 'hello'],
  '03-decode-frames.ts': ['HELLO [36]', 1, 'v2:127.0.0.1:50000/0'],
  '04-error-handling.ts': [
    'The peer does not speak msgr2: this looks like HTTP (v2:10.0.0.1:3300/0, BANNER_CONNECTING)',
    'ERR_CEPH_MSGR_BANNER',
    'BANNER_CONNECTING',
    false
  ],
  '02-custom-messages.ts': [1n, 3]
})

describe('the example servers', function () {
  this.timeout(120_000)

  /** Replacement for accept(): its client sends three requests and reads no reply. Prints the number of replies. */
  const stalledAccept = `
    function stalledAccept() {
      let replies = 0
      setImmediate(() => process.stdout.write(String(replies), () => process.exit()))
      const requests = Array(3).fill({ front: Buffer.from('01010400000000000000', 'hex') })
      return Object.assign(requests, { state: 'ready', send: () => replies++, flushed: () => new Promise(() => {}) })
    }`

  for (const name of ['01-in-memory-echo.ts', '02-custom-messages.ts']) {
    it(`the server of ${name} queues only one reply for a client that does not read`, async () => {
      const example = readFileSync(new URL(`../examples/${name}`, import.meta.url), 'utf8')
      const program = example.replace('await accept(', 'stalledAccept(') + stalledAccept
      expect(await runProgram(program).ended).to.include({ code: 0, stdout: '1' })
    })
  }
})
