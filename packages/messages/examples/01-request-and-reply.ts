import { fromHex, toHex } from '@cephwire/codec'
import { decodeMessage, encodeMessage, MMonGetVersion } from '@cephwire/messages'

const request = encodeMessage(MMonGetVersion, { handle: 7n, what: 'osdmap' })
console.log(request.type, request.version, toHex(request.front))

const front = fromHex('0700000000000000 0500000000000000 0100000000000000')
const reply = decodeMessage({ type: 20, version: 2, compatVersion: 2, front })
if (reply?.name === 'MMonGetVersionReply') console.log(reply.value.version)
