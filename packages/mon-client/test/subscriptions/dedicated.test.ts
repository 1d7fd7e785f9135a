import { MMonCommand } from '@cephwire/messages'
import { expect } from 'chai'
import { FakeClient } from '../support/fake-client.js'

describe('A watcher with a dedicated session', () => {
  it('a log watcher retransmits its first request every 5 s, without backoff, while the monitor drops it', async () => {
    const fake = await FakeClient.open()
    fake.client.watch.log()
    for (let sent = 1; sent <= 4; sent++) {
      expect(fake.sent(MMonCommand.type)).to.have.lengthOf(sent)
      await fake.clock.advance(5000)
    }
    await fake.client.destroy()
  })
})
