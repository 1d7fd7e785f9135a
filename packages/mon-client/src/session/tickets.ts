import { AuthError, AuthMethod, ServiceId } from '@cephwire/auth'
import { setTimer } from '@cephwire/internal'
import { auth, authReply, decodeFront, encodeMessage } from '@cephwire/messages'
import { Waiters } from '../abort.js'
import { publishTickets } from '../diagnostics.js'
import { MonSessionError } from '../errors.js'
import type { CephxAuthenticator, CryptoKey, TicketStore } from '@cephwire/auth'
import type { Clock, Message } from '@cephwire/messenger'
import type { Credentials } from '../config/credentials.js'
import type { SessionKeeper } from './keeper.js'
import type { MonSession } from './mon-session.js'
import type { MonMapKeeper } from './monmap.js'

interface Renewing {
  readonly authenticator: CephxAuthenticator
  readonly tickets: TicketStore
  /** With which the session was authenticated. */
  readonly key: CryptoKey | undefined
  /** Forgets when the next ticket is due. */
  cancel: () => void
  /** One MAuth is under way: there is never a second, unless its answer was lost. */
  pending: boolean
  /** Forgets that its answer may be lost. */
  giveUp: () => void
  /** Services got new keys since it was sent: its answer may bring tickets for the old ones. */
  outdated: boolean
  /** Woken by the answer to it, and by the end of the session. */
  readonly waiters: Waiters
  /** Services whose tickets the MAuth under way demands. */
  demanded: readonly ServiceId[]
  /** Those that the next has to demand. */
  readonly wanted: Set<ServiceId>
  /** How often a demand for each has been answered. */
  readonly answers: Map<ServiceId, number>
  /** Milliseconds, by the clock: when the next may be sent that demands something. */
  nextDemand: number
}

/** Milliseconds from one MAuth that demands something to the next. */
const DEMAND_INTERVAL = 1000
/** Milliseconds after which an answer is taken for lost. */
const PATIENCE = 10_000

/**
 * Renews tickets on the live session after 3/4 of their lives, and gets tickets on demand. It asks one question at a time,
 * and demands something once a second at most.
 */
export class TicketRenewal {
  readonly #session: Pick<SessionKeeper, 'send' | 'reopen'>
  readonly #monmap: Pick<MonMapKeeper, 'epoch'>
  readonly #clock: Clock
  readonly #credentials: Pick<Credentials, 'key' | 'renew'> | undefined
  #renewing: Renewing | undefined

  /**
   * @param monmap a monitor with a newer one sends it along
   * @param credentials which may have another key by the time that monitors refuse the one of the session
   */
  constructor(
    session: Pick<SessionKeeper, 'send' | 'reopen'>,
    monmap: Pick<MonMapKeeper, 'epoch'>,
    clock: Clock,
    credentials?: Pick<Credentials, 'key' | 'renew'>
  ) {
    this.#credentials = credentials
    this.#session = session
    this.#monmap = monmap
    this.#clock = clock
  }

  sessionOpened({ authenticator, tickets }: Pick<MonSession, 'authenticator' | 'tickets'>): void {
    this.sessionEnded()
    if (tickets === undefined || !('renewal' in authenticator)) return
    const renewing: Renewing = {
      authenticator,
      tickets,
      key: this.#credentials?.key,
      cancel: () => undefined,
      pending: false,
      giveUp: () => undefined,
      outdated: false,
      waiters: new Waiters(),
      demanded: [],
      wanted: new Set(),
      answers: new Map(),
      nextDemand: -Infinity
    }
    this.#renewing = renewing
    this.#schedule(renewing)
  }

  sessionEnded(): void {
    const ended = this.#renewing
    this.#renewing = undefined
    if (ended === undefined) return
    ended.cancel()
    ended.giveUp()
    ended.pending = false
    ended.waiters.wake()
  }

  #schedule(renewing: Renewing): void {
    renewing.cancel()
    const wait = renewing.tickets.nextRenewal(this.#clock.now())
    if (wait === undefined) return
    renewing.cancel = setTimer(this.#clock, wait, () => {
      this.validate()
      if (this.#renewing === renewing) this.#schedule(renewing)
    })
  }

  /** Asks for what is due, unless an answer is still to come. @returns whether something was sent */
  validate(): boolean {
    const renewing = this.#renewing
    if (renewing === undefined) return false
    // An expired ticket cannot renew anything. This happens after the process was stopped for a long time.
    if (renewing.tickets.valid(ServiceId.Auth, this.#clock.now()) === undefined) {
      this.#session.reopen(new MonSessionError('The ticket has expired'))
      return false
    }
    return this.#ask(renewing, [])
  }

  /** The monitors have made new keys for all services: MonMap.authEpoch has grown. */
  servicesHaveNewKeys(): void {
    const renewing = this.#renewing
    if (renewing === undefined) return
    renewing.tickets.forgetServices()
    renewing.outdated = renewing.pending
    this.validate()
  }

  #ask(renewing: Renewing, demanded: readonly ServiceId[]): boolean {
    if (renewing.pending) return false
    const authPayload = renewing.authenticator.renewal(demanded)
    if (authPayload === undefined) return false
    const { epoch: monmapEpoch } = this.#monmap
    const question = encodeMessage(auth, { version: 0n, protocol: AuthMethod.Cephx, authPayload, monmapEpoch })
    renewing.pending = this.#session.send(question)
    if (!renewing.pending) return false
    renewing.demanded = demanded
    renewing.giveUp = setTimer(this.#clock, PATIENCE, () => {
      renewing.pending = false
      renewing.waiters.wake()
      this.validate()
    })
    return true
  }

  /**
   * Asks for the ticket of a service, due or not, and waits for the answer. Calls for the same ticket share one question.
   *
   * @returns whether an answer has come; false when the session has ended, or there is none
   * @throws the signal's reason
   */
  async demand(service: ServiceId, signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted()
    const renewing = this.#renewing
    if (renewing === undefined) return false
    const { tickets, answers, waiters } = renewing
    const ticket = tickets.get(service)
    const answer = answers.get(service)
    if (!renewing.pending || !renewing.demanded.includes(service)) renewing.wanted.add(service)
    while (this.#renewing === renewing) {
      // The answer to another question may have brought it as well.
      const present = tickets.get(service)
      if (answers.get(service) !== answer || (present !== undefined && present !== ticket)) return true
      const pause = renewing.nextDemand - this.#clock.now()
      if (renewing.pending) await waiters.next(signal)
      else if (pause > 0) await this.#clock.sleep(pause, { signal })
      else if (!this.#askForWanted(renewing, service)) return false
    }
    return false
  }

  #askForWanted(renewing: Renewing, service: ServiceId): boolean {
    const demanded = [...renewing.wanted.add(service)]
    renewing.wanted.clear()
    renewing.nextDemand = this.#clock.now() + DEMAND_INTERVAL
    return this.#ask(renewing, demanded)
  }

  /** @returns whether it is the answer that was waited for */
  handle(message: Message): boolean {
    const renewing = this.#renewing
    if (message.type !== authReply.type || renewing?.pending !== true) return false
    renewing.pending = false
    renewing.giveUp()
    const { demanded, outdated } = renewing
    const error = renew(renewing.authenticator, message)
    if (error instanceof RefusedRenewal) void this.#reopenWithOtherKey(renewing)
    if (outdated) {
      renewing.outdated = false
      renewing.tickets.forgetServices()
      if (this.#ask(renewing, demanded)) return true
    }
    for (const service of demanded) renewing.answers.set(service, (renewing.answers.get(service) ?? 0) + 1)
    publishTickets(error)
    // The new tickets are due at another time.
    this.#schedule(renewing)
    renewing.waiters.wake()
    return true
  }

  /** The key may have been changed: a session with the new one gets tickets again. */
  async #reopenWithOtherKey(renewing: Renewing): Promise<void> {
    const hasOther = await this.#credentials?.renew?.(renewing.key, this.#clock.now())
    if (hasOther !== true || this.#renewing !== renewing) return
    this.#session.reopen(new MonSessionError('The key has been changed'))
  }
}

const EACCES = -13

/** The monitor does not accept the key any more. */
class RefusedRenewal extends AuthError {}

/** @returns the error, if there is one. The session goes on until the ticket expires: the next answer may be better */
function renew(authenticator: CephxAuthenticator, message: Message): unknown {
  try {
    const { result, resultBl } = decodeFront(authReply, message)
    const text = `The monitor answers the renewal of tickets with ${result}`
    if (result !== 0) return result === EACCES ? new RefusedRenewal(text) : new AuthError(text)
    authenticator.renewed(resultBl)
    return undefined
  } catch (error) {
    return error
  }
}
