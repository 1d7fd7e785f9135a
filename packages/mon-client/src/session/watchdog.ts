import { setTimer } from '@cephwire/internal'
import type { Clock, Connection } from '@cephwire/messenger'

/**
 * Time without incoming traffic, while requests are pending, after which the client sends a keepalive to test the
 * monitor.
 */
const PROBE_INTERVAL_MS = 750
/**
 * Maximum interval between the watchdog's keepalives. The interval doubles while the monitor acks them but requests
 * stay pending.
 */
const MAX_PROBE_INTERVAL_MS = 6000
/** Time allowed for the keepalive ack. The monitor's messenger acks even while the monitor itself is busy. */
const ACK_TIMEOUT_MS = 750
/**
 * Minimum message size for which the watchdog extends its deadline by the transmission time. No reply can arrive while
 * the message is still being transmitted.
 */
const LARGE_MESSAGE_BYTES = 8192
/** Lowest expected link throughput, in bytes per millisecond. */
const MIN_BYTES_PER_MS = 16

/** Time without any message after which the monitor is probed with a request. */
const IDLE_PROBE_DELAY_MS = 20_000
/** Time allowed for the reply to a probe request before the monitor is considered hung. */
export const HANG_TIMEOUT_MS = 15_000

/** The members of the session's connection that the watchdog uses. */
type WatchedConnection = Pick<Connection, 'lastActivity' | 'keepalive2'>

interface WatchdogOwner {
  readonly clock: Clock
  /** Returns whether any request is waiting for a reply. */
  readonly hasPendingRequests: () => boolean
  /** Hunts for another monitor until the signal is aborted, and fails over if a session opens. */
  readonly failOver: (signal: AbortSignal) => Promise<void>
}

/** Internal abort reason for cancelling a failover. Never reaches the caller. */
export const FAILOVER_CANCELLED = new Error('The monitor replied, or its session ended')

/**
 * Detects a dead monitor whose TCP connection is still open, because its process was stopped or the network was
 * partitioned. Detection normally takes under two seconds. For a request that has been pending for longer, it takes
 * about as long as the request has already waited, up to eight seconds.
 *
 * The watchdog runs only while requests are pending. An idle session relies on the connection's keepalive and on
 * untilHung().
 */
export class Watchdog {
  readonly #owner: WatchdogOwner
  /** The connection being watched. Undefined while the watchdog is idle. */
  #connection: WatchedConnection | undefined
  #cancel = (): void => undefined
  #failover: AbortController | undefined
  /** Clock time by which all large messages will have been transmitted, at the lowest expected throughput. */
  #transmittedBy = 0

  constructor(owner: WatchdogOwner) {
    this.#owner = owner
  }

  /**
   * Records that a message which may get a reply was sent, and starts watching the connection.
   * @param bytes size of the message
   */
  sent(connection: WatchedConnection, bytes = 0): void {
    const now = this.#owner.clock.now()
    if (this.#connection !== connection) {
      this.sessionEnded()
      this.#connection = connection
      this.#watch(connection, now)
    }
    if (bytes < LARGE_MESSAGE_BYTES) return
    const transmittedBy = Math.max(this.#transmittedBy, now) + bytes / MIN_BYTES_PER_MS
    this.#transmittedBy = transmittedBy
    // The keepalive ack confirms that everything sent before it has arrived.
    const acked = (): void => {
      if (this.#transmittedBy === transmittedBy) this.#transmittedBy = 0
    }
    connection.keepalive2().then(acked, () => undefined)
  }

  sessionEnded(): void {
    this.#connection = undefined
    this.#cancel()
    this.#failover?.abort(FAILOVER_CANCELLED)
    this.#failover = undefined
    this.#transmittedBy = 0
  }

  /**
   * Schedules the next inactivity check.
   *
   * @param since time of the request or of the last probe; earlier inactivity is ignored
   */
  #watch(connection: WatchedConnection, since: number, interval = PROBE_INTERVAL_MS): void {
    const { clock } = this.#owner
    const due = (): number => Math.max(connection.lastActivity, since, this.#transmittedBy) + interval
    this.#after(Math.min(PROBE_INTERVAL_MS, due() - clock.now()), () => {
      if (!this.#owner.hasPendingRequests()) this.#connection = undefined
      else if (connection.lastActivity > since) this.#watch(connection, connection.lastActivity)
      else if (due() > clock.now()) this.#watch(connection, since, interval)
      else this.#probe(connection, interval)
    })
  }

  #probe(connection: WatchedConnection, interval: number): void {
    const probedAt = this.#owner.clock.now()
    let acked = false
    connection.keepalive2().then(
      () => {
        acked = true
        this.#failover?.abort(FAILOVER_CANCELLED)
      },
      () => undefined
    )
    this.#after(ACK_TIMEOUT_MS, () => {
      const isAlive = acked || Math.max(connection.lastActivity, this.#transmittedBy) >= probedAt
      if (isAlive) this.#watch(connection, this.#owner.clock.now(), Math.min(2 * interval, MAX_PROBE_INTERVAL_MS))
      else void this.#startFailover(connection)
    })
  }

  async #startFailover(connection: WatchedConnection): Promise<void> {
    this.#failover = new AbortController()
    await this.#owner.failOver(this.#failover.signal).catch(() => undefined)
    if (this.#connection === connection) this.#watch(connection, this.#owner.clock.now())
  }

  #after(millis: number, then: () => void): void {
    const { clock } = this.#owner
    const due = clock.now() + millis
    this.#cancel = setTimer(clock, millis, () => {
      // The timer fired late: a suspended or busy process has not yet read the data that arrived meanwhile.
      if (clock.now() - due > ACK_TIMEOUT_MS / 2) this.#cancel = setTimer(clock, ACK_TIMEOUT_MS, then)
      else then()
    })
  }
}

/**
 * Resolves when a monitor has stopped replying although its messenger still acks keepalives, for example because its
 * disk hangs.
 *
 * @param lastMessage returns the clock time of the last message received
 * @param probe sends a request that every monitor replies to, regardless of caps
 * @throws the signal's reason if it is aborted
 */
export async function untilHung(
  clock: Clock,
  lastMessage: () => number,
  probe: () => void,
  signal: AbortSignal
): Promise<void> {
  for (;;) {
    const last = lastMessage()
    await clock.sleep(last + IDLE_PROBE_DELAY_MS - clock.now(), { signal })
    if (lastMessage() > last) continue
    const probedAt = clock.now()
    probe()
    await clock.sleep(HANG_TIMEOUT_MS, { signal })
    // The timer fired late: a suspended or busy process has not yet read the data that arrived meanwhile.
    const isLate = clock.now() - probedAt > HANG_TIMEOUT_MS + ACK_TIMEOUT_MS / 2
    if (isLate) await clock.sleep(ACK_TIMEOUT_MS, { signal })
    if (lastMessage() < probedAt) return
  }
}
