import { createHash } from 'node:crypto'
import { CodecError } from '@cephwire/codec'
import { containsKey, redactKeys } from '@cephwire/codec/internal'
import { expect } from 'chai'

const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** Returns a key whose creation time and secret are derived from `seed`. */
function keyOf(type: 1 | 2, seed: number): string {
  const bytes = createHash('sha512').update(String(seed)).digest()
  const length = 16 * type
  return Buffer.from([type, 0, ...bytes.subarray(0, 8), length, 0, ...bytes.subarray(8, 8 + length)]).toString('base64')
}

describe('redactKeys()', () => {
  it('redactKeys() hides cephx keys that are whole, truncated, double-encoded or in a base64 keyring', () => {
    for (let seed = 0; seed < 500; seed++) {
      const key = keyOf(seed % 2 === 0 ? 1 : 2, seed)
      for (const text of [key, key.slice(0, 17), base64(key), base64(`[client.admin]\n\tkey = ${key}\n`)]) {
        expect(redactKeys(`key=${text}, next`), text).to.equal('key=(a key, hidden), next')
        expect(containsKey(text), text).to.equal(true)
      }
    }
  })

  it('redactKeys() leaves text without a cephx key unchanged', () => {
    for (const text of ['/srv/AQUARIUM/AQABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/keyring', 'client.admin', '']) {
      expect([containsKey(text), redactKeys(text)]).to.deep.equal([false, text])
    }
  })

  it('cephx keys are redacted from the message and stack of a CephError', () => {
    const error = new CodecError(`Not an address: ${keyOf(1, 0)}`)
    expect(error.message).to.equal('Not an address: (a key, hidden)')
    expect(error.stack).to.not.include(keyOf(1, 0))
  })
})
