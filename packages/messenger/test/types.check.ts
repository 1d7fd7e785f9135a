/* Type tests. This file is compiled but never run. */
import { ConMode, MessengerError, Tag, connect, dialTcp } from '@cephwire/messenger'
import { FrameDecoder, crcOpen, crcSeal } from '@cephwire/messenger/frames'
import { createFakeClock, transportPair } from '@cephwire/messenger/testing'
import type {
  ClientAuthenticator,
  Clock,
  ConnectInit,
  Connection,
  Dial,
  FrameRecord,
  Message,
  MessengerLimits,
  OutgoingMessage,
  Transport
} from '@cephwire/messenger'
import type { CephError, EntityAddr } from '@cephwire/codec'

declare const addr: EntityAddr
declare const authenticator: ClientAuthenticator
declare const connection: Connection
declare const error: MessengerError

void (connect({ addr, authenticator }) satisfies Promise<Connection>)
void connect({ addr, limits: { maxQueuedMessages: 1 }, preferredModes: [ConMode.Crc, 2] })
// @ts-expect-error addr is an EntityAddr, not a string
void connect({ addr: 'v2:10.0.0.1:3300/0' })
// @ts-expect-error there is no such connection mode
void connect({ addr, preferredModes: [3] })
// @ts-expect-error there is no such limit
void connect({ addr, limits: { maxMessages: 1 } })
void connect({ addr, onPhase: phase => phase satisfies string })
// @ts-expect-error a u64 is a bigint
void connect({ addr, globalSeq: 1 })

connection satisfies AsyncIterable<Message> & AsyncDisposable
connection.state satisfies 'ready' | 'closing' | 'closed'
connection.globalId satisfies bigint
connection.recentFrames() satisfies readonly FrameRecord[]
void (connection.closed satisfies Promise<Error | undefined>)
connection.send({ type: 5, front: new Uint8Array() })
// @ts-expect-error type is required
connection.send({ front: new Uint8Array() })
// @ts-expect-error the connection assigns seq
connection.send({ type: 5, front: new Uint8Array(), seq: 1n } satisfies OutgoingMessage)
// @ts-expect-error state is read-only
connection.state = 'closed'

error satisfies CephError
error.retryable satisfies boolean
error.frames satisfies readonly FrameRecord[]
// @ts-expect-error frame records are read-only
error.frames[0]!.tag = 1
// @ts-expect-error MessengerError is abstract
new MessengerError('')

dialTcp satisfies Dial
createFakeClock() satisfies Clock
transportPair() satisfies readonly [Transport, Transport]
Tag.Message satisfies 17

declare const limits: MessengerLimits
const context = { peer: '', phase: '' }
new FrameDecoder({ open: crcOpen(1, context), limits, context })
// @ts-expect-error there is no msgr2.2
crcSeal(2)
export type Init = ConnectInit
