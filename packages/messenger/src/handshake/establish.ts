import { formatEntityAddr } from '@cephwire/codec'
import { onAbort, systemClock, withDeadline } from '@cephwire/internal'
import { Connection } from '../connection.js'
import { tagName } from '../constants.js'
import { ConnectionFaultError } from '../errors.js'
import { RecentFrames } from '../frames/recent-frames.js'
import { limitsWith } from '../limits.js'
import { Place } from '../place.js'
import { tagV1Name } from '../v1/frames.js'
import type { EntityAddr } from '@cephwire/codec'
import type { StreamInit } from '../frames/byte-stream.js'
import type { Transport } from '../transport.js'
import type { Wire } from '../wire.js'
import type { SessionInit } from './init.js'

/** One attempt to get a connection: where it is, and what it consists of. */
interface Attempt {
  /** The peer's address. Its type is that of the protocol. */
  readonly addr: EntityAddr
  /** The first phase. */
  readonly phase: string
  readonly onPhase?: ((phase: string) => void) | undefined
  readonly open: (place: Place, signal: AbortSignal) => Promise<Transport>
  readonly handshake: (init: StreamInit) => Promise<Wire>
}

/** Opens a transport and does a handshake over it, within `handshakeTimeout`. A failure destroys the transport. */
export async function establish(
  { clock = systemClock, limits: changed, keepalive2, signal }: SessionInit,
  { addr, phase, onPhase, open, handshake }: Attempt
): Promise<Connection> {
  signal?.throwIfAborted()
  const limits = limitsWith(changed)
  const timeout = limits.handshakeTimeout
  const names = addr.type === 'legacy' ? tagV1Name : tagName
  const frames = new RecentFrames({ clock, capacity: limits.maxRecentFrames, tagName: names })
  const place = new Place(formatEntityAddr(addr), frames, onPhase)
  place.phase = phase
  const late = (): Error => new ConnectionFaultError(`No session after ${timeout} ms`, place)
  const wire = await withDeadline({ clock, timeout, late, signals: [signal] }, async signal => {
    const transport = await open(place, signal)
    const stopWaiting = onAbort(signal, () => transport.destroy(signal.reason as Error))
    try {
      signal.throwIfAborted()
      const wire = await handshake({ transport, place, limits })
      signal.throwIfAborted()
      return wire
    } catch (error) {
      transport.destroy()
      throw error
    } finally {
      stopWaiting()
    }
  })
  return new Connection({ wire, clock, limits, keepalive2 })
}
