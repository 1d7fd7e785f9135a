import { fromHex, IncompatibleVersionError, toHex, TruncatedError } from '@cephwire/codec'
import { decodeFront, encodeMessage, MCommandReply, MMonCommandAck, MMonGetVersion, MMonMap } from '@cephwire/messages'
import { expect } from 'chai'

describe('encodeMessage()', () => {
  it('encodeMessage() returns the message type, the version, the compat version and the front section', () => {
    const { front, ...header } = encodeMessage(MMonMap, { monmapBl: Uint8Array.of(1) })
    expect(header).to.deep.equal({ type: 4, version: 1, compatVersion: 1 })
    expect(toHex(front)).to.equal('0100000001')
  })
})

describe('decodeFront()', () => {
  it('decodeFront() skips bytes after the last known field', () => {
    const front = fromHex('01000000 01 ffff')
    expect(decodeFront(MMonMap, { version: 2, compatVersion: 1, front })).to.deep.equal({ monmapBl: Uint8Array.of(1) })
  })

  it('decodeFront() throws IncompatibleVersionError if compat_version is newer than the codec', () => {
    const read = (): unknown => decodeFront(MMonMap, { version: 3, compatVersion: 2, front: fromHex('00000000') })
    expect(read).to.throw(IncompatibleVersionError).that.includes({ structV: 3, structCompat: 2, supported: 1 })
  })

  it('decodeFront() throws a TypeError for a message of another type, even if its front would decode', () => {
    const refusal = encodeMessage(MMonCommandAck, { version: 0n, r: -22, rs: 'command not known', cmd: [] })
    expect(() => decodeFront(MCommandReply, refusal))
      .to.throw(TypeError, 'MMonCommandAck as MCommandReply')
      .that.includes({ code: 'ERR_INVALID_ARG_VALUE' })
  })

  it('decodeFront() accepts a compat_version of 0', () => {
    const front = fromHex('00000000')
    expect(decodeFront(MMonMap, { version: 1, compatVersion: 0, front }).monmapBl).to.have.lengthOf(0)
  })

  it('an error from decodeFront() names the message and the failing field', () => {
    const read = (): unknown => decodeFront(MMonGetVersion, { version: 1, compatVersion: 1, front: new Uint8Array(9) })
    expect(read)
      .to.throw(TruncatedError)
      .that.deep.includes({ path: ['MMonGetVersion', 'what'] })
  })

  it('decodeFront() enforces the given reader limits', () => {
    const front = fromHex('02000000 0102')
    const read = (): unknown => decodeFront(MMonMap, { version: 1, compatVersion: 1, front }, { maxBlobBytes: 1 })
    expect(read).to.throw('over the limit of 1')
  })
})
