import { expect } from 'chai'
import { formatFrameRecord } from '@cephwire/messenger'
import type { FrameRecord } from '@cephwire/messenger'

const message: FrameRecord = {
  direction: 'out',
  at: 12.34,
  tag: 17,
  name: 'MESSAGE',
  lengths: [41, 120],
  messageType: 50,
  tid: 7n
}

describe('formatFrameRecord()', () => {
  it('formatFrameRecord() prints the numeric message type by default', () => {
    expect(formatFrameRecord(message)).to.equal('12.3 ms > MESSAGE type 50 tid 7 [41, 120]')
  })

  it('formatFrameRecord() prints the message type name if messageTypeName returns one', () => {
    const messageTypeName = (type: number): string | undefined => (type === 50 ? 'mon_command' : undefined)
    expect(formatFrameRecord(message, { messageTypeName })).to.equal('12.3 ms > MESSAGE mon_command tid 7 [41, 120]')
    expect(formatFrameRecord({ ...message, messageType: 999 }, { messageTypeName })).to.equal(
      '12.3 ms > MESSAGE type 999 tid 7 [41, 120]'
    )
  })

  it('formatFrameRecord() can be the callback of map()', () => {
    expect([message].map(formatFrameRecord)).to.deep.equal([formatFrameRecord(message)])
  })

  it('formatFrameRecord() prints a control frame by its tag name', () => {
    const hello: FrameRecord = { direction: 'in', at: 0, tag: 1, name: 'HELLO', lengths: [36] }
    expect(formatFrameRecord(hello)).to.equal('0.0 ms < HELLO [36]')
  })
})
