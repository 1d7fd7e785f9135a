/*
  Authentication on msgr1                    src/mon/MonClient.cc, MonConnection::start; src/mon/AuthMonitor.cc
    →  MAuth protocol 0: the methods that the client knows, who it is
    ←  MAuthReply: the method that the monitor chose; cephx: its challenge
    →  MAuth protocol 2: the proof                                            cephx only
    ←  MAuthReply: tickets                                                    cephx only
*/
import { AuthError, AuthMethod } from '@cephwire/auth'
import { CodecError } from '@cephwire/codec'
import { checkOptions } from '@cephwire/internal'
import { auth, authReply, decodeFront, encodeMessage } from '@cephwire/messages'
import { ConMode, defaultMessengerLimits } from '@cephwire/messenger'
import type { MonAuthenticator } from '@cephwire/auth'
import type { MAuthReply } from '@cephwire/messages'
import type { Connection, Message } from '@cephwire/messenger'

/** What authentication over messages has settled. */
export interface LegacyAuthenticated {
  readonly globalId: bigint
  /** Messages that came in between, in order. */
  readonly early: readonly Message[]
}

export interface LegacyAuthOptions {
  /** Messages that may come before the answers. */
  readonly maxEarly: number
  /** Of the monmap that is known; 0 for none. A newer one comes by itself. */
  readonly monmapEpoch: number
  /** Reports progress: MAUTH, then MAUTH_MORE when the monitor has the proof of the key. */
  readonly onPhase?: ((phase: string) => void) | undefined
}

/**
 * @throws AuthError when the monitor refuses or its answer is invalid; the error that ends the connection
 */
export async function authenticateLegacy(
  connection: Connection,
  messages: AsyncIterator<Message>,
  authenticator: MonAuthenticator,
  options: LegacyAuthOptions
): Promise<LegacyAuthenticated> {
  checkOptions(options, { maxEarly: 'size', monmapEpoch: 'size', onPhase: 'function' }, 'authenticateLegacy')
  const { maxEarly, monmapEpoch, onPhase } = options
  const early: Message[] = []
  // The messenger cannot apply its limit: on msgr1 it does not know when the peer has proved that it knows the key.
  const { maxPreAuthBytes } = defaultMessengerLimits
  let receivedBytes = 0
  const send = (protocol: number, authPayload: Uint8Array): void =>
    connection.send(encodeMessage(auth, { version: 0n, protocol, authPayload, monmapEpoch }))
  const reply = async (): Promise<MAuthReply> => {
    for (;;) {
      const next = await messages.next()
      if (next.done === true) throw new AuthError('The connection was closed during authentication')
      const message = next.value
      receivedBytes += message.front.length + message.middle.length + message.data.length
      if (receivedBytes > maxPreAuthBytes) {
        throw new AuthError(`The monitor sent more than ${maxPreAuthBytes} bytes before authentication`)
      }
      if (message.type === authReply.type) return checkReply(decodeReply(message), authenticator)
      if (early.push(message) > maxEarly) throw new AuthError('The monitor sends everything but an answer to MAuth')
    }
  }
  onPhase?.('MAUTH')
  send(AuthMethod.Unknown, authenticator.hello())
  let answer = await reply()
  if (authenticator.method === AuthMethod.Cephx) {
    send(AuthMethod.Cephx, authenticator.more(answer.resultBl))
    onPhase?.('MAUTH_MORE')
    answer = await reply()
  }
  authenticator.done(answer.resultBl, { globalId: answer.globalId, conMode: ConMode.Crc })
  return { globalId: answer.globalId, early }
}

function decodeReply(message: Message): MAuthReply {
  try {
    return decodeFront(authReply, message)
  } catch (cause) {
    if (cause instanceof CodecError) throw new AuthError('The answer to MAuth does not decode', { cause })
    throw cause
  }
}

function checkReply(reply: MAuthReply, authenticator: MonAuthenticator): MAuthReply {
  // A refusal that comes with an answer to the key means that the key is right.
  const keyProven = reply.resultBl.length > 0
  if (reply.result < 0) throw authenticator.refused({ method: authenticator.method, result: reply.result, keyProven })
  // Other clients took a positive result for a length (CVE-2026-46119).
  if (reply.result > 0) throw new AuthError(`The monitor answers MAuth with result ${reply.result}`)
  if (reply.protocol !== authenticator.method) {
    throw new AuthError(`The monitor answers MAuth with method ${reply.protocol}, asked was ${authenticator.method}`)
  }
  return reply
}
