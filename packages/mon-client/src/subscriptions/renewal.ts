import { setTimer } from '@cephwire/internal'
import { decodeFront, MMonSubscribeAck } from '@cephwire/messages'
import type { Clock, Message } from '@cephwire/messenger'

/**
 * Renews subscriptions after half of the interval that an MMonSubscribeAck states. Monitors send that message only to
 * clients without the feature MON_STATEFUL_SUB.
 */
export class SubscriptionRenewal {
  readonly #clock: Clock
  readonly #minIntervalMs: number
  readonly #renew: () => void
  /** Clock time at which the oldest unacknowledged MMonSubscribe was sent. */
  #sentAt: number | undefined
  #cancel = (): void => undefined

  constructor(clock: Clock, minIntervalMs: number, renew: () => void) {
    this.#clock = clock
    this.#minIntervalMs = minIntervalMs
    this.#renew = renew
  }

  /** Records that an MMonSubscribe was sent. */
  sent(): void {
    this.#sentAt ??= this.#clock.now()
  }

  /**
   * Handles an MMonSubscribeAck and schedules the next renewal.
   * @returns false if no acknowledgement was expected
   * @throws CodecError
   */
  acknowledged(message: Message): boolean {
    const { interval } = decodeFront(MMonSubscribeAck, message)
    if (this.#sentAt === undefined) return false
    this.#renewAt(this.#sentAt + Math.max(Math.floor(interval / 2) * 1000, this.#minIntervalMs))
    this.#sentAt = undefined
    return true
  }

  #renewAt(time: number): void {
    this.#cancel()
    this.#cancel = setTimer(this.#clock, time - this.#clock.now(), () => {
      // The timer may fire early: the system clock cannot sleep for longer than 24 days.
      if (this.#clock.now() < time) this.#renewAt(time)
      else this.#renew()
    })
  }

  sessionEnded(): void {
    this.#sentAt = undefined
    this.#cancel()
  }
}
