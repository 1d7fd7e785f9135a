import { isError } from '@cephwire/codec'
import { abortable } from '@cephwire/internal'
import { ConnectionFaultError } from './errors.js'
import { ByteStream } from './frames/byte-stream.js'
import { FrameStream } from './frames/frame-stream.js'
import { handshakeV2 } from './handshake/client.js'
import { establish } from './handshake/establish.js'
import { withDefaults } from './handshake/init.js'
import { dialTcp } from './transport.js'
import { handshakeV1 } from './v1/client.js'
import type { Connection } from './connection.js'
import type { ConnectInit } from './handshake/init.js'
import type { Place } from './place.js'
import type { Transport } from './transport.js'

/**
 * Dials a peer and does the handshake of its protocol.
 *
 * @returns a connection that is ready for messages
 * @throws MessengerError, the authenticator's error, or the signal's reason
 */
export function connect(init: ConnectInit): Promise<Connection> {
  const { addr, onPhase } = init
  return establish(init, {
    addr,
    phase: 'CONNECTING',
    onPhase,
    open: (place, signal) => open(init, place, signal),
    handshake: stream =>
      addr.type === 'legacy'
        ? handshakeV1(new ByteStream(stream), withDefaults(init))
        : handshakeV2(new FrameStream(stream), withDefaults(init))
  })
}

async function open(
  { addr, dialAddr = addr, dial = dialTcp }: ConnectInit,
  place: Place,
  signal: AbortSignal
): Promise<Transport> {
  const dialled = dial(dialAddr, { signal })
  // A dial that ignores its signal may still open a transport, which nobody wants any more.
  const discard = (): void =>
    void dialled.then(
      transport => transport.destroy(),
      () => undefined
    )
  // The dial itself may have led to the abort.
  if (signal.aborted) discard()
  try {
    return await abortable(signal, (resolve, reject) => {
      dialled.then(resolve, reject)
      return discard
    })
  } catch (cause) {
    if (signal.aborted) throw cause
    const reason = isError(cause) ? cause.message : String(cause)
    throw new ConnectionFaultError(`Cannot connect: ${reason}`, place, { cause })
  }
}
