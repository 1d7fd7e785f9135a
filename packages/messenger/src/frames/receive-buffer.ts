/*
  Buffering of received bytes, with few copies. A large frame is reassembled in its final buffer, sockets read directly into
  that buffer, and the buffer comes from the buffer pool, so that a later frame can reuse it.
*/
import { acquireBuffer, markReleasable } from '@cephwire/internal'
import { copyBytes } from '@cephwire/codec/internal'

const EMPTY: Uint8Array = new Uint8Array(0)

/**
 * Initial cap on a reassembly buffer. A peer may declare more bytes than it sends, so the declared size is not trusted.
 */
const INITIAL_MAX_ALLOC_BYTES = 2 * 1024 * 1024

/**
 * Queue of received bytes that turns arbitrary chunks into reads of exact sizes. A read within one chunk is zero-copy.
 */
export class ReceiveBuffer {
  /** Reassembly buffer from the buffer pool, for a read that spans chunks. Its bytes precede those of `#chunk`. */
  #assembly = EMPTY
  #filled = 0
  /** Unread remainder of the last chunk. */
  #chunk = EMPTY
  /** Size of the largest reassembled read so far. A later read may allocate this many bytes up front. */
  #largest = INITIAL_MAX_ALLOC_BYTES

  /** Number of buffered bytes. */
  get length(): number {
    return this.#filled + this.#chunk.length
  }

  /** Unfilled part of the reassembly buffer, if any. A transport may read directly into it. */
  get destination(): Uint8Array | undefined {
    return this.#filled < this.#assembly.length ? this.#assembly.subarray(this.#filled) : undefined
  }

  /** Appends a chunk. The chunk is retained, so the caller must not modify it afterwards. */
  push(chunk: Uint8Array): void {
    const missing = this.#assembly.length - this.#filled
    if (missing > 0) {
      const part = chunk.subarray(0, missing)
      // No copy is needed if the transport read directly into the destination.
      if (part.buffer !== this.#assembly.buffer) this.#assembly.set(part, this.#filled)
      this.#filled += part.length
      chunk = chunk.subarray(part.length)
    }
    if (this.#chunk.length === 0) this.#chunk = chunk
    else if (chunk.length > 0) {
      // The reader is not consuming. Grow geometrically, so that each chunk does not copy the whole backlog.
      const backlog = this.#take(this.length)
      this.#assembly = acquireBuffer(2 * (backlog.length + chunk.length))
      this.push(backlog)
      this.push(chunk)
    }
  }

  /** Removes and returns the next `length` bytes, or returns undefined if fewer are buffered. */
  take(length: number): Uint8Array | undefined {
    const buffered = this.length
    if (buffered >= length) return this.#take(length)
    if (buffered > 0 && this.#filled === this.#assembly.length) {
      const prefix = this.#take(buffered)
      this.#assembly = acquireBuffer(Math.min(length, Math.max(this.#largest, 2 * buffered)))
      this.push(prefix)
    }
    return undefined
  }

  /** Does the same as `take()`, and returns bytes that share their ArrayBuffer with no other read. */
  takeOwned(length: number): Uint8Array | undefined {
    const isReassembled = length > 0 && this.#assembly.length === length
    const bytes = this.take(length)
    return bytes === undefined || isReassembled ? bytes : copyBytes(bytes)
  }

  #take(length: number): Uint8Array {
    const assembly = this.#assembly
    if (assembly.length > 0) {
      const filled = assembly.subarray(0, this.#filled)
      this.#assembly = EMPTY
      this.#filled = 0
      this.#largest = Math.max(this.#largest, filled.length)
      if (assembly.length === length) {
        markReleasable(assembly)
        return assembly
      }
      this.#chunk = Buffer.concat([filled, this.#chunk])
    }
    const bytes = this.#chunk.subarray(0, length)
    // An empty view would keep the chunk's memory alive.
    this.#chunk = length < this.#chunk.length ? this.#chunk.subarray(length) : EMPTY
    return bytes
  }
}

/** Read buffer shared by all sockets. Without it, Node allocates 64 KiB per read. */
const readBuffer = Buffer.allocUnsafeSlow(64 * 1024)
/**
 * Short read buffer for use after a large frame. Another large frame usually follows, and reading only its start lets
 * the remainder go directly to its destination.
 */
const headBuffer = readBuffer.subarray(0, 1024)

/**
 * A socket's `onread` option. Reads go directly to their destination if it is known, otherwise to the shared read
 * buffer.
 */
export class SocketReads {
  /** Buffer that the next received bytes belong in, if known. */
  destination: Uint8Array | undefined
  #filledDestination = false
  readonly #received: (chunk: Uint8Array) => void

  /** @param received called with each chunk, which is not modified afterwards */
  constructor(received: (chunk: Uint8Array) => void) {
    this.#received = received
  }

  /**
   * Returns the buffer for the next read. Node calls this right after a read, so a destination that is set later takes
   * effect one read later.
   */
  readonly buffer = (): Uint8Array => this.destination ?? (this.#filledDestination ? headBuffer : readBuffer)

  readonly callback = (length: number, buffer: Uint8Array): boolean => {
    const { destination } = this
    const bytes = buffer.subarray(0, length)
    const isShared = buffer === readBuffer || buffer === headBuffer
    this.#filledDestination = length === destination?.length && !isShared
    this.destination =
      destination !== undefined && length < destination.length ? destination.subarray(length) : undefined
    if (!isShared) {
      // The socket has read directly into the destination.
      this.#received(bytes)
    } else if (destination === undefined || length > destination.length) {
      // The next read overwrites the shared buffer, so the bytes are copied out.
      this.#received(Buffer.from(bytes))
    } else {
      // The destination was set too late for this read, so the bytes are copied into it.
      destination.set(bytes)
      this.#received(destination.subarray(0, length))
    }
    return true
  }
}
