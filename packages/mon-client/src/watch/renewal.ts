import { setTimer } from '@cephwire/internal'
import { decodeFront, monSubscribeAck } from '@cephwire/messages'
import type { Clock, Message } from '@cephwire/messenger'

/**
 * Renews subscriptions after half of the interval that an MMonSubscribeAck states. Monitors send that message only to
 * clients without the feature MON_STATEFUL_SUB.
 */
export class SubscriptionRenewal {
  readonly #clock: Clock
  readonly #minIntervalMs: number
  readonly #renew: () => void
  /** When the oldest unacknowledged MMonSubscribe was sent. */
  #sentAt: number | undefined
  #cancel = (): void => undefined

  constructor(clock: Clock, minIntervalMs: number, renew: () => void) {
    this.#clock = clock
    this.#minIntervalMs = minIntervalMs
    this.#renew = renew
  }

  /** Notes that an MMonSubscribe was sent. */
  sent(): void {
    this.#sentAt ??= this.#clock.now()
  }

  /**
   * Takes an MMonSubscribeAck.
   *
   * @returns false if no acknowledgement was due
   * @throws CodecError
   */
  acknowledged(message: Message): boolean {
    const { interval } = decodeFront(monSubscribeAck, message)
    if (this.#sentAt === undefined) return false
    this.#renewAt(this.#sentAt + Math.max(Math.floor(interval / 2) * 1000, this.#minIntervalMs))
    this.#sentAt = undefined
    return true
  }

  #renewAt(time: number): void {
    this.#cancel()
    this.#cancel = setTimer(this.#clock, time - this.#clock.now(), () => {
      // A clock may wake too early: the system's cannot sleep for longer than 24 days.
      if (this.#clock.now() < time) this.#renewAt(time)
      else this.#renew()
    })
  }

  sessionEnded(): void {
    this.#sentAt = undefined
    this.#cancel()
  }
}
