import { formatEntityAddr } from '@cephwire/codec'
import { checkInstance, readOptions, requireOptions } from '@cephwire/internal'
import { ConMode } from './constants.js'
import { openTransport } from './dial/open-transport.js'
import { dialTcp } from './dial/tcp.js'
import { ConModeError } from './errors.js'
import { ByteStream } from './frames/byte-stream.js'
import { FrameStream } from './frames/frame-stream.js'
import { handshakeV2 } from './handshake/client.js'
import { establish } from './establish.js'
import { checkSessionInit, sessionKinds, toHandshakeInit } from './handshake/init.js'
import { SessionState } from './session-state.js'
import { handshakeV1 } from './v1/client.js'
import { checkAddr } from './options.js'
import type { OptionKinds } from '@cephwire/internal'
import type { Connection } from './connection.js'
import type { ConnectInit } from './handshake/init.js'

const connectKinds = {
  ...sessionKinds,
  addr: 'any',
  dialAddr: 'any',
  self: { type: 'size', addr: 'any', nonce: 'size' },
  authenticator: 'object',
  authenticated: 'function',
  peerType: 'size',
  preferredModes: 'numbers',
  requiredFeatures: 'bigint',
  acceptLossless: 'boolean',
  session: 'object',
  verifyHeaderCrc: 'boolean',
  verifySignatures: 'boolean',
  dial: 'function',
  onPhase: 'function'
} as const satisfies OptionKinds<ConnectInit>

/** Validates the options of `connect()` beyond `connectKinds`. */
function checkConnectInit(init: ConnectInit): void {
  requireOptions(init, ['addr'], 'connect')
  checkSessionInit(init, 'connect')
  const { addr, dialAddr = addr, dial, self, authenticator, session, preferredModes } = init
  checkAddr('The addr option', addr)
  checkAddr('The dialAddr option', dialAddr)
  if (self?.addr !== undefined) checkAddr('The self.addr option', self.addr)
  if (authenticator !== undefined)
    checkInstance(authenticator, 'start', 'an authenticator, such as cephx() returns', 'connect')
  if (session !== undefined && !((session as unknown) instanceof SessionState)) {
    throw new TypeError('The session option must come from openLosslessSession() of the same copy of this package')
  }
  if (session !== undefined && init.acceptLossless === false) {
    throw new TypeError('The session option cannot be combined with acceptLossless: false')
  }
  if (addr.type !== 'msgr2' && addr.type !== 'legacy') {
    const text = `The addr option must select a protocol: prefix ${formatEntityAddr(addr)} with v2: for msgr2, or v1: for msgr1`
    throw new TypeError(text)
  }
  if (dial === undefined && dialAddr.port === 0) throw new TypeError(`${formatEntityAddr(dialAddr)} has no port`)
  if (addr.type === 'legacy' && preferredModes?.includes(ConMode.Crc) === false) {
    const context = { peer: formatEntityAddr(addr), phase: 'CONNECTING' }
    throw new ConModeError('msgr1 has no secure mode: connect to a v2: address, or allow crc mode', context)
  }
}

/**
 * Connects to a Ceph daemon and performs the msgr2 or msgr1 handshake, depending on the type of `init.addr`.
 *
 * @returns a connection that is ready for messages
 * @throws MessengerError if the dial or the handshake fails; TypeError or RangeError for an invalid option, for an address
 *   that is neither `v2:` nor `v1:`, or if `dial` returns no stream; the authenticator's error; the signal's reason
 * @example
 * ```ts
 * import { cephx, parseAuthEntity, parseKey } from '@cephwire/auth'
 * import { parseEntityAddr } from '@cephwire/codec'
 * import { connect } from '@cephwire/messenger'
 *
 * const authenticator = cephx({ entity: parseAuthEntity('client.admin'), key: parseKey(process.env.ADMIN_KEY ?? '') })
 * const connection = await connect({ addr: parseEntityAddr('v2:127.0.0.1:3300/0'), authenticator })
 * console.log(connection.protocol, await connection.keepalive2()) // msgr2.1, and the round trip in ms
 * await connection.close()
 * ```
 */
export async function connect(init: ConnectInit): Promise<Connection> {
  init = readOptions(init, connectKinds, 'connect')
  checkConnectInit(init)
  const { addr, dialAddr = addr, dial = dialTcp, onPhase, session } = init
  return establish(init, {
    addr,
    phase: 'CONNECTING',
    onPhase,
    session,
    open: (context, signal) => openTransport(dial, dialAddr, context, signal),
    handshake: stream =>
      addr.type === 'legacy'
        ? handshakeV1(new ByteStream(stream), toHandshakeInit(init))
        : handshakeV2(new FrameStream(stream), toHandshakeInit(init))
  })
}
