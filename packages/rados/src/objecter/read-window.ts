/*
  Flow control for reads whose size only the reply reveals, such as those of a whole object

  An OSD holds the replies to all reads in memory, and the replies to pings and renewals queue behind them. The throttle cannot
  charge these reads, so each counts here like the largest recent reply. Earlier replies say little about a new burst, which
  therefore starts with a small window, as in TCP's slow start.
*/

/** Number of reads that a burst may send before its first reply. */
const INITIAL_WINDOW = 64
/** Number of reads by which each reply widens the window. */
const WINDOW_STEP = 4
/** Factor by which each smaller reply lowers the expected size. */
const SIZE_DECAY = 0.9

/** An OSD session, as seen by the window. */
interface Sender {
  /** Schedules another attempt to send the queued ops. */
  resume(): void
}

/** Limits the unsized reads in flight. Each session may always use an equal share, so a stuck OSD does not stop the others. */
export class ReadWindow {
  readonly #maxBytes: number
  /** Number of reads in flight, for each session that has any. */
  readonly #counts = new Map<Sender, number>()
  readonly #waiting = new Set<Sender>()
  #total = 0
  #window = INITIAL_WINDOW
  #expectedBytes = 0

  /** @param maxBytes limit of the expected replies; 0 for no limit */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Acquires capacity for one read. If the window is full, returns false and resumes the session after a release. */
  tryAcquire(sender: Sender): boolean {
    const count = this.#counts.get(sender) ?? 0
    if (this.#total >= this.#limit && count * this.#counts.size >= this.#limit) {
      this.#waiting.add(sender)
      return false
    }
    this.#counts.set(sender, count + 1)
    this.#total++
    return true
  }

  /** Records the size of a reply, before its read is released. */
  recordReply(bytes: number): void {
    this.#expectedBytes = Math.max(bytes, Math.floor(this.#expectedBytes * SIZE_DECAY))
    this.#window += WINDOW_STEP
  }

  release(sender: Sender): void {
    const count = this.#counts.get(sender)! - 1
    if (count === 0) this.#counts.delete(sender)
    else this.#counts.set(sender, count)
    this.#total--
    this.#window = Math.max(INITIAL_WINDOW, Math.min(this.#window, 2 * this.#total))
    if (this.#waiting.delete(sender)) sender.resume()
    if (this.#total >= this.#limit) return
    for (const other of this.#waiting) other.resume()
    this.#waiting.clear()
  }

  get #limit(): number {
    if (this.#maxBytes === 0) return Infinity
    return Math.min(this.#window, Math.max(1, Math.floor(this.#maxBytes / this.#expectedBytes)))
  }
}
