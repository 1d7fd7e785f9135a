/*
  A client with a monitor, on one connection     src/auth/cephx/CephxClientHandler.cc; the monitor's half is handler.ts

    start     →  AUTH_REQUEST         entity and global_id
    more      ←  AUTH_REPLY_MORE      CephXServerChallenge
              →  AUTH_REQUEST_MORE    0x0100 CephXAuthenticate: the proof of the key, the old ticket
    done      ←  AUTH_DONE            0x0100 AUTH ticket, connection secret, service tickets
    then, in MAuth messages of the session:
    renewal   →  0x0100 as above, or 0x0200 authorizer for AUTH, CephXServiceTicketRequest
    renewed   ←  0x0100 as above, or 0x0200 service tickets
*/
import { inspect } from 'node:util'
import { Reader, Writer, encode, entityTypeName, formatAuthEntity } from '@cephwire/codec'
import { blob } from '@cephwire/codec/struct'
import { systemClock } from '@cephwire/internal'
import { authRequestCodec, encodeAuthHello } from '../auth-request.js'
import {
  ALL_SERVICES,
  AuthMethod,
  AuthMode,
  CephxKeyUsage,
  CephxRequestType,
  ServiceId,
  serviceMask
} from '../constants.js'
import { ciphers, randomU64, systemRandom } from '../crypto.js'
import { AuthError, AuthMethodRejectedError, TicketExpiredError } from '../errors.js'
import { SECURE, checkConMode, checkConnectionSecret, hiddenSecrets } from '../secrets.js'
import { TicketStore } from '../ticket.js'
import { buildAuthorizer } from './authorizer.js'
import { calcClientServerChallenge, decodeDecrypt } from './encryption.js'
import { openTickets } from './service-tickets.js'
import {
  authReplyRestCodec,
  cephXAuthenticateCodec,
  cephXRequestHeaderCodec,
  cephXResponseHeaderCodec,
  cephXServerChallengeCodec,
  cephXServiceTicketRequestCodec,
  cephXTicketBlobCodec
} from './structs.js'
import type { AuthEntity } from '@cephwire/codec'
import type { AuthBadMethod, AuthDoneResult, AuthSecrets, Clock } from '@cephwire/messenger'
import type { MonAuthenticator } from '../auth-request.js'
import type { CryptoKey } from '../crypto-key.js'
import type { RandomBytes } from '../crypto.js'
import type { AuthRefusal } from '../errors.js'
import type { Ticket } from '../ticket.js'

export interface CephxInit {
  readonly entity: AuthEntity
  readonly key: CryptoKey
  /** The services to get tickets for, besides AUTH. Default: all. */
  readonly wantKeys?: readonly ServiceId[] | undefined
  /** Keeps tickets and global_id from one connection to the next. Default: a new store. */
  readonly tickets?: TicketStore | undefined
  readonly random?: RandomBytes | undefined
  /** A monotonic clock in milliseconds; default: the process's. */
  readonly clock?: Pick<Clock, 'now'> | undefined
}

/** A cephx conversation with one monitor, on one connection. */
export interface CephxAuthenticator extends MonAuthenticator {
  readonly tickets: TicketStore
  /**
   * Payload of the next MAuth (protocol 2) on the authenticated session; undefined when no ticket is missing or due.
   *
   * @param demanded services to ask for in any case
   */
  renewal(demanded?: readonly ServiceId[]): Uint8Array | undefined
  /** Takes the payload of the MAuthReply that answers {@link renewal}. */
  renewed(payload: Uint8Array): void
}

type Phase = 'start' | 'challenge' | 'authenticate' | 'authenticated' | 'renewing' | 'over'

interface AuthReply {
  readonly authTicket: Ticket
  /** Empty when they could not be read. */
  readonly serviceTickets: readonly Ticket[]
  /** Still encrypted; may be empty. */
  readonly sealedConnectionSecret: Uint8Array
}

/** Milliseconds before the ticket of a manager alone is asked for again: a cluster without one does not give it. */
const MGR_PAUSE = 60_000

class CephxClient implements CephxAuthenticator {
  readonly method = AuthMethod.Cephx
  readonly entity: AuthEntity
  readonly tickets: TicketStore
  readonly #key: CryptoKey
  readonly #services: readonly ServiceId[]
  readonly #random: RandomBytes
  readonly #clock: Pick<Clock, 'now'>
  #phase: Phase = 'start'
  /** By the clock: not alone before. */
  #askForMgrAt = 0
  /** The AUTH ticket that the last request for a new one showed: it proves the right to keep the global_id. */
  #oldTicket: Ticket | undefined
  #serverChallenge = 0n
  #renewing: CephxRequestType | undefined

  constructor(init: CephxInit) {
    const { wantKeys = ALL_SERVICES } = init
    serviceMask(wantKeys)
    this.entity = init.entity
    this.tickets = init.tickets ?? new TicketStore()
    this.#key = init.key
    this.#services = [...new Set<ServiceId>([ServiceId.Auth, ...wantKeys])]
    this.#random = init.random ?? systemRandom
    this.#clock = init.clock ?? systemClock
  }

  /** Leaves `from`. The conversation is over unless the caller sets the next phase, so any error ends it. */
  #leave(from: Phase, event: string): void {
    const phase = this.#phase
    this.#phase = 'over'
    if (phase !== from) throw outOfOrder(event, phase)
  }

  /** @returns the global_id to ask for */
  #begin(event: string): bigint {
    this.#leave('start', event)
    const reclaim = this.tickets.reclaim(this.#clock.now())
    this.#oldTicket = reclaim?.ticket
    this.#phase = 'challenge'
    return reclaim?.globalId ?? 0n
  }

  start(): Uint8Array {
    return encode(authRequestCodec, { mode: AuthMode.Mon, entity: this.entity, globalId: this.#begin('start') })
  }

  hello(methods: readonly number[] = [this.method]): Uint8Array {
    return encodeAuthHello({ methods, entity: this.entity, globalId: this.#begin('hello') })
  }

  more(payload: Uint8Array): Uint8Array {
    this.#leave('challenge', 'A challenge')
    this.#serverChallenge = cephXServerChallengeCodec.decode(new Reader(payload)).serverChallenge
    const request = this.#authenticate(this.#services)
    this.#phase = 'authenticate'
    return request
  }

  #authenticate(services: readonly ServiceId[]): Uint8Array {
    const clientChallenge = randomU64(this.#random)
    const challenges = { serverChallenge: this.#serverChallenge, clientChallenge }
    const w = request(CephxRequestType.GetAuthSessionKey)
    const authenticate = {
      clientChallenge,
      key: calcClientServerChallenge(this.#key, challenges),
      oldTicket: this.#oldTicket?.blob ?? cephXTicketBlobCodec.zero,
      otherKeys: serviceMask(services)
    }
    cephXAuthenticateCodec.encode(w, authenticate, 0n)
    return w.finish()
  }

  done(payload: Uint8Array, { globalId, conMode }: AuthDoneResult): AuthSecrets {
    this.#leave('authenticate', 'An end of authentication')
    if (globalId === 0n) throw new AuthError('The monitor gave global_id 0')
    checkConMode(conMode)
    const { authTicket, serviceTickets, sealedConnectionSecret } = this.#openAuthReply(payload)
    const { sessionKey } = authTicket
    const secret = conMode === SECURE ? openConnectionSecret(sealedConnectionSecret, sessionKey) : undefined
    this.tickets.authenticated(globalId, [authTicket, ...serviceTickets])
    this.#phase = 'authenticated'
    return hiddenSecrets(sessionKey, secret)
  }

  #openAuthReply(payload: Uint8Array): AuthReply {
    const now = this.#clock.now()
    const r = replyTo(CephxRequestType.GetAuthSessionKey, payload)
    const tickets = openTickets(r, { key: this.#key, oldSessionKey: this.#oldTicket?.sessionKey }, now)
    const authTicket = tickets.get(ServiceId.Auth)
    if (authTicket === undefined) throw new AuthError('The reply has no AUTH ticket')
    const { connectionSecret, extraTickets } = authReplyRestCodec.decode(r)
    return {
      authTicket,
      serviceTickets: openServiceTickets(extraTickets, authTicket.sessionKey, now),
      sealedConnectionSecret: connectionSecret
    }
  }

  refused(refusal: AuthBadMethod | AuthRefusal): AuthMethodRejectedError {
    this.#phase = 'over'
    const reclaim = this.#oldTicket !== undefined
    if (this.#oldTicket !== undefined) this.tickets.refused(this.#oldTicket)
    const keyType = ciphers.get(this.#key.type)?.name
    return new AuthMethodRejectedError({ ...refusal, entity: formatAuthEntity(this.entity), reclaim, keyType })
  }

  renewal(demanded: readonly ServiceId[] = []): Uint8Array | undefined {
    const phase = this.#phase
    if (phase !== 'authenticated' && phase !== 'renewing') throw outOfOrder('renewal', phase)
    const now = this.#clock.now()
    const due = [...new Set([...this.tickets.needsRenewal(now, this.#services), ...demanded])]
    const skipsMgr = now < this.#askForMgrAt || this.tickets.valid(ServiceId.Mgr, now) === undefined
    if (demanded.length === 0 && due.every(service => service === ServiceId.Mgr && skipsMgr)) return undefined
    this.#askForMgrAt = now + MGR_PAUSE
    this.#phase = 'renewing'
    const authTicket = this.tickets.valid(ServiceId.Auth, now)
    if (due.includes(ServiceId.Auth) || authTicket === undefined) {
      this.#renewing = CephxRequestType.GetAuthSessionKey
      this.#oldTicket = authTicket
      return this.#authenticate(due)
    }
    this.#renewing = CephxRequestType.GetPrincipalSessionKey
    const w = request(this.#renewing)
    w.bytes(buildAuthorizer(authTicket, this.tickets.globalId, { random: this.#random }).payload)
    cephXServiceTicketRequestCodec.encode(w, { keys: serviceMask(due) & ~ServiceId.Auth }, 0n)
    return w.finish()
  }

  renewed(payload: Uint8Array): void {
    if (this.#phase !== 'renewing') throw outOfOrder('renewed', this.#phase)
    // Even if the reply is bad, the session and its tickets are as good as before.
    this.#phase = 'authenticated'
    if (this.#renewing === CephxRequestType.GetAuthSessionKey) {
      const { authTicket, serviceTickets } = this.#openAuthReply(payload)
      this.tickets.add([authTicket, ...serviceTickets])
      return
    }
    const authTicket = this.tickets.get(ServiceId.Auth)
    if (authTicket === undefined) throw new TicketExpiredError(ServiceId.Auth, entityTypeName(ServiceId.Auth))
    const r = replyTo(CephxRequestType.GetPrincipalSessionKey, payload)
    this.tickets.add(openTickets(r, { key: authTicket.sessionKey }, this.#clock.now()).values())
  }

  toString(): string {
    return `Cephx(${formatAuthEntity(this.entity)}, ${this.#phase})`
  }

  toJSON(): unknown {
    return { method: 'cephx', entity: formatAuthEntity(this.entity), phase: this.#phase }
  }

  [inspect.custom](): string {
    return this.toString()
  }
}

const outOfOrder = (event: string, phase: Phase): AuthError =>
  new AuthError(`${event} out of order: the cephx conversation is at "${phase}"`)

function request(requestType: CephxRequestType): Writer {
  const w = new Writer()
  cephXRequestHeaderCodec.encode(w, { requestType }, 0n)
  return w
}

/** A Reader behind the header of a reply that is good. */
function replyTo(expected: CephxRequestType, payload: Uint8Array): Reader {
  const r = new Reader(payload)
  const { requestType, status } = cephXResponseHeaderCodec.decode(r)
  if (requestType !== expected) r.fail(`An answer to cephx request ${requestType}, not to ${expected}`)
  if (status !== 0) throw new AuthMethodRejectedError({ method: AuthMethod.Cephx, result: status })
  return r
}

/** The session works without service tickets, and can ask for them again. So unreadable ones count as missing. */
function openServiceTickets(bytes: Uint8Array, key: CryptoKey, now: number): readonly Ticket[] {
  try {
    return bytes.length === 0 ? [] : [...openTickets(new Reader(bytes), { key }, now).values()]
  } catch {
    return []
  }
}

function openConnectionSecret(sealed: Uint8Array, key: CryptoKey): Uint8Array {
  if (sealed.length === 0) return checkConnectionSecret(undefined)
  const usage = CephxKeyUsage.AuthConnectionSecret
  return checkConnectionSecret(decodeDecrypt(new Reader(sealed), blob, key, usage, 'Connection secret'))
}

/**
 * CEPH_AUTH_CEPHX with a monitor, for one connection.
 *
 * To race several connections, give each a `tickets.clone()` and keep the winner's.
 *
 * @throws AuthError when `wantKeys` has something that takes no tickets
 */
export function cephx(init: CephxInit): CephxAuthenticator {
  return new CephxClient(init)
}
