import { decodeFront, encodeMessage, MMonCommand, MMonCommandAck } from '@cephwire/messages'

const fsid = '00112233-4455-6677-8899-aabbccddeeff'
const cmd = [JSON.stringify({ prefix: 'mon stat' })]
// The command's input, if any, goes in the data section of the frame, not in the front.
const { front } = encodeMessage(MMonCommand, { version: 0n, fsid, cmd })
console.log(`${front.length} bytes`)

const ack = encodeMessage(MMonCommandAck, { version: 4n, r: -22, rs: 'command not known', cmd })
const { r, rs } = decodeFront(MMonCommandAck, ack)
console.log(r, rs)
