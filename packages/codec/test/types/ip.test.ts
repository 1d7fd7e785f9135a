import net from 'node:net'
import { SEED } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import * as fc from 'fast-check'
import { isIPv4, isIPv6 } from '@cephwire/codec/internal'

const part = fc.constantFrom('', '0', '1', '01', '9', '99', '255', '256', 'ff', 'FFFF', '12345', 'g', ' 1')
const join = (separators: readonly string[]) => (parts: string[]) =>
  parts.map((text, i) => text + (i === parts.length - 1 ? '' : separators[i % separators.length]!)).join('')
const texts = fc.oneof(
  fc.array(part, { maxLength: 6 }).map(join(['.'])),
  fc.array(part, { maxLength: 10 }).map(join([':'])),
  fc.array(part, { maxLength: 10 }).map(join([':', ':', '::'])),
  fc.array(part, { maxLength: 10 }).map(parts => `${join([':'])(parts)}:10.0.0.1`),
  fc.tuple(fc.ipV6(), part).map(([address, more]) => address + more),
  fc.ipV4()
)

describe('isIPv4() and isIPv6()', () => {
  it('isIPv4() and isIPv6() agree with node:net on random input', async () => {
    const seen = new Set<string>()
    await fc.assert(
      fc.property(texts, text => {
        seen.add(`${isIPv4(text)} ${isIPv6(text)}`)
        expect([isIPv4(text), isIPv6(text)], text).to.deep.equal([net.isIPv4(text), net.isIPv6(text)])
      }),
      { seed: SEED, numRuns: 5000 }
    )
    expect(seen.size, 'addresses of both kinds, and other texts').to.equal(3)
  })

  it('isIPv6() rejects an address with a zone, which the wire format cannot represent', () => {
    expect(isIPv6('fe80::1%eth0')).to.equal(false)
  })
})
