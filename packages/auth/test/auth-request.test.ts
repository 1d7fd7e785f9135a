import { thrown } from '@cephwire/testing/async'
import { expect } from 'chai'
import { authEntityCodec, encode, EntityType, toHex } from '@cephwire/codec'
import { AuthError, formatAuthEntity, parseAuthEntity } from '@cephwire/auth'

describe('parseAuthEntity()', () => {
  for (const [text, type, id] of [
    ['client.admin', EntityType.Client, 'admin'],
    ['client.rgw.eu-1.host_2', EntityType.Client, 'rgw.eu-1.host_2'],
    ['client.käthe@example', EntityType.Client, 'käthe@example'],
    ['osd.3', EntityType.Osd, '3'],
    ['mgr.x', EntityType.Mgr, 'x'],
    ['mon.', EntityType.Mon, '']
  ] as const) {
    it(`parseAuthEntity() and formatAuthEntity() round-trip ${text}`, () => {
      expect(parseAuthEntity(text)).to.deep.equal({ type, id })
      expect(formatAuthEntity({ type, id })).to.equal(text)
    })
  }

  for (const text of [
    '',
    'admin',
    '.admin',
    'client',
    'client.',
    'auth.x',
    'Client.x',
    'pool.x',
    'client.a b',
    'client.a\tb'
  ]) {
    it(`parseAuthEntity() throws AuthError for ${JSON.stringify(text)}`, () => {
      expect(() => parseAuthEntity(text)).to.throw(AuthError)
    })
  }

  it('parseAuthEntity() rejects control characters and keeps them out of the error message', () => {
    for (const id of ['\x1b[31m', '\0', 'a\u202eb', 'a\u2028b', '\ud800', '\u0085', '\x7f']) {
      const error = thrown(() => parseAuthEntity(`client.${id}`))
      expect(error).to.be.instanceOf(AuthError)
      expect(error.message).not.to.match(/[\p{C}\u2028\u2029]/u)
    }
  })

  it('parseAuthEntity() rejects ids over 255 bytes with a short error message', () => {
    expect(parseAuthEntity(`client.${'ä'.repeat(127)}`).id).to.have.lengthOf(127)
    const error = thrown(() => parseAuthEntity(`client.${'ä'.repeat(128)}`))
    expect(error).to.be.instanceOf(AuthError)
    expect(thrown(() => parseAuthEntity('x'.repeat(100_000))).message.length).to.be.below(200)
  })
})

describe('authEntityCodec', () => {
  it('authEntityCodec encodes the entity type as a u32, followed by the id as a string', () => {
    expect(toHex(encode(authEntityCodec, parseAuthEntity('client.admin')))).to.equal('080000000500000061646d696e')
  })
})
