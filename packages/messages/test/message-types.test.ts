import { MessageType, messageTypeName } from '@cephwire/messages'
import { expect } from 'chai'

describe('MessageType', () => {
  it('MessageType has no duplicate numbers', () => {
    const numbers = Object.values(MessageType)
    expect(new Set(numbers).size).to.equal(numbers.length)
  })
})

describe('messageTypeName()', () => {
  it("messageTypeName() returns Ceph's class name", () => {
    expect(messageTypeName(MessageType.MonCommandAck)).to.equal('MMonCommandAck')
    expect(messageTypeName(0x704)).to.equal('MMgrMap')
  })

  it('messageTypeName() returns message(N) for an unknown type', () => {
    expect(messageTypeName(999)).to.equal('message(999)')
  })
})
