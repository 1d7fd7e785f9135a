import { command, encodeMessage } from '@cephwire/messages'
import { expect } from 'chai'
import { messageText } from '../../src/pcap/message-text.js'
import type { Message } from '@cephwire/messenger'

describe('messageText()', () => {
  it('messageText() prints only the length of a command whose JSON is nested too deeply', () => {
    const depth = 50_000
    const deep = `{"a":${'['.repeat(depth)}${']'.repeat(depth)}}`
    const fsid = '00112233-4455-6677-8899-aabbccddeeff'
    const message = encodeMessage(command, { fsid, cmd: [deep] }) as unknown as Message
    expect(messageText({ ...message, middle: new Uint8Array(0), data: new Uint8Array(0) })).to.include(
      `${deep.length} characters`
    )
  })
})
