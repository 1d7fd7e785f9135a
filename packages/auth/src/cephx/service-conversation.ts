/*
  A client with a manager, OSD or MDS, for one connection     src/auth/cephx/CephxAuthorizeHandler.cc

    client                               service
    start   authorizer               →   begin
    more                             ←   CephXAuthorizeChallenge
            authorizer, the answer   →   more
    done                             ←   CephXAuthorizeReply
*/
import { Reader, Writer, entityTypeName } from '@cephwire/codec'
import { systemClock } from '@cephwire/internal'
import { AuthMethod, CephxKeyUsage, Errno } from '../constants.js'
import { randomU64, systemRandom } from '../crypto.js'
import { AuthError, AuthMethodRejectedError, TicketExpiredError } from '../errors.js'
import { CONNECTION_SECRET_BYTES, CRC, SECURE, checkConMode, checkConnectionSecret, hiddenSecrets } from '../secrets.js'
import { buildAuthorizer, verifyAuthorizer } from './authorizer.js'
import { encodeEncrypt, encodeEncryptEncBl, plusOne } from './encryption.js'
import { cephXAuthorizeChallengeCodec, cephXAuthorizeReplyCodec } from './structs.js'
import type { ClientAuthenticator, Clock, ConMode } from '@cephwire/messenger'
import type { AuthStep, ServerAuthenticator } from '@cephwire/messenger/accept'
import type { ServiceId } from '../constants.js'
import type { CryptoKey } from '../crypto-key.js'
import type { RandomBytes } from '../crypto.js'
import type { TicketStore } from '../ticket.js'
import type { Authorizer, VerifiedAuthorizer } from './authorizer.js'
import type { ServiceSecrets } from './key-server.js'
import type { AuthTicket } from './structs.js'

/** With a service, the messenger also signs the messages of msgr1. */
const signing = (sessionKey: CryptoKey): { readonly signMessage: (block: Uint8Array) => Uint8Array } => ({
  signMessage: block => sessionKey.sign(block)
})

export interface CephxServiceInit {
  /** Filled by an authentication with a monitor. */
  readonly tickets: TicketStore
  readonly service: ServiceId
  readonly random?: RandomBytes | undefined
  /** The clock of `tickets`. */
  readonly clock?: Pick<Clock, 'now'> | undefined
}

/**
 * The client: shows the ticket for the service.
 *
 * `start` throws {@link TicketExpiredError} when there is no valid one.
 */
export function cephxService({ tickets, service, random, clock = systemClock }: CephxServiceInit): ClientAuthenticator {
  let begun: { readonly authorizer: Authorizer; readonly sessionKey: CryptoKey } | undefined
  const started = (): NonNullable<typeof begun> => {
    if (begun === undefined) throw new AuthError('The authorizer conversation has not started')
    return begun
  }
  return {
    method: AuthMethod.Cephx,
    start() {
      const ticket = tickets.valid(service, clock.now())
      if (ticket === undefined) throw new TicketExpiredError(service, entityTypeName(service))
      begun = { authorizer: buildAuthorizer(ticket, tickets.globalId, { random }), sessionKey: ticket.sessionKey }
      return begun.authorizer.payload
    },
    more: payload => started().authorizer.addChallenge(payload),
    done(payload, { conMode }) {
      checkConMode(conMode)
      const { authorizer, sessionKey } = started()
      const { connectionSecret } = authorizer.verifyReply(payload)
      const secret = conMode === SECURE ? checkConnectionSecret(connectionSecret) : undefined
      return hiddenSecrets(sessionKey, secret, { ...signing(sessionKey), globalId: tickets.globalId })
    },
    refused: refusal => new AuthMethodRejectedError({ ...refusal, service: entityTypeName(service) })
  }
}

export interface AuthorizerServerInit {
  /** What this daemon is. */
  readonly service: ServiceId
  readonly secrets: ServiceSecrets
  /** Default: secure and crc. */
  readonly modes?: readonly ConMode[] | undefined
  readonly random?: RandomBytes | undefined
}

/** A daemon's side of one connection. */
export interface AuthorizerSession extends ServerAuthenticator {
  /** What the ticket says about the client: name, global_id, caps. Undefined until it is verified. */
  readonly ticket: AuthTicket | undefined
}

/** The service: verifies the ticket that a client shows. */
export function createAuthorizerServer(init: AuthorizerServerInit): AuthorizerSession {
  const { service, secrets, modes = [SECURE, CRC], random = systemRandom } = init
  let conMode: ConMode | undefined
  let challenge: bigint | undefined
  let ticket: AuthTicket | undefined

  const refuse = (result: number): AuthStep => {
    challenge = undefined
    return { kind: 'bad_method', result, allowedMethods: [AuthMethod.Cephx], allowedModes: modes }
  }
  const verify = (payload: Uint8Array): VerifiedAuthorizer | undefined =>
    verifyAuthorizer(new Reader(payload), secrets, service)

  return {
    get ticket() {
      return ticket
    },
    begin({ method, preferredModes, payload }) {
      conMode = preferredModes.find((wanted): wanted is ConMode => modes.some(mode => mode === wanted))
      if (conMode === undefined || method !== AuthMethod.Cephx) return refuse(Errno.OpNotSupp)
      const verified = verify(payload)
      if (verified === undefined) return refuse(Errno.Acces)
      const value = { serverChallenge: (challenge = randomU64(random)) }
      const { sessionKey } = verified.info
      const usage = CephxKeyUsage.AuthorizeChallenge
      return {
        kind: 'more',
        payload: encodeEncryptEncBl(cephXAuthorizeChallengeCodec, value, sessionKey, usage, random)
      }
    },
    more(payload) {
      const verified = verify(payload)
      const expected = challenge === undefined ? undefined : plusOne(challenge)
      challenge = undefined
      if (verified === undefined || conMode === undefined || expected === undefined) return refuse(Errno.Acces)
      const { info, authorize } = verified
      if (authorize.serverChallengePlusOne !== expected) return refuse(Errno.Acces)
      const { sessionKey } = info
      const connectionSecret = random(conMode === SECURE ? CONNECTION_SECRET_BYTES : 0)
      const reply = { noncePlusOne: plusOne(authorize.authorizerNonce), connectionSecret }
      const w = new Writer()
      encodeEncrypt(w, cephXAuthorizeReplyCodec, reply, sessionKey, CephxKeyUsage.AuthorizeReply, random)
      ticket = info.ticket
      const secret = conMode === SECURE ? connectionSecret : undefined
      const hidden = hiddenSecrets(sessionKey, secret, signing(sessionKey))
      return { kind: 'done', globalId: ticket.globalId, conMode, payload: w.finish(), secrets: hidden }
    }
  }
}
