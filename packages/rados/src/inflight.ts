/** Requests that may be on their way, as librados has it: objecter_inflight_ops, objecter_inflight_op_bytes. 0 for no limit. */
export interface InflightLimits {
  readonly maxInflightOps: number
  readonly maxInflightBytes: number
}

/** Lets so many requests begin, with so many bytes together. Others wait, in order. */
export class Inflight {
  readonly #limits: InflightLimits
  /** In their order. */
  readonly #waiting = new Set<{ readonly bytes: number; readonly begin: () => void }>()
  #ops = 0
  #bytes = 0
  #isBusy = false

  constructor(limits: InflightLimits) {
    this.#limits = limits
  }

  /**
   * Calls back when the request may begin: now, or when others are done.
   *
   * @returns stops waiting
   */
  enter(bytes: number, begin: () => void): () => void {
    if (this.#waiting.size === 0 && !this.#isBusy && this.#hasRoom(bytes)) {
      this.#start(bytes, begin)
      return () => undefined
    }
    const entry = { bytes, begin }
    this.#waiting.add(entry)
    this.#next()
    return () => {
      // Those behind it may be smaller.
      if (this.#waiting.delete(entry)) this.#next()
    }
  }

  /** A request that has begun is done. */
  leave(bytes: number): void {
    this.#ops--
    this.#bytes -= bytes
    this.#next()
  }

  /** Nothing begins before `run` is done. Then what it has made room for does, behind all that was there before. */
  pause(run: () => void): void {
    const wasBusy = this.#isBusy
    this.#isBusy = true
    try {
      run()
    } finally {
      this.#isBusy = wasBusy
      this.#next()
    }
  }

  #next(): void {
    // What begins may be over at once, and make room for the next.
    if (this.#isBusy) return
    this.#isBusy = true
    for (const first of this.#waiting) {
      if (!this.#hasRoom(first.bytes)) break
      this.#waiting.delete(first)
      this.#start(first.bytes, first.begin)
    }
    this.#isBusy = false
  }

  #start(bytes: number, begin: () => void): void {
    this.#ops++
    this.#bytes += bytes
    begin()
  }

  #hasRoom(bytes: number): boolean {
    const { maxInflightOps, maxInflightBytes } = this.#limits
    if (maxInflightOps > 0 && this.#ops >= maxInflightOps) return false
    // One that is larger than all that is allowed goes alone.
    return maxInflightBytes === 0 || this.#bytes === 0 || this.#bytes + bytes <= maxInflightBytes
  }
}
