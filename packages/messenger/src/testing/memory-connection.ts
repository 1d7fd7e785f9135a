import { BLANK_ADDR } from '@cephwire/codec'
import { Queue } from '@cephwire/internal'
import type { EntityAddr } from '@cephwire/codec'
import type { Clock } from '@cephwire/internal'
import type { Transport } from '../transport.js'

/** Two transports joined in memory. Each receives what the other writes, in the same pieces. */
export function transportPair(remote: EntityAddr = BLANK_ADDR): readonly [Transport, Transport] {
  const left = new Queue<Uint8Array>()
  const right = new Queue<Uint8Array>()
  const end = (incoming: Queue<Uint8Array>, outgoing: Queue<Uint8Array>): Transport => ({
    remote,
    chunks: incoming,
    write(bytes) {
      if (outgoing.ended) return Promise.reject(new Error('The pipe has ended'))
      outgoing.push(new Uint8Array(bytes))
      return Promise.resolve()
    },
    destroy(cause) {
      if (cause !== undefined) incoming.clear()
      incoming.end(cause)
      outgoing.end()
    }
  })
  return [end(left, right), end(right, left)]
}

/** Who is connected with whom. */
export interface MemoryLink {
  readonly client: EntityAddr
  readonly server: EntityAddr
}

/** What a connection needs of its network. */
interface MemoryConnectionInit extends MemoryLink, Omit<MemoryPipeInit, 'held' | 'arrived'> {
  readonly holdsToServer: () => boolean
  readonly holdsToClient: () => boolean
  readonly arrived: (to: 'client' | 'server', bytes: number) => void
  /** Called when both ends are destroyed. */
  readonly closed: () => void
}

/** A connection in memory. Both ends have to be destroyed by their owners. */
export class MemoryConnection implements MemoryLink {
  readonly client: EntityAddr
  readonly server: EntityAddr
  readonly clientEnd: Transport
  readonly serverEnd: Transport
  readonly #toServer: MemoryPipe
  readonly #toClient: MemoryPipe

  constructor(init: MemoryConnectionInit) {
    this.client = init.client
    this.server = init.server
    const pipe = (to: 'client' | 'server', held: () => boolean): MemoryPipe =>
      new MemoryPipe({
        ...init,
        held,
        arrived: bytes => {
          init.arrived(to, bytes)
          // A side that has closed does not read any more.
          if (bytes === 0) (to === 'client' ? this.#toServer : this.#toClient).refuseWrites(new Error('write EPIPE'))
        }
      })
    this.#toServer = pipe('server', init.holdsToServer)
    this.#toClient = pipe('client', init.holdsToClient)
    let open = 2
    const end = (remote: EntityAddr, incoming: MemoryPipe, outgoing: MemoryPipe): Transport => {
      let destroyed = false
      return {
        remote,
        chunks: incoming.chunks,
        write: bytes => outgoing.write(bytes),
        destroy(cause) {
          if (destroyed) return
          destroyed = true
          incoming.stop(cause)
          outgoing.finish()
          if (--open === 0) init.closed()
        }
      }
    }
    this.clientEnd = end(init.server, this.#toClient, this.#toServer)
    this.serverEnd = end(init.client, this.#toServer, this.#toClient)
  }

  /** Fails at both ends. Bytes under way are lost. */
  reset(): void {
    const why = new Error('read ECONNRESET')
    for (const pipe of [this.#toServer, this.#toClient]) {
      pipe.refuseWrites(why)
      pipe.stop(why)
    }
  }

  /** Moves on if nothing holds it up any more. */
  release(): void {
    this.#toServer.release()
    this.#toClient.release()
  }
}

/** An abort without a reason would make a DOMException, which is slow. Nobody sees this one. */
const CANCELLED = new Error('Cancelled')

/** What a pipe needs to know of the network. */
interface MemoryPipeInit {
  readonly clock: Clock
  /** Cuts a write into pieces that arrive one after the other. None is empty. */
  readonly cut: (bytes: Uint8Array) => readonly Uint8Array[]
  /** Milliseconds that the next piece is under way. */
  readonly delay: () => number
  /** Whether nothing arrives at present. */
  readonly held: () => boolean
  /** Bytes that may be under way or unread before a write waits. */
  readonly window: number
  /** Called for each piece that arrives, and for the end with 0 bytes. */
  readonly arrived: (bytes: number) => void
}

/** One direction of a connection in memory: written bytes arrive later, in order. */
class MemoryPipe {
  /** What has arrived. */
  readonly chunks: Queue<Uint8Array> = new Queue<Uint8Array>(bytes => this.#read(bytes.length))
  readonly #init: MemoryPipeInit
  /** Pieces with the times of their arrival. The last one is the end, which has no bytes. */
  readonly #underWay: { readonly at: number; readonly bytes: Uint8Array | undefined }[] = []
  readonly #cancel = new AbortController()
  #lastArrival = 0
  #moving = false
  /** Bytes under way or unread. */
  #unread = 0
  #writers: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] = []
  /** Why nothing can be written any more. */
  #closed: Error | undefined

  constructor(init: MemoryPipeInit) {
    this.#init = init
  }

  write(bytes: Uint8Array): Promise<void> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (this.chunks.ended) return Promise.resolve()
    if (bytes.length > 0) for (const piece of this.#init.cut(new Uint8Array(bytes))) this.#send(piece)
    if (this.#unread <= this.#init.window) return Promise.resolve()
    return new Promise((resolve, reject) => this.#writers.push({ resolve, reject }))
  }

  /** The writer writes no more. The reader's end comes after what is under way. */
  finish(): void {
    if (this.#closed !== undefined) return
    this.refuseWrites(new Error('The connection is closed'))
    if (!this.chunks.ended) this.#send(undefined)
  }

  refuseWrites(why: Error): void {
    this.#closed ??= why
    for (const { reject } of this.#writers.splice(0)) reject(why)
  }

  /** The reader reads no more. What it has not read is lost. */
  stop(error?: Error): void {
    if (this.chunks.ended) return
    this.#underWay.length = 0
    this.#cancel.abort(CANCELLED)
    this.chunks.clear()
    this.chunks.end(error)
    this.#read(this.#unread)
  }

  /** Moves on if nothing holds it up any more. */
  release(): void {
    const next = this.#underWay[0]
    const { clock, held } = this.#init
    if (next === undefined || this.#moving || held()) return
    this.#moving = true
    clock.sleep(next.at - clock.now(), { signal: this.#cancel.signal }).then(
      () => {
        this.#moving = false
        // The reader may have stopped in this very moment.
        if (held() || this.chunks.ended) return
        this.#arrive(this.#underWay.shift()!.bytes)
        this.release()
      },
      () => undefined
    )
  }

  #send(bytes: Uint8Array | undefined): void {
    this.#lastArrival = Math.max(this.#lastArrival, this.#init.clock.now() + this.#init.delay())
    this.#underWay.push({ at: this.#lastArrival, bytes })
    this.#unread += bytes?.length ?? 0
    this.release()
  }

  #arrive(bytes: Uint8Array | undefined): void {
    this.#init.arrived(bytes?.length ?? 0)
    if (bytes === undefined) this.chunks.end()
    else this.chunks.push(bytes)
  }

  #read(bytes: number): void {
    this.#unread -= bytes
    if (this.#unread <= this.#init.window) for (const { resolve } of this.#writers.splice(0)) resolve()
  }
}
