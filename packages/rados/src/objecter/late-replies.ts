/*
  Backpressure from the replies to cancelled reads

  A timeout or an abort frees an op's capacity, but the OSD still sends the reply. Callers that retry on a saturated link would
  add to that backlog without bound, until renewals come too late. Only a late reply shows a backlog: cancelled ops that are stuck
  at the OSD occupy no bandwidth.
*/
import { setTimer } from '@cephwire/internal'
import type { Clock } from '@cephwire/internal'

/** Estimated size of the outstanding late replies from which a session sends only pings and renewals. */
const MAX_BACKLOG_BYTES = 8 * 1024 * 1024
/** Milliseconds without a late reply after which the remaining ops count as stuck or dropped. */
const BACKLOG_TIMEOUT_MS = 5000

/** Estimates the replies to cancelled ops that one connection has yet to deliver. */
export class LateReplies {
  readonly #clock: Clock
  readonly #onDrain: () => void
  /** Sequence numbers by tid, in the order of cancellation. */
  readonly #expected = new Map<bigint, number>()
  #largestBytes = 0
  #cancelTimer: (() => void) | undefined

  /** @param onDrain called when a backlog may have ended */
  constructor(clock: Clock, onDrain: () => void) {
    this.#clock = clock
    this.#onDrain = onDrain
  }

  get hasBacklog(): boolean {
    return this.#expected.size * this.#largestBytes >= MAX_BACKLOG_BYTES
  }

  /** Registers an op that was cancelled after it was sent. */
  expect(tid: bigint, sequence: number): void {
    this.#expected.set(tid, sequence)
  }

  /** Records a reply for which no op waits. */
  recordLateReply(tid: bigint, bytes: number): void {
    const sequence = this.#expected.get(tid)
    if (sequence === undefined) return
    this.#largestBytes = Math.max(this.#largestBytes, bytes)
    this.#cancelTimer?.()
    this.#cancelTimer = setTimer(this.#clock, BACKLOG_TIMEOUT_MS, () => this.clear())
    this.#expected.delete(tid)
    this.#forgetOvertaken(sequence)
  }

  /** Records the reply to an op in flight. */
  recordReply(sequence: number): void {
    if (this.#expected.size > 0) this.#forgetOvertaken(sequence)
  }

  /** Forgets the ops that a reply has overtaken, since they are not waiting for the connection. */
  #forgetOvertaken(sequence: number): void {
    for (const [tid, own] of this.#expected) {
      if (own > sequence) break
      this.#expected.delete(tid)
    }
    if (this.#expected.size === 0) this.clear()
    else if (!this.hasBacklog) this.#onDrain()
  }

  clear(): void {
    this.#expected.clear()
    this.#largestBytes = 0
    this.#cancelTimer?.()
    this.#onDrain()
  }
}
