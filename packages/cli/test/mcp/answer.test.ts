import { MonCommandError } from '@cephwire/mon-client'
import { expect } from 'chai'
import { MAX_ANSWER, answer } from '../../src/mcp/answer.js'
import { Changes, MAX_CHANGES } from '../../src/mcp/changes.js'
import type { MonClient } from '@cephwire/mon-client'

const textOf = (...args: Parameters<typeof answer>): string => answer(...args).content[0]!.text

describe('An answer to an assistant', () => {
  it('is the text if that is short', () => {
    expect(textOf('one\ntwo\n')).to.equal('one\ntwo')
  })

  it('has the start of a line that is too long, and the next lines are left', () => {
    const text = textOf(`${'x'.repeat(MAX_ANSWER + 5)}\ntwo`)
    expect(text).to.include('x [5 more characters of this line]\n')
    expect(text).to.include('"from_line": 2 continues')
  })

  it('says where lines can be found if there are none', () => {
    expect(textOf('one\ntwo', { from_line: 3 })).to.equal('[There are 2 lines]')
    expect(textOf('one\ntwo', { contains: 'three' })).to.equal('[There are 0 lines that contain "three", and 2 in all]')
  })

  it('does not grow with the text that is searched for', () => {
    expect(textOf('one', { contains: 'x'.repeat(2 * MAX_ANSWER) })).to.have.lengthOf.below(200)
  })

  it('hides keys of both types, also in the middle of a text', () => {
    const aes = 'AQBnu2VoAAAAABAAMDEyMzQ1Njc4OWFiY2RlZg=='
    const aes256k = Buffer.concat([Buffer.from('0200112233445566778820', 'hex'), Buffer.alloc(33, 7)]).toString(
      'base64'
    )
    expect(textOf(`key=${aes}, ${aes256k}.`)).to.equal('key=(a key, hidden), (a key, hidden).')
  })
})

describe('The changes of a cluster', () => {
  it('go on without a map for which the client lacks the caps', async () => {
    const refused = new MonCommandError({ code: -13, status: 'only with the caps "mon r"' })
    const mute = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(refused) }) }
    const client = { watch: new Proxy({}, { get: () => () => mute }) } as unknown as MonClient
    const changes = new Changes()
    expect(changes.hasStarted).to.equal(false)
    await changes.follow(client, new AbortController().signal)
    expect(changes.hasStarted).to.equal(true)
    expect(changes.after(0).map(({ text }) => text)).to.include('osdmap: EACCES: only with the caps "mon r"')
  })

  it('keep their numbers when old ones are forgotten', () => {
    const changes = new Changes()
    changes.add(Array.from({ length: MAX_CHANGES + 5 }, (_, i) => `change ${i + 1}`))
    expect(changes.after(0)[0]).to.deep.equal({ number: 6, text: 'change 6' })
    expect(changes.after(MAX_CHANGES + 4)).to.deep.equal([
      { number: MAX_CHANGES + 5, text: `change ${MAX_CHANGES + 5}` }
    ])
  })
})
