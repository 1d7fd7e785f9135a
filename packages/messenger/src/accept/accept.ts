import { CEPH_FEATURES_ALL, CephFeature } from '@cephwire/codec'
import { copyOptions } from '@cephwire/internal'
import { FrameStream } from '../frames/frame-stream.js'
import { establish } from '../establish.js'
import { acceptV2 } from './server.js'
import { acceptV1 } from './server-v1.js'
import type { EntityAddr, EntityAddrType } from '@cephwire/codec'
import type { Socket } from 'node:net'
import type { Connection } from '../connection.js'
import type { Transport } from '../transport.js'
import type { AcceptHandshakeInit, AcceptInit, InternalAcceptInit } from './init.js'

const PROTOCOLS: readonly unknown[] = ['msgr2', 'msgr1']

/**
 * Performs the server side of the handshake on an accepted transport, and takes ownership of the transport.
 *
 * @returns a connection that is ready for messages. Its `peer` holds the identity that the client reported: entity name
 *   with global_id, addresses and features
 * @throws MessengerError, the authenticator's error, or the signal's reason. The transport is destroyed in each case
 */
export async function accept(transport: Transport, init: AcceptInit): Promise<Connection> {
  init = copyOptions(init)
  const msgr2 = init.protocol === 'msgr2'
  const remote: EntityAddr = { ...transport.remote, type: msgr2 ? 'msgr2' : 'legacy' }
  const complete: AcceptHandshakeInit = {
    ...init,
    remote,
    features: init.features ?? CEPH_FEATURES_ALL,
    requiredFeatures: init.requiredFeatures ?? (msgr2 ? CephFeature.MSG_ADDR2 : 0n),
    verifyCrc: init.verifyCrc ?? true,
    globalSeq: init.globalSeq ?? 1n
  }
  try {
    if (!PROTOCOLS.includes(init.protocol)) throw new TypeError("The protocol option must be 'msgr2' or 'msgr1'")
    return await establish(init, {
      addr: remote,
      phase: 'ACCEPTING',
      open: () => Promise.resolve(transport),
      async handshake(stream) {
        const wire = await (msgr2 ? acceptV2(new FrameStream(stream), complete) : acceptV1(stream, complete))
        const { wrapWire }: InternalAcceptInit = init
        return wrapWire?.(wire) ?? wire
      }
    })
  } catch (error) {
    transport.destroy()
    throw error
  }
}

/** Prefix of an IPv4-mapped IPv6 address, as reported by a dual-stack socket. */
const IPV4_MAPPED_PREFIX = /^::ffff:(?=\d+\.)/i

export type RemoteEnd = { readonly [K in 'remoteAddress' | 'remotePort']: Socket[K] | undefined }

/** Returns the remote address of an accepted socket, for use as `Transport.remote`. */
export function remoteAddr(socket: RemoteEnd, type: EntityAddrType): EntityAddr {
  const host = (socket.remoteAddress ?? '').replace(IPV4_MAPPED_PREFIX, '').replace(/%.*$/, '')
  return { type, nonce: 0, host, port: socket.remotePort ?? 0 }
}
