/*
  KEEPALIVE2: the peer answers each one with its stamp. Pings measures these round trips. startKeepalive2 sends them by itself
  and notices a silent peer.
*/
import { utimeFromMillis } from '@cephwire/codec'
import { abortable, setTimer } from '@cephwire/internal'
import { ConnectionFaultError } from './errors.js'
import type { Utime } from '@cephwire/codec'
import type { Clock } from '@cephwire/internal'
import type { ConnectionPlace } from './errors.js'

interface Ping {
  readonly sentAt: number
  readonly resolve: (roundTrip: number) => void
  readonly reject: (error: Error) => void
}

/** KEEPALIVE2 frames that wait for their answers, by stamp. */
export class Pings {
  readonly #clock: Clock
  readonly #waiting = new Map<string, Ping>()
  #lastStamp = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Stamps differ by at least a microsecond, also within one instant of the clock. */
  nextStamp(): Utime {
    this.#lastStamp = Math.max(this.#lastStamp + 0.001, this.#clock.now())
    return utimeFromMillis(this.#lastStamp)
  }

  /**
   * Waits for the answer to `stamp`, which is about to be sent.
   *
   * @returns the round trip in milliseconds
   * @throws the signal's reason, or the error that `end` gets
   */
  wait(stamp: Utime, signal?: AbortSignal): Promise<number> {
    const key = keyOf(stamp)
    return abortable(signal, (resolve, reject) => {
      this.#waiting.set(key, { sentAt: this.#clock.now(), resolve, reject })
      return () => this.#waiting.delete(key)
    })
  }

  /** Takes an answer. @returns the round trip; undefined when nobody waits for its stamp */
  answered(stamp: Utime): number | undefined {
    const key = keyOf(stamp)
    const ping = this.#waiting.get(key)
    if (ping === undefined) return undefined
    this.#waiting.delete(key)
    const roundTrip = this.#clock.now() - ping.sentAt
    ping.resolve(roundTrip)
    return roundTrip
  }

  /** No answers will come any more. @param reason makes the error, if somebody waits */
  end(reason: () => Error): void {
    if (this.#waiting.size === 0) return
    const error = reason()
    for (const ping of this.#waiting.values()) ping.reject(error)
    this.#waiting.clear()
  }
}

const keyOf = ({ sec, nsec }: Utime): string => `${sec}.${nsec}`

/** Milliseconds. */
export interface Keepalive2Options {
  /** Between two KEEPALIVE2. */
  readonly interval: number
  /** A peer that is silent for this long counts as lost. */
  readonly timeout: number
}

/** What keepalive needs of a connection. */
interface Keepalive2Owner {
  readonly place: ConnectionPlace
  /** Sends one. The answer shows in `lastSignOfLife`. */
  sendKeepalive2(): void
  /** When anything was last received, by the clock. */
  lastSignOfLife(): number
  fault(cause: Error): void
}

/** Milliseconds for the peer's answer after this process itself was asleep. */
const GRACE = 2000

/**
 * Sends KEEPALIVE2 at an interval and ends the connection when the peer is silent for too long.
 *
 * @param options are read before each KEEPALIVE2, and may change
 * @returns stops it
 */
export function startKeepalive2(owner: Keepalive2Owner, clock: Clock, options: Keepalive2Options): () => void {
  let stopped = false
  let cancel = (): void => undefined
  const after = (millis: number, next: () => void): void => {
    // What is called in between may have stopped it.
    if (!stopped) cancel = setTimer(clock, millis, () => stopped || next())
  }
  const wait = (millis: number, next: () => void): void => {
    const due = clock.now() + millis
    after(millis, () => {
      // A process that was stopped or blocked has not yet read what came in the meantime.
      if (clock.now() - due > millis) after(GRACE, next)
      else next()
    })
  }
  const ask = (): void => {
    const { interval, timeout } = options
    // A timeout below the interval cannot wait for the next KEEPALIVE2.
    const patience = Math.max(1, Math.min(interval, timeout))
    const asked = clock.now()
    owner.sendKeepalive2()
    wait(patience, () => {
      const last = owner.lastSignOfLife()
      const silence = clock.now() - last
      if (silence >= timeout && last < asked) {
        const text = `Nothing received for ${Math.round(silence)} ms, KEEPALIVE2 unanswered`
        owner.fault(new ConnectionFaultError(text, owner.place))
      } else if (interval > patience) wait(interval - patience, ask)
      else ask()
    })
  }
  wait(Math.max(1, options.interval), ask)
  return () => {
    stopped = true
    cancel()
  }
}
