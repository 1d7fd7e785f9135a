/*
  The calls in flight of one client, for close() to wait for.

  Most calls are one op, and are only counted. A call that consists of several ops has a Call, by which its later ops are told
  from new calls while the client drains.
*/
import { setTimer, systemClock } from '@cephwire/internal'
import { withMayHaveExecuted } from './errors.js'

/** Milliseconds that close() waits for the consumer of an iterator or a read stream to ask for more. */
export const READER_IDLE_TIMEOUT_MS = 1000
/** Number of open calls at which abandoned ones are first looked for. */
const MIN_SWEEP_SIZE = 1024

/** A call that consists of several ops. */
export class Call {
  /** Whether one of its writes was executed, or may have been. */
  mayHaveWritten = false
  /** Its ops in flight. */
  pending = 0
  /** Number of writes in flight, including those of nested calls. */
  pendingWrites = 0
  isEnded = false
  lastActivity = systemClock.now()
  readonly parent: Call | undefined
  /** Milliseconds without activity after which the call counts as abandoned; Infinity for never. */
  readonly idleTimeout: number

  constructor(parent: Call | undefined, idleTimeout: number) {
    this.parent = parent
    this.idleTimeout = idleTimeout
  }

  /** Returns the error, with `mayHaveExecuted` for the whole call: the op that failed may not be its only write. */
  annotate(error: unknown): unknown {
    return this.mayHaveWritten || this.pendingWrites > 0 ? withMayHaveExecuted(error) : error
  }
}

/** Admits calls until the client drains, and knows when the last one has ended. */
export class Calls {
  readonly #open = new Set<Call>()
  /** Ops in flight. */
  #ops = 0
  #isDraining = false
  #sweepSize = MIN_SWEEP_SIZE
  #wake: (() => void) | undefined

  /** Whether an op of this call, or else a new call, is accepted. */
  accepts(call: Call | undefined): boolean {
    return !this.#isDraining || (call !== undefined && this.#open.has(call))
  }

  /** Begins a call. If it is not accepted, neither are its ops. */
  begin(parent: Call | undefined, idleTimeout: number): Call {
    const call = new Call(parent?.isEnded === false ? parent : undefined, idleTimeout)
    call.isEnded = !this.accepts(parent)
    if (call.isEnded) return call
    if (this.#open.size >= this.#sweepSize) {
      this.#dropAbandoned()
      this.#sweepSize = 2 * this.#open.size + MIN_SWEEP_SIZE
    }
    this.#open.add(call)
    return call
  }

  /** Idempotent. */
  end(call: Call): void {
    if (call.isEnded) return
    call.isEnded = true
    this.#open.delete(call)
    this.#wake?.()
  }

  /** Records that the caller still uses a stream or an iterator. */
  touch(call: Call): void {
    call.lastActivity = systemClock.now()
    if (!call.isEnded && !this.#isDraining) this.#open.add(call)
  }

  /** Counts an op that begins. */
  enter(call: Call | undefined, writes: boolean): void {
    this.#ops++
    if (call === undefined) return
    if (writes) for (let each: Call | undefined = call; each !== undefined; each = each.parent) each.pendingWrites++
    call.pending++
    this.touch(call)
  }

  /** Counts an op that has ended. */
  leave(call: Call | undefined, writes: boolean, mayHaveWritten: boolean): void {
    this.#ops--
    if (call !== undefined) {
      call.pending--
      this.touch(call)
    }
    for (let each = call; writes && each !== undefined; each = each.parent) {
      each.pendingWrites--
      each.mayHaveWritten ||= mayHaveWritten
    }
    if (this.#ops === 0) this.#wake?.()
  }

  /** Refuses new calls, and resolves when those in flight have ended. */
  async drain(): Promise<void> {
    this.#isDraining = true
    for (;;) {
      const wait = this.#dropAbandoned()
      if (this.#ops === 0 && this.#open.size === 0) return
      let cancel: (() => void) | undefined
      await new Promise<void>(resolve => {
        this.#wake = resolve
        if (wait < Infinity) cancel = setTimer(systemClock, wait, resolve)
      })
      cancel?.()
    }
  }

  /** Refuses all calls, and stops waiting for those of several ops. */
  abort(): void {
    this.#isDraining = true
    this.#open.clear()
    this.#wake?.()
  }

  /** @returns milliseconds until the next call counts as abandoned */
  #dropAbandoned(): number {
    const now = systemClock.now()
    let next = Infinity
    for (const call of this.#open) {
      if (call.pending > 0) continue
      const left = call.lastActivity + call.idleTimeout - now
      if (left > 0) next = Math.min(next, left)
      else this.#open.delete(call)
    }
    return next
  }
}
