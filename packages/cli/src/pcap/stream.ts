import { copyBytes } from '@cephwire/codec/internal'

/** Contiguous bytes of a reassembled TCP stream, followed by a gap of `missing` bytes that were not captured. */
export interface Chunk {
  readonly bytes: Uint8Array
  readonly missing: number
}

/** Out-of-order TCP segment, buffered until the gap before it is filled. */
interface BufferedSegment extends Chunk {
  readonly sequence: number
}

/** Maximum number of out-of-order bytes buffered for each direction of a captured TCP connection. */
const MAX_BUFFERED_BYTES = 4 * 1024 * 1024
/** Estimated memory overhead per buffered TCP segment, in bytes. */
const SEGMENT_OVERHEAD_BYTES = 256

const EMPTY = new Uint8Array(0)

/** Returns the signed distance `a - b` between TCP sequence numbers, which wrap at 2^32. */
const distance = (a: number, b: number): number => (a - b) | 0

/**
 * Reassembles one direction of a TCP connection. Drops retransmitted bytes and buffers out-of-order segments. Bytes
 * that the peer acknowledged but the capture lacks are reported as a gap.
 */
export class TcpStream {
  /** Next expected TCP sequence number, once known. */
  #next: number | undefined
  /** Out-of-order segments, sorted by sequence number. */
  #buffered: BufferedSegment[] = []
  #acknowledged: number | undefined
  /** Sequence number of the FIN, once it has been seen. In TCP, the FIN consumes one sequence number. */
  #end: number | undefined
  #heldBytes = 0

  /** Memory used by buffered out-of-order segments, in bytes. */
  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Whether all bytes of the TCP stream up to its FIN have arrived. */
  get finished(): boolean {
    return this.#end !== undefined && this.#next !== undefined && distance(this.#end, this.#next) <= 0
  }

  /** Sets the initial sequence number of the TCP stream. Has no effect if the stream has already received data. */
  begin(sequence: number): void {
    this.#next ??= sequence >>> 0
  }

  /** Records the sequence number of the TCP FIN that ends the stream. */
  finish(sequence: number): void {
    this.#end = sequence >>> 0
  }

  /** Records that the peer has acknowledged all bytes before `sequence`. */
  acknowledge(sequence: number): void {
    const isAfterFin = this.#end !== undefined && distance(sequence, this.#end) > 0
    this.#acknowledged = isAfterFin ? this.#end : sequence
  }

  /** Adds a captured TCP segment to the stream, and returns the bytes that can now be delivered in order. */
  push(sequence: number, payload: Uint8Array, missing: number): readonly Chunk[] {
    const length = payload.length + missing
    if (this.#next === undefined) {
      if (length === 0) return []
      this.#next = sequence
    }
    const chunks: Chunk[] = []
    if (length > 0) {
      // Copy the payload so that it does not retain the much larger packet buffer.
      const segment = { sequence, bytes: copyBytes(payload), missing }
      if (distance(sequence, this.#next) <= 0) this.#append(segment, chunks)
      else this.#buffer(segment)
    }
    this.#drainBuffered(chunks)
    const lost = this.#acknowledged === undefined ? 0 : distance(this.#acknowledged, this.#next)
    if (lost > 0) this.#skipTo(this.#acknowledged!, chunks)
    while (this.#heldBytes > MAX_BUFFERED_BYTES) this.#skipTo(this.#buffered[0]!.sequence, chunks)
    return chunks
  }

  /** Ends the TCP stream and returns all bytes that are still buffered, with the gaps between them. */
  end(): readonly Chunk[] {
    const chunks: Chunk[] = []
    while (this.#buffered.length > 0) this.#skipTo(this.#buffered[0]!.sequence, chunks)
    if (this.#acknowledged !== undefined && this.#next !== undefined) this.#skipTo(this.#acknowledged, chunks)
    return chunks
  }

  /**
   * Appends a TCP segment to the reassembled stream, dropping any bytes that were already delivered. The segment must
   * start at or before the next expected sequence number.
   */
  #append({ sequence, bytes, missing }: BufferedSegment, chunks: Chunk[]): void {
    const known = -distance(sequence, this.#next!)
    const length = bytes.length + missing
    if (known >= length) return
    const fresh = bytes.subarray(known)
    chunks.push({ bytes: fresh, missing: length - Math.max(known, bytes.length) })
    this.#next = (sequence + length) >>> 0
  }

  #buffer(segment: BufferedSegment): void {
    let low = 0
    let high = this.#buffered.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (distance(this.#buffered[middle]!.sequence, segment.sequence) < 0) low = middle + 1
      else high = middle
    }
    this.#buffered.splice(low, 0, segment)
    this.#heldBytes += segment.bytes.length + SEGMENT_OVERHEAD_BYTES
  }

  #drainBuffered(chunks: Chunk[]): void {
    let taken = 0
    for (; taken < this.#buffered.length; taken++) {
      const segment = this.#buffered[taken]!
      if (distance(segment.sequence, this.#next!) > 0) break
      this.#append(segment, chunks)
      this.#heldBytes -= segment.bytes.length + SEGMENT_OVERHEAD_BYTES
    }
    if (taken > 0) this.#buffered.splice(0, taken)
  }

  /** Advances the TCP stream to `sequence`, and reports the bytes that were never captured as gaps. */
  #skipTo(sequence: number, chunks: Chunk[]): void {
    for (;;) {
      const first = this.#buffered[0]?.sequence
      const until = first !== undefined && distance(first, sequence) < 0 ? first : sequence
      const missing = distance(until, this.#next!)
      if (missing > 0) {
        chunks.push({ bytes: EMPTY, missing })
        this.#next = until
      }
      this.#drainBuffered(chunks)
      if (distance(sequence, this.#next!) <= 0) return
    }
  }
}
