import { formatEntityAddr } from '@cephwire/codec'
import { copyOptions, optionError, wrongOption } from '@cephwire/internal'
import { ConMode } from './constants.js'
import { openTransport } from './dial/open-transport.js'
import { dialTcp } from './dial/tcp.js'
import { ConModeError } from './errors.js'
import { ByteStream } from './frames/byte-stream.js'
import { FrameStream } from './frames/frame-stream.js'
import { handshakeV2 } from './handshake/client.js'
import { establish } from './establish.js'
import { withDefaults } from './handshake/init.js'
import { SessionState } from './session-state.js'
import { handshakeV1 } from './v1/client.js'
import { preAuthLimits } from './limits.js'
import type { OptionKinds } from '@cephwire/internal'
import type { Connection } from './connection.js'
import type { ConnectInit } from './handshake/init.js'

/** A misspelled `dial` must not be ignored: the client would connect directly. Values are validated where they are used. */
const connectKinds = {
  addr: 'any',
  dialAddr: 'any',
  self: 'any',
  authenticator: 'any',
  authenticated: 'any',
  peerType: 'any',
  preferredModes: 'any',
  features: 'any',
  requiredFeatures: 'any',
  acceptLossless: 'any',
  session: 'any',
  verifyCrc: 'any',
  verifyHeaderCrc: 'any',
  verifySignatures: 'any',
  globalSeq: 'any',
  dial: 'any',
  clock: 'any',
  keepalive2: 'any',
  limits: 'any',
  signal: 'any',
  onPhase: 'any'
} as const satisfies OptionKinds<ConnectInit>

const isAddr = (value: unknown): boolean => typeof value === 'object' && value !== null && 'host' in value

/** Returns the error for an address or for connection modes with which no handshake may start, if any. */
function unusableTarget({ addr, dialAddr = addr, dial, preferredModes }: ConnectInit): Error | undefined {
  if (addr.type !== 'msgr2' && addr.type !== 'legacy') {
    const text = `The addr option must select a protocol: prefix ${formatEntityAddr(addr)} with v2: for msgr2, or v1: for msgr1`
    return new TypeError(text)
  }
  if (dial === undefined && dialAddr.port === 0) return new TypeError(`${formatEntityAddr(dialAddr)} has no port`)
  if (preferredModes === undefined) return undefined
  if (!isModeList(preferredModes)) {
    return new TypeError('The preferredModes option must be an array of ConMode.Secure and ConMode.Crc')
  }
  if (addr.type === 'msgr2' || preferredModes.includes(ConMode.Crc)) return undefined
  const context = { peer: formatEntityAddr(addr), phase: 'CONNECTING' }
  return new ConModeError('msgr1 has no secure mode: connect to a v2: address, or allow crc mode', context)
}

/** A number that is no mode passes: the peer then replies with the modes that it allows. */
const isModeList = (value: unknown): boolean => Array.isArray(value) && value.every(Number.isInteger)

/**
 * Connects to a Ceph daemon and performs the msgr2 or msgr1 handshake, depending on the type of `init.addr`.
 *
 * @returns a connection that is ready for messages
 * @throws MessengerError if the dial or the handshake fails; TypeError for an unknown option, for an address
 *   that is neither `v2:` nor `v1:`, or if `dial` returns no stream; the authenticator's error; the signal's reason
 */
export function connect(init: ConnectInit): Promise<Connection> {
  const wrong = wrongOption(init, connectKinds)
  if (wrong !== undefined) return Promise.reject(optionError('connect', wrong))
  init = copyOptions(init)
  const { addr, dialAddr = addr, dial = dialTcp, onPhase, session } = init
  if (!isAddr(addr) || !isAddr(dialAddr)) {
    const option = isAddr(addr) ? 'dialAddr' : 'addr'
    const expected = "an EntityAddr, such as parseEntityAddr('v2:10.0.0.1:3300/0')"
    return Promise.reject(new TypeError(`The ${option} option must be ${expected}`))
  }
  if (session !== undefined && !((session as unknown) instanceof SessionState && init.acceptLossless !== false)) {
    const text =
      'The session option must come from openLosslessSession() of the same copy of this package, and excludes acceptLossless: false'
    return Promise.reject(new TypeError(text))
  }
  const unusable = unusableTarget(init)
  if (unusable !== undefined) return Promise.reject(unusable)
  return establish(init, {
    addr,
    phase: 'CONNECTING',
    onPhase,
    session,
    open: (context, signal) => openTransport(dial, dialAddr, context, signal),
    handshake: stream =>
      addr.type === 'legacy'
        ? handshakeV1(
            new ByteStream({ ...stream, limits: preAuthLimits(stream.limits, init.authenticated) }),
            withDefaults(init)
          )
        : handshakeV2(new FrameStream(stream), withDefaults(init))
  })
}
