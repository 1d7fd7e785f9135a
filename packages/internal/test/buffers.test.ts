import {
  acquireBuffer,
  fromBytes,
  isAllZero,
  markReleasable,
  ownBuffer,
  releaseBuffer,
  toBuffer
} from '@cephwire/internal'
import { expect } from 'chai'

describe('toBuffer()', () => {
  it('toBuffer() returns a Buffer that shares the memory of a Uint8Array view', () => {
    const bytes = Uint8Array.of(1, 2, 3, 4)
    const buffer = toBuffer(bytes.subarray(1, 3))
    bytes[1] = 9
    expect(buffer.toString('hex')).to.equal('0903')
  })
})

describe('fromBytes()', () => {
  it('fromBytes() returns a string with an encoding and a Buffer without one', () => {
    const bytes = Uint8Array.of(0x68, 0x69)
    expect(fromBytes(bytes, 'utf8')).to.equal('hi')
    expect([fromBytes(bytes), fromBytes(bytes, null)].every(result => Buffer.isBuffer(result))).to.equal(true)
  })
})

describe('isAllZero()', () => {
  it('isAllZero() finds one byte that is not zero at the start, at a block boundary and at the end', () => {
    const length = 200_000
    expect(isAllZero(new Uint8Array(length))).to.equal(true)
    for (const at of [0, 1, 65_535, 65_536, length - 1]) {
      expect(isAllZero(new Uint8Array(length).fill(1, at, at + 1)), `at ${at}`).to.equal(false)
    }
  })

  it('ownBuffer() copies a small part of a reply, and not the part that fills most of it', () => {
    const reply = new Uint8Array(100)
    expect(ownBuffer(reply.subarray(0, 50)).buffer.byteLength).to.equal(50)
    expect(ownBuffer(reply.subarray(49)).buffer).to.equal(reply.buffer)
  })

  it('a reused buffer of the pool has nothing of its last message beyond the new one', () => {
    const first = acquireBuffer(100_000).fill(1)
    markReleasable(first)
    releaseBuffer(first)
    const { buffer } = acquireBuffer(90_000)
    expect(buffer).to.equal(first.buffer)
    expect(isAllZero(new Uint8Array(buffer, 90_000))).to.equal(true)
  })
})
