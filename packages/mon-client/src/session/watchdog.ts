import { setTimer } from '@cephwire/internal'
import type { Clock, Connection } from '@cephwire/messenger'

/** Milliseconds without a sign of life, while somebody waits for an answer, after which the monitor is asked for one. */
const SILENCE = 750
/** The same for one that answers such questions, and still owes the answer: each silence is twice as long as the last. */
const LONGEST_SILENCE = 6000
/** Milliseconds that it has to give one. Its messenger answers even while the monitor itself is busy. */
const PATIENCE = 750
/** A message from this size on may be on its way for some time, in which no answer can come. */
const LARGE_BYTES = 8192
/** Bytes that go out in a millisecond on the slowest line that is expected. */
const SLOWEST = 16

/** Milliseconds without a message after which the monitor is asked for one. */
const QUIET = 20_000
/** Milliseconds that it has to send it. */
const HANGING = 15_000

/** The connection of a session. */
type Watched = Pick<Connection, 'lastSignOfLife' | 'keepalive2'>

interface WatchdogOwner {
  readonly clock: Clock
  /** Whether somebody waits for an answer. */
  readonly waits: () => boolean
  /** Looks for another monitor, until the signal, and ends the present session when there is one. */
  readonly replace: (signal: AbortSignal) => Promise<void>
}

/** Nobody sees it. */
export const OVER = new Error('The monitor has answered, or its session has ended')

/**
 * Notices within two seconds that a monitor is dead though its connection lives: it was stopped, or cut off without a word.
 * Where somebody has waited longer for it, that takes as long again, and eight seconds at most.
 * Only monitors that owe an answer are watched. For the others the keepalive of the connection is enough, and untilHung().
 */
export class Watchdog {
  readonly #owner: WatchdogOwner
  /** Whose signs of life are looked for at present. */
  #connection: Watched | undefined
  #cancel = (): void => undefined
  #search: AbortController | undefined
  /** By the clock: when all large messages have arrived, on the slowest line. */
  #arrived = 0

  constructor(owner: WatchdogOwner) {
    this.#owner = owner
  }

  /** Something was sent that may have an answer. */
  sent(connection: Watched, bytes = 0): void {
    const now = this.#owner.clock.now()
    if (this.#connection !== connection) {
      this.sessionEnded()
      this.#connection = connection
      this.#watch(connection, now)
    }
    if (bytes < LARGE_BYTES) return
    const arrived = Math.max(this.#arrived, now) + bytes / SLOWEST
    this.#arrived = arrived
    // Its answer says that everything in front of it has arrived.
    const answered = (): void => {
      if (this.#arrived === arrived) this.#arrived = 0
    }
    connection.keepalive2().then(answered, () => undefined)
  }

  sessionEnded(): void {
    this.#connection = undefined
    this.#cancel()
    this.#search?.abort(OVER)
    this.#search = undefined
    this.#arrived = 0
  }

  /** @param since when the monitor began to owe an answer, or was last asked: a silence before that means nothing */
  #watch(connection: Watched, since: number, silence = SILENCE): void {
    const { clock } = this.#owner
    const due = (): number => Math.max(connection.lastSignOfLife, since, this.#arrived) + silence
    this.#after(Math.min(SILENCE, due() - clock.now()), () => {
      if (!this.#owner.waits()) this.#connection = undefined
      else if (connection.lastSignOfLife > since) this.#watch(connection, connection.lastSignOfLife)
      else if (due() > clock.now()) this.#watch(connection, since, silence)
      else this.#ask(connection, silence)
    })
  }

  #ask(connection: Watched, silence: number): void {
    const asked = this.#owner.clock.now()
    let answered = false
    connection.keepalive2().then(
      () => {
        answered = true
        this.#search?.abort(OVER)
      },
      () => undefined
    )
    this.#after(PATIENCE, () => {
      const lives = answered || Math.max(connection.lastSignOfLife, this.#arrived) >= asked
      if (lives) this.#watch(connection, this.#owner.clock.now(), Math.min(2 * silence, LONGEST_SILENCE))
      else void this.#replace(connection)
    })
  }

  async #replace(connection: Watched): Promise<void> {
    this.#search = new AbortController()
    await this.#owner.replace(this.#search.signal).catch(() => undefined)
    if (this.#connection === connection) this.#watch(connection, this.#owner.clock.now())
  }

  #after(millis: number, then: () => void): void {
    const { clock } = this.#owner
    const due = clock.now() + millis
    this.#cancel = setTimer(clock, millis, () => {
      // A process that was stopped or busy has not yet read what came in the meantime.
      if (clock.now() - due > PATIENCE / 2) this.#after(PATIENCE, then)
      else then()
    })
  }
}

/**
 * Resolves when a monitor answers nothing any more though its messenger lives, which answers keepalives: its disk hangs, say.
 *
 * @param lastMessage when the last message came, by the clock
 * @param ask for a message that every monitor sends to every client
 * @throws the signal's reason
 */
export async function untilHung(
  clock: Clock,
  lastMessage: () => number,
  ask: () => void,
  signal: AbortSignal
): Promise<void> {
  for (;;) {
    const last = lastMessage()
    await clock.sleep(last + QUIET - clock.now(), { signal })
    if (lastMessage() > last) continue
    const asked = clock.now()
    ask()
    await clock.sleep(HANGING, { signal })
    // A process that was stopped or busy has not yet read what came in the meantime.
    const isLate = clock.now() - asked > HANGING + PATIENCE / 2
    if (lastMessage() < asked && !isLate) return
  }
}
