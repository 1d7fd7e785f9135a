/*
  Flow control for reads whose size only the reply reveals, such as those of a whole object

  An OSD holds the replies to all reads in memory, and the replies to pings and renewals queue behind them. The throttle cannot
  charge these reads, so each window keeps an estimate within its share of a second budget. Earlier replies say little about a
  new burst: as in TCP's slow start, a reply vouches only for the next few reads of its window.
*/
import { Multiset } from './multiset.js'

/** Minimum estimate of a reply while a window has no credit: the default object size of RBD, CephFS and RGW. */
const ASSUMED_REPLY_BYTES = 4 * 1024 * 1024
/** Number of waiting reads that each reply lets rely on the expected size. */
const CREDITS_PER_REPLY = 8
/** Factor by which each smaller reply lowers the expected size. */
const SIZE_DECAY = 0.9

/** The fields of an op that a read window uses. */
export interface WindowOp {
  readonly request: { readonly oid: string }
  /** Whether the op is a read whose reply the throttle does not account for. */
  readonly isUnchargedRead: boolean
}

type BudgetUser = Pick<ReadWindow<WindowOp>, 'admitWaiting'>

/** Divides a number of bytes equally among the windows that have reads in flight, so a stuck OSD does not stop the others. */
export class ReadBudget {
  readonly #maxBytes: number
  readonly #windows = new Set<BudgetUser>()

  /** @param maxBytes limit of the expected replies; 0 for no limit */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes === 0 ? Infinity : maxBytes
  }

  get shareBytes(): number {
    return this.#maxBytes / this.#windows.size
  }

  join(window: BudgetUser): void {
    this.#windows.add(window)
  }

  /** Removes a window, and wakes one other, round-robin. A window without replies would not notice its larger share. */
  leave(window: BudgetUser): void {
    this.#windows.delete(window)
    const [next] = this.#windows
    if (next === undefined) return
    this.#windows.delete(next)
    this.#windows.add(next)
    next.admitWaiting()
  }
}

/**
 * Limits the uncharged reads of one pool in one OSD session, and always allows one. Other ops wait only to keep the order on
 * their object.
 */
export class ReadWindow<Op extends WindowOp> {
  readonly #budget: ReadBudget
  readonly #onAdmit: (op: Op) => void
  /** Admitted uncharged reads. */
  readonly #reads = new Set<Op>()
  readonly #waiting = new Set<Op>()
  readonly #waitingOids = new Multiset()
  /** Size of the largest recent reply. */
  #expectedBytes = 0
  #credits = 0

  /** @param onAdmit called in order with each op that has had to wait */
  constructor(budget: ReadBudget, onAdmit: (op: Op) => void) {
    this.#budget = budget
    this.#onAdmit = onAdmit
  }

  /** Returns true if an op may be sent now. Otherwise the op waits for `onAdmit`. */
  tryAdmit(op: Op): boolean {
    const { oid } = op.request
    const opsAhead = op.isUnchargedRead ? this.#waiting.size : this.#waitingOids.count(oid)
    if (opsAhead === 0 && this.#tryAcquire(op)) return true
    this.#waiting.add(op)
    this.#waitingOids.add(oid)
    return false
  }

  /** Records the size of a reply, before its op is removed. */
  recordReply(op: Op, bytes: number): void {
    if (!this.#reads.has(op)) return
    this.#expectedBytes = Math.max(bytes, Math.floor(this.#expectedBytes * SIZE_DECAY))
    this.#credits = this.#waiting.size > 0 ? CREDITS_PER_REPLY : 1
  }

  /** Removes a waiting or admitted op. */
  remove(op: Op): void {
    if (this.#waiting.delete(op)) this.#waitingOids.delete(op.request.oid)
    const wasCounted = this.#reads.delete(op)
    if (this.#waiting.size > 0) this.admitWaiting()
    if (wasCounted && this.#reads.size === 0) this.#budget.leave(this)
  }

  /** Admits the waiting ops for which there is capacity. */
  admitWaiting(): void {
    for (const op of this.#waiting) {
      if (!this.#tryAcquire(op)) return
      this.#waiting.delete(op)
      this.#waitingOids.delete(op.request.oid)
      this.#onAdmit(op)
    }
  }

  #tryAcquire(op: Op): boolean {
    if (!op.isUnchargedRead) return true
    this.#budget.join(this)
    const bytes = this.#credits > 0 ? this.#expectedBytes : Math.max(this.#expectedBytes, ASSUMED_REPLY_BYTES)
    if (this.#reads.size * bytes >= this.#budget.shareBytes) return false
    if (this.#credits > 0) this.#credits--
    this.#reads.add(op)
    return true
  }
}
