import { expect } from 'chai'
import { createRandom } from '@cephwire/codec/testing'
import { decodeMessageV2, encodeMessageV2 } from '@cephwire/messenger/frames'
import { MESSAGE_HEADER_BYTES } from '../../src/frames/message.js'
import { pattern } from '../support/bytes.js'
import { messageHeader } from '../support/message-header.js'

describe('message header', () => {
  it('has 41 bytes', () => {
    expect(MESSAGE_HEADER_BYTES).to.equal(41)
  })

  it('is what another library reads and writes', () => {
    const random = createRandom(11)
    const u64 = (): bigint => new DataView(random.bytes(8).buffer).getBigUint64(0)
    for (let i = 0; i < 300; i++) {
      const [type, priority, version, compatVersion] = [0, 0, 0, 0].map(() => random.below(65536)) as [
        number,
        number,
        number,
        number
      ]
      const fields = { type, priority, version, compatVersion, tid: u64() }
      const message = { ...fields, front: pattern(3) }
      const [seq, ackSeq] = [u64(), u64()]
      const segments = encodeMessageV2(message, seq, ackSeq)
      expect(messageHeader(segments[0]!)).to.deep.equal({
        ...fields,
        seq,
        ackSeq,
        dataPrePaddingLen: 0,
        dataOff: 0,
        flags: 1,
        reserved: 0
      })
      expect(decodeMessageV2(segments)).to.deep.equal({
        ...message,
        seq,
        middle: new Uint8Array(0),
        data: new Uint8Array(0)
      })
    }
  })

  it('stands before sections that are bytes, or text as UTF-8: nothing else is sent', () => {
    const segments = encodeMessageV2({ type: 1, front: 'é' as never, data: 'a' as never }, 1n, 0n)
    expect(segments.slice(1)).to.deep.equal([Uint8Array.of(0xc3, 0xa9), new Uint8Array(0), Uint8Array.of(0x61)])
    expect(() => encodeMessageV2({ type: 1, front: 5 as never }, 1n, 0n)).to.throw(
      TypeError,
      'front must be a string or a'
    )
  })

  it('rejects a header field that is out of range', () => {
    expect(() => encodeMessageV2({ type: 0x10000, front: pattern(0) }, 1n, 0n)).to.throw(RangeError, '65536')
  })

  it('has defaults for what is left out', () => {
    const [header, ...sections] = encodeMessageV2({ type: 4, front: pattern(2) }, 1n, 0n)
    expect(messageHeader(header!)).to.include({ tid: 0n, priority: 127, version: 1, compatVersion: 1 })
    expect(sections).to.deep.equal([pattern(2), new Uint8Array(0), new Uint8Array(0)])
  })

  it('is read with the sections that travelled', () => {
    const [header, front, middle, data] = encodeMessageV2(
      { type: 4, front: pattern(2), middle: pattern(3), data: pattern(4) },
      1n,
      0n
    )
    expect(decodeMessageV2([header!])).to.deep.include({ front: new Uint8Array(0), data: new Uint8Array(0) })
    expect(decodeMessageV2([header!, front!, middle!, data!])).to.deep.include({ front, middle, data })
  })
})
