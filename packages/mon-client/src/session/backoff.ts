import type { Clock } from '@cephwire/messenger'
import type { HuntingOptions } from '../options.js'
import type { RandomNumber } from './targets.js'

/** Below, rounds would follow each other without a pause. */
const LEAST_MULTIPLE = 0.1
/** Milliseconds after a broken connection in which others are likely to break, too. */
const UNREST = 30_000
/**
 * Between tries the client waits for this part of the time that has passed since a session did any good. So it tries
 * often while a short fault may be over at any moment (40 times in the first five seconds), and seldom in a long one.
 */
const PART = 1 / 10
/** Short sessions in a row that have brought answers, and that no rest follows. */
const ANSWERED = 20
/** The rest after more of them, if connections do not break otherwise: then it is the monitor that ends them. */
const REST = 50
/** The same after two sessions in a row without an answer: one may be bad luck. Each rest is twice as long as the last. */
const REST_IN_VAIN = 200
/** The shortest pause before monitors are tried again whose connections broke. */
const SHORTEST_PAUSE = 25
/** The same before the first session: a host that hangs up may be no monitor at all. */
const SHORTEST_PAUSE_WITH_STRANGERS = 250
const LONGEST_PAUSE = 500
/** However long monitors are away, this is how soon their return is noticed. */
const LONGEST_ABSENCE = 4500

/**
 * How long to wait while hunting. For silent monitors that is the hunting interval times a multiple, which grows with each
 * round, from the second hunt on, and shrinks with the time that a session lasts, once and then once in each interval of
 * keepalives. What breaks or is away is tried again sooner.
 */
export class Backoff {
  readonly #options: Readonly<Required<HuntingOptions>>
  readonly #clock: Pick<Clock, 'now'>
  readonly #healthy: number
  readonly #least: number
  readonly #random: RandomNumber
  #jitter = 1
  #multiple: number
  #opened: number | undefined
  #hadSession = false
  /** When a session was lost that had answered something, or had lasted. */
  #goodUntil: number
  #brokeAt = -Infinity
  #shortSessions = 0
  /** Whether the last session that was lost had brought answers. */
  #wasAnswered = false
  #rest = 0

  /** @param healthy milliseconds of a session that make up for one round: mon_client_ping_interval */
  constructor(
    options: Readonly<Required<HuntingOptions>>,
    clock: Pick<Clock, 'now'>,
    healthy: number,
    random: RandomNumber = () => 0.5
  ) {
    this.#options = options
    this.#random = random
    this.#clock = clock
    this.#goodUntil = clock.now()
    this.#healthy = healthy
    this.#least = Math.max(options.minMultiple, LEAST_MULTIPLE)
    this.#multiple = this.#least
  }

  /** Milliseconds of a round. */
  get interval(): number {
    return this.#options.interval * this.#multiple * this.#jitter
  }

  /**
   * Milliseconds to wait before a hunt: none, unless sessions come and go. A request that makes a monitor close the
   * session is sent again with the next one, which must not turn into a loop at full speed.
   */
  get rest(): number {
    return this.#spread(this.#rest)
  }

  /** Milliseconds until a monitor is tried again whose connection broke. */
  get pause(): number {
    const shortest = this.#hadSession ? SHORTEST_PAUSE : SHORTEST_PAUSE_WITH_STRANGERS
    return this.#spread(Math.min(Math.max(this.#trouble * PART, shortest), LONGEST_PAUSE))
  }

  /** Milliseconds after which monitors that were not there are tried again, at the latest. */
  get absence(): number {
    return LONGEST_ABSENCE * (0.9 + this.#random() / 10)
  }

  /** So that clients that have lost the same monitor do not come back all at once. */
  #spread(millis: number): number {
    return millis === 0 ? 0 : millis * (0.5 + this.#random())
  }

  /**
   * Before the first round, and after each wait: rounds that follow at once keep the interval. The first hunt of all does not
   * back off.
   *
   * @param grow false if no monitor of the last round was silent: they were away, or their connections broke
   */
  round(grow = true): void {
    const { backoff, maxMultiple, jitter } = this.#options
    this.#jitter = 1 + jitter * (2 * this.#random() - 1)
    if (!this.#hadSession || !grow) return
    this.#multiple = Math.min(this.#multiple * backoff, Math.max(maxMultiple, this.#least))
  }

  /** @param smoothly false if connections broke before this session: then sessions end by themselves, too */
  sessionOpened(smoothly = true): void {
    if (!smoothly) this.#brokeAt = this.#clock.now()
    this.#hadSession = true
    this.#opened = this.#clock.now()
  }

  /**
   * The time that it lasted makes the next hunt quicker.
   *
   * @param answered whether it has brought answers
   */
  sessionLost(answered = false): void {
    const { interval, backoff } = this.#options
    const now = this.#clock.now()
    const lasted = now - (this.#opened ?? now)
    this.#opened = undefined
    const short = lasted < interval
    if (!short || answered) this.#goodUntil = now
    this.#shortSessions = short ? this.#shortSessions + 1 : 0
    this.#rest = this.#shortSessions < 2 ? 0 : Math.min(this.#restAfter(answered || this.#wasAnswered), interval)
    this.#wasAnswered = answered
    const times = 1 + Math.floor(lasted / this.#healthy)
    this.#multiple = Math.max(this.#multiple / backoff ** times, this.#least)
  }

  #restAfter(answered: boolean): number {
    if (this.#clock.now() - this.#brokeAt <= UNREST) return this.#trouble * PART
    if (answered) return this.#shortSessions > ANSWERED ? REST : 0
    return Math.max(this.#trouble, REST_IN_VAIN)
  }

  /** Milliseconds since a session did any good. */
  get #trouble(): number {
    return this.#clock.now() - this.#goodUntil
  }
}
