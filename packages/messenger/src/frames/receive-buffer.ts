/*
  Bytes that have come and were not read yet, and all that saves memory on their way: a large message is put together where
  it stays, sockets read it to that place, and the next one may have its memory.
*/
import { acquireBuffer, markReleasable } from '@cephwire/internal'

const EMPTY: Uint8Array = new Uint8Array(0)

/** Set aside for a piece when little of it has come: a peer may declare more than it sends. */
const FIRST_BYTES = 2 * 1024 * 1024

/** Takes bytes as they come, and gives them in pieces of exact sizes. A piece that came in one chunk is not copied. */
export class ReceiveBuffer {
  /** A piece that has not come in one chunk is put together here. It stands before the chunk. */
  #piece = EMPTY
  #filled = 0
  /** What is left of the last chunk. */
  #chunk = EMPTY
  /** The largest piece so far: so much is set aside at once for the next. */
  #largest = FIRST_BYTES

  /** Bytes that can be taken. */
  get length(): number {
    return this.#filled + this.#chunk.length
  }

  /** Where the next bytes belong, if that is known. Whoever reads them may put them there. */
  get room(): Uint8Array | undefined {
    return this.#filled < this.#piece.length ? this.#piece.subarray(this.#filled) : undefined
  }

  /** @param chunk is kept, so it must not change afterwards */
  push(chunk: Uint8Array): void {
    const missing = this.#piece.length - this.#filled
    if (missing > 0) {
      const part = chunk.subarray(0, missing)
      // Bytes that were read to their place are there.
      if (part.buffer !== this.#piece.buffer) this.#piece.set(part, this.#filled)
      this.#filled += part.length
      chunk = chunk.subarray(part.length)
    }
    if (this.#chunk.length === 0) this.#chunk = chunk
    else if (chunk.length > 0) {
      // Nobody takes what comes: it gets room for more, or each chunk would copy all that came before.
      const waiting = this.#take(this.length)
      this.#piece = acquireBuffer(2 * (waiting.length + chunk.length))
      this.push(waiting)
      this.push(chunk)
    }
  }

  /** The next `length` bytes. Undefined if some of them are missing: ask again when more have come. */
  take(length: number): Uint8Array | undefined {
    const have = this.length
    if (have >= length) return this.#take(length)
    if (have > 0 && this.#filled === this.#piece.length) {
      const begun = this.#take(have)
      this.#piece = acquireBuffer(Math.min(length, Math.max(this.#largest, 2 * have)))
      this.push(begun)
    }
    return undefined
  }

  #take(length: number): Uint8Array {
    const piece = this.#piece
    if (piece.length > 0) {
      const filled = piece.subarray(0, this.#filled)
      this.#piece = EMPTY
      this.#filled = 0
      this.#largest = Math.max(this.#largest, filled.length)
      if (piece.length === length) {
        markReleasable(piece)
        return piece
      }
      this.#chunk = Buffer.concat([filled, this.#chunk])
    }
    const bytes = this.#chunk.subarray(0, length)
    // An empty view would keep the memory of the chunk.
    this.#chunk = length < this.#chunk.length ? this.#chunk.subarray(length) : EMPTY
    return bytes
  }
}

/** All sockets read into this one: Node would make 64 KiB for each read. */
const readBuffer = Buffer.allocUnsafeSlow(64 * 1024)
/** After one large piece comes another, most of the time. So much of it tells where the rest belongs. */
const headBuffer = readBuffer.subarray(0, 1024)

/** How a socket reads, as `onread` of its constructor: to where the bytes belong, or else into the one buffer. */
export class SocketReads {
  /** Where the next bytes belong, if that is known. */
  room: Uint8Array | undefined
  #hasFilledRoom = false
  readonly #received: (chunk: Uint8Array) => void

  /** @param received gets each chunk, which does not change afterwards */
  constructor(received: (chunk: Uint8Array) => void) {
    this.#received = received
  }

  /** Node asks right after a read, so a room that the reader names then serves for the read after the next. */
  readonly buffer = (): Uint8Array => this.room ?? (this.#hasFilledRoom ? headBuffer : readBuffer)

  readonly callback = (length: number, buffer: Uint8Array): boolean => {
    const { room } = this
    const bytes = buffer.subarray(0, length)
    const isLent = buffer === readBuffer || buffer === headBuffer
    this.#hasFilledRoom = length === room?.length && !isLent
    this.room = room !== undefined && length < room.length ? room.subarray(length) : undefined
    if (!isLent) this.#received(bytes)
    else if (room === undefined || length > room.length) this.#received(Buffer.from(bytes))
    else {
      room.set(bytes)
      this.#received(room.subarray(0, length))
    }
    return true
  }
}
