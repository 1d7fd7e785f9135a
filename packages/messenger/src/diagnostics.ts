import { channel } from 'node:diagnostics_channel'
import type { Channel } from 'node:diagnostics_channel'
import type { ConMode, Protocol } from './constants.js'
import type { FrameDirection } from './errors.js'
import type { ConnectionContext } from './error-context.js'

/** Diagnostics event for each frame. It omits the payload, which may contain secrets. */
export interface FrameDiagnostics {
  /** The peer's address. */
  readonly peer: string
  /** The frame's msgr2 tag, or its msgr1 tag on a msgr1 connection. */
  readonly tag: number
  /** Length of each segment in bytes. */
  readonly lengths: readonly number[]
}

/** Diagnostics event for a connection that has completed its handshake. */
export interface ConnectDiagnostics {
  /** The peer's address. */
  readonly peer: string
  readonly protocol: Protocol
  readonly conMode: ConMode
  /** Milliseconds elapsed since the dial or accept. */
  readonly millis: number
}

/** Diagnostics event for an established connection that has closed. */
export interface CloseDiagnostics {
  /** The peer's address. */
  readonly peer: string
  /** The error that closed the connection, or undefined after `close()`. */
  readonly error: Error | undefined
}

/** The `ceph:msgr:connect` diagnostics channel, which reports completed handshakes. */
export const connectionReady: Channel = channel('ceph:msgr:connect')
/** The `ceph:msgr:close` diagnostics channel, which reports closed connections. */
export const connectionClosed: Channel = channel('ceph:msgr:close')
/** Diagnostics channels for received frames (`ceph:msgr:frame:in`) and frames about to be written (`…:out`). */
const frames: Readonly<Record<FrameDirection, Channel>> = {
  in: channel('ceph:msgr:frame:in'),
  out: channel('ceph:msgr:frame:out')
}

/** Adds a frame to the connection's frame history and publishes it on the diagnostics channel. */
export function recordFrame(
  context: ConnectionContext,
  direction: FrameDirection,
  tag: number,
  lengths: readonly number[]
): void {
  context.frames.add(direction, tag, lengths)
  if (!frames[direction].hasSubscribers) return
  frames[direction].publish({ peer: context.peer, tag, lengths } satisfies FrameDiagnostics)
}
