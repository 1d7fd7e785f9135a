import { Queue } from '@cephwire/internal'

/**
 * Read queue and pending writes of a transport. Third-party streams do not reliably report their own destruction, so
 * the transport settles pending reads and writes itself.
 */
export class StreamState {
  /** Chunks that the connection has not read yet. */
  readonly received: Queue<Uint8Array> = new Queue()
  /** The `reject` functions of the writes in flight. */
  readonly #writes = new Set<(error: Error) => void>()
  #isClosed = false
  #cause: Error | undefined

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Starts a write and returns a promise that also rejects if the stream closes first. */
  write(start: (done: (error?: Error | null) => void) => void): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#cause ?? closedError())
    return new Promise((resolve, reject) => {
      this.#writes.add(reject)
      start(error => {
        this.#writes.delete(reject)
        if (error == null) resolve()
        else reject(error)
      })
    })
  }

  /** Rejects the writes in flight. The reader receives the queued chunks, followed by `cause` or EOF. Idempotent. */
  close(cause?: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#cause = cause
    this.received.end(cause)
    for (const reject of this.#writes) reject(cause ?? closedError())
    this.#writes.clear()
  }
}

export const closedError = (): Error => new Error('The socket is closed')

/**
 * Returns a copy of a received chunk, or a TypeError if the chunk is not binary. A chunk may wait unread, and a source that
 * reuses its memory would overwrite it meanwhile.
 */
export function copyChunk(chunk: unknown): Uint8Array | TypeError {
  if (ArrayBuffer.isView(chunk)) return new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength).slice()
  if (Object.prototype.toString.call(chunk) === '[object ArrayBuffer]')
    return new Uint8Array(chunk as ArrayBuffer).slice()
  return new TypeError(`The stream must deliver bytes. Received ${describeType(chunk)}`)
}

/** Names the type of a value without showing its content, which may include credentials. */
export function describeType(value: unknown): string {
  if (value === null || value === undefined) return String(value)
  if (typeof value !== 'object') return `type ${typeof value}`
  const name = (value as { readonly constructor?: { readonly name?: string } }).constructor?.name
  return name === undefined || name === 'Object' ? 'a plain object' : `an instance of ${name}`
}
