import { decodeFront, encodeMessage, osdBackoff, osdOpReply, watchNotify } from '@cephwire/messages'
import { compareHObjects } from '@cephwire/messages/osd-ops'
import { PendingMap } from '@cephwire/internal'
import type { PgId } from '@cephwire/codec'
import type { MOSDBackoff, MOSDOpReply, MWatchNotify } from '@cephwire/messages'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { Connection, Message, OutgoingMessage } from '@cephwire/messenger'

/** CEPH_OSD_BACKOFF_OP_*: src/include/rados.h */
const BackoffOp = { Block: 1, AckBlock: 2, Unblock: 3 } as const

/** An operation as a session sees it. */
export interface SessionOp {
  readonly tid: bigint
  /**
   * Makes the message for the next attempt.
   *
   * @param globalId under which the OSD knows this client on the connection
   * @returns undefined if it must not be sent there
   */
  readonly encode: (features: bigint, globalId: bigint) => OutgoingMessage | undefined
}

interface SessionOwner<Op> {
  /** Opens the connection. */
  readonly connect: (signal: AbortSignal) => Promise<Connection>
  /** Where an object is, for backoffs: in which placement group, and where it stands there. */
  readonly placeOf: (op: Op) => { readonly pg: PgId; readonly object: HObject }
  readonly answered: (tid: bigint, reply: MOSDOpReply, data: Uint8Array) => void
  /** An event for somebody who watches or notifies. */
  readonly notified: (event: MWatchNotify, data: Uint8Array) => void
  /** The connection is gone, or could not be opened. These had no answer. */
  readonly lost: (ops: readonly Op[], cause: unknown) => void
}

/** Operations for one OSD, on one connection. */
export class OsdSession<Op extends SessionOp> {
  readonly #owner: SessionOwner<Op>
  readonly #over = new AbortController()
  /** By tid: what was sent, and what waits for the connection or for the end of a backoff. */
  readonly #ops = new PendingMap<bigint, Op>()
  readonly #held = new Set<bigint>()
  readonly #backoffs = new Map<bigint, MOSDBackoff>()
  #connection: Connection | undefined
  #ended = false

  constructor(owner: SessionOwner<Op>) {
    this.#owner = owner
    void this.#run()
  }

  /** Why an operation waits: the OSD has not let this client in, or has asked to wait, or has not answered. */
  stateOf(tid: bigint): 'unreachable' | 'backoff' | 'slow' {
    return this.#connection === undefined ? 'unreachable' : this.#held.has(tid) ? 'backoff' : 'slow'
  }

  /** Sends an operation as soon as possible, behind those that came before. */
  add(op: Op): void {
    this.#ops.set(op.tid, op)
    if (this.#connection !== undefined) this.#send(op)
  }

  /** Forgets an operation: somebody else sends it, or nobody wants it any more. */
  remove(tid: bigint): void {
    this.#ops.delete(tid)
    this.#held.delete(tid)
  }

  end(cause: Error): void {
    this.#over.abort(cause)
    this.#connection?.destroy(cause)
  }

  async #run(): Promise<void> {
    try {
      const connection = await this.#owner.connect(this.#over.signal)
      if (this.#over.signal.aborted) {
        connection.destroy()
        throw this.#over.signal.reason
      }
      this.#connection = connection
      for (const op of [...this.#ops.values()]) this.#send(op)
      for await (const message of connection) this.#take(message)
      throw new Error('The OSD has closed the connection')
    } catch (cause) {
      this.#ended = true
      this.#connection?.destroy()
      this.#owner.lost([...this.#ops.values()], cause)
    }
  }

  #send(op: Op): void {
    if (this.#ended) return
    if (this.#backoffs.size > 0 && [...this.#backoffs.values()].some(backoff => this.#covers(backoff, op))) {
      this.#held.add(op.tid)
      return
    }
    this.#held.delete(op.tid)
    const connection = this.#connection!
    // A connection that has just ended says so in its iteration, too.
    if (connection.state !== 'ready') return
    const message = op.encode(connection.peer.features, connection.globalId)
    if (message !== undefined) connection.send(message)
  }

  #take(message: Message): void {
    const { type, tid, data } = message
    if (type === osdOpReply.type) this.#owner.answered(tid, decodeFront(osdOpReply, message), data)
    else if (type === watchNotify.type) this.#owner.notified(decodeFront(watchNotify, message), data)
    else if (type === osdBackoff.type) this.#backOff(decodeFront(osdBackoff, message))
  }

  #backOff(backoff: MOSDBackoff): void {
    if (backoff.op === BackoffOp.Block) {
      this.#backoffs.set(backoff.id, backoff)
      // The OSD has dropped what it has and has not done.
      for (const op of this.#ops.values()) if (this.#covers(backoff, op)) this.#held.add(op.tid)
      this.#connection!.send(encodeMessage(osdBackoff, { ...backoff, op: BackoffOp.AckBlock }))
    } else if (backoff.op === BackoffOp.Unblock) {
      this.#backoffs.delete(backoff.id)
      const held = [...this.#ops.values()].filter(({ tid }) => this.#held.has(tid))
      for (const op of held) this.#send(op)
    }
  }

  /** Whether a request is in the range that the OSD does not want now. */
  #covers({ pgid, begin, end }: MOSDBackoff, op: Op): boolean {
    const { pg, object } = this.#owner.placeOf(op)
    if (pgid.pgid.pool !== pg.pool || pgid.pgid.seed !== pg.seed) return false
    const from = compareHObjects(object, begin)
    return from === 0 || (from > 0 && compareHObjects(object, end) < 0)
  }
}
