import { CodecError, fromHex } from '@cephwire/codec'
import {
  decodeFront,
  MAuth,
  MAuthReply,
  MCommandReply,
  MLogAck,
  MMonCommandAck,
  MMonGetVersion,
  MPing
} from '@cephwire/messages'
import { expect } from 'chai'
import { FSID, FSID_HEX, PAXOS_HEX } from './support/sample.js'

const header = { version: 1, compatVersion: 1 }

describe('Invalid UTF-8 in messages', () => {
  it('invalid UTF-8 in a human-readable message field decodes to U+FFFD', () => {
    const ack = fromHex(`${PAXOS_HEX}\neaffffff 02000000 ff61 01000000 01000000 fe`)
    expect(decodeFront(MMonCommandAck, { ...header, front: ack })).to.deep.include({ rs: '\ufffda', cmd: ['\ufffd'] })
    const reply = fromHex('eaffffff 01000000 ff')
    expect(decodeFront(MCommandReply, { ...header, front: reply }).rs).to.equal('\ufffd')
    const denied = fromHex('02000000 f3ffffff 0000000000000000 00000000 01000000 ff')
    expect(decodeFront(MAuthReply, { ...header, front: denied }).resultMsg).to.equal('\ufffd')
  })

  it('invalid UTF-8 in a message field that holds a name causes a CodecError', () => {
    const front = fromHex('0700000000000000 02000000 fffe')
    expect(() => decodeFront(MMonGetVersion, { ...header, front })).to.throw(CodecError, 'UTF-8')
  })
})

describe('Optional trailing fields', () => {
  it('MAuth without a monmap epoch decodes with epoch 0', () => {
    const front = fromHex(`${PAXOS_HEX}\n00000000 00000000`)
    expect(decodeFront(MAuth, { ...header, front }).monmapEpoch).to.equal(0)
  })

  it('MLogAck without a channel decodes with an empty channel', () => {
    const front = fromHex(`${FSID_HEX}\n0100000000000000`)
    expect(decodeFront(MLogAck, { ...header, front })).to.deep.equal({ fsid: FSID, last: 1n, channel: '' })
  })

  it('an MPing with an empty front decodes as a request without text', () => {
    expect(decodeFront(MPing, { ...header, front: new Uint8Array(0) })).to.deep.equal({ text: '' })
  })
})
