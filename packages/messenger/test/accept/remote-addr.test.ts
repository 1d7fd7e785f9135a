import { expect } from 'chai'
import * as accept from '@cephwire/messenger/accept'

describe('remoteAddr()', () => {
  for (const [remoteAddress, host] of [
    ['10.0.0.9', '10.0.0.9'],
    ['::ffff:10.0.0.9', '10.0.0.9'],
    ['fe80::1%eth0', 'fe80::1'],
    ['::1', '::1']
  ] as const) {
    it(`remoteAddr() maps the socket address ${remoteAddress} to host ${host}`, () => {
      const addr = accept.remoteAddr({ remoteAddress, remotePort: 7 }, 'msgr2')
      expect(addr).to.deep.equal({ type: 'msgr2', nonce: 0, host, port: 7 })
    })
  }

  it('remoteAddr() returns a blank address for a destroyed socket', () => {
    const addr = accept.remoteAddr({ remoteAddress: undefined, remotePort: undefined }, 'legacy')
    expect(addr).to.deep.equal({ type: 'legacy', nonce: 0, host: '', port: 0 })
  })
})
