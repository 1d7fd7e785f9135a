import { decodeFront, monGetMap, monSubscribe, SubscribeFlag } from '@cephwire/messages'
import { Subscriptions } from '../../src/watch/subscriptions.js'
import { received } from './monmaps.js'
import type { Clock, OutgoingMessage } from '@cephwire/messenger'

/** What an MMonSubscribe asks for: `osdmap 3 once`. */
export const subscriptionsIn = (message: OutgoingMessage): string[] =>
  [...decodeFront(monSubscribe, received(message)).what].map(
    ([name, { start, flags }]) => `${name} ${start}${flags === SubscribeFlag.Onetime ? ' once' : ''}`
  )

/** A main session with a monitor that answers only barriers, and the subscriptions on it. */
export class SubscribedSession {
  state: 'have_session' | 'hunting' = 'have_session'
  /** What it was asked for. */
  sent: string[] = []
  readonly subscriptions: Subscriptions
  #barriers = 0

  constructor(clock: Clock) {
    const never = (): Promise<never> => new Promise(() => undefined)
    const dedicatedSessions = { currentVersion: never, open: never }
    this.subscriptions = new Subscriptions(this, { clock, minRenewalMs: 10_000, dedicatedSessions })
  }

  send(message: OutgoingMessage): boolean {
    if (this.state !== 'have_session') return false
    if (message.type === monGetMap.type) this.#barriers++
    else this.sent.push(...subscriptionsIn(message))
    return true
  }

  /** Answers all barriers, and returns the value. */
  passBarriers<T>(value: T): T {
    for (; this.#barriers > 0; this.#barriers--) this.subscriptions.monMapReceived()
    return value
  }
}
