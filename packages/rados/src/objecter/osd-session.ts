import { decodeFront, encodeMessage, osdBackoff, osdOpReply, watchNotify } from '@cephwire/messages'
import { compareHObjects } from '@cephwire/messages/osd-ops'
import { PendingMap } from '@cephwire/internal'
import { addrsOf } from './target.js'
import type { PgId } from '@cephwire/codec'
import type { OSDMap } from '@cephwire/maps'
import type { MOSDBackoff, MOSDOpReply, MWatchNotify } from '@cephwire/messages'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { Connection, Message, OutgoingMessage } from '@cephwire/messenger'
import type { MonClient } from '@cephwire/mon-client'

/** Opcodes of MOSDBackoff: CEPH_OSD_BACKOFF_OP_* in src/include/rados.h. */
const BackoffOp = { Block: 1, AckBlock: 2, Unblock: 3 } as const

/** Timeout in milliseconds for a monitor's reply with the latest osdmap epoch. Without a quorum, OSD I/O continues anyway. */
export const GET_VERSION_TIMEOUT_MS = 10_000

/** State of an op in the objecter, from waiting in the throttle to completion. objecter.ts describes the transitions. */
export type OpState = 'throttled' | 'blocked' | 'sent' | 'backoff' | 'done'

/** The fields of an op that an OSD session uses. The session switches `state` between `sent` and `backoff`. */
export interface SessionOp {
  readonly tid: bigint
  state: OpState
}

/** Callbacks from an OSD session to the objecter. */
interface SessionHandler<Op extends SessionOp> {
  /**
   * Encodes the MOSDOp for the next attempt of an op. Returns undefined if the op must not be sent.
   *
   * @param globalId the global_id under which the connection was authenticated
   */
  readonly encode: (op: Op, features: bigint, globalId: bigint) => OutgoingMessage | undefined
  /** Returns the PG and the `hobject_t` of an op, for matching against backoff ranges. */
  readonly locate: (op: Op) => { readonly pg: PgId; readonly object: HObject }
  readonly onReply: (tid: bigint, reply: MOSDOpReply, data: Uint8Array) => void
  readonly onWatchNotify: (event: MWatchNotify, data: Uint8Array) => void
  /** Called when the connection is lost or cannot be opened, with the ops that have no reply. */
  readonly onReset: (session: OsdSession<Op>, ops: readonly Op[], cause: unknown) => void
}

/** A connection to one OSD, with its in-flight ops and backoffs: `Objecter::OSDSession`. It does not reconnect. */
export class OsdSession<Op extends SessionOp> {
  readonly osd: number
  readonly #handler: SessionHandler<Op>
  readonly #closing = new AbortController()
  /** Ops by tid, including ops that wait for the connection or for the end of a backoff. */
  readonly #ops = new PendingMap<bigint, Op>()
  readonly #backoffs = new Map<bigint, MOSDBackoff>()
  #connection: Connection | undefined
  #isReset = false

  constructor(osd: number, connect: (signal: AbortSignal) => Promise<Connection>, handler: SessionHandler<Op>) {
    this.osd = osd
    this.#handler = handler
    void this.#run(connect)
  }

  /** Whether the handshake with the OSD has completed. */
  get isConnected(): boolean {
    return this.#connection !== undefined
  }

  /** Sends an op, or queues it in order until the connection is open. */
  add(op: Op): void {
    op.state = 'sent'
    this.#ops.set(op.tid, op)
    if (this.#connection !== undefined) this.#send(op)
  }

  /** Removes an op that has completed or is being resent elsewhere. */
  remove(tid: bigint): void {
    this.#ops.delete(tid)
  }

  /** Destroys the connection. The remaining ops are then passed to `onReset`. */
  close(cause: Error): void {
    this.#closing.abort(cause)
    this.#connection?.destroy(cause)
  }

  async #run(connect: (signal: AbortSignal) => Promise<Connection>): Promise<void> {
    try {
      const connection = await connect(this.#closing.signal)
      if (this.#closing.signal.aborted) {
        connection.destroy()
        throw this.#closing.signal.reason
      }
      this.#connection = connection
      for (const op of [...this.#ops.values()]) this.#send(op)
      for await (const message of connection) this.#dispatch(message)
      throw new Error('The OSD has closed the connection')
    } catch (cause) {
      this.#isReset = true
      this.#connection?.destroy()
      this.#handler.onReset(this, [...this.#ops.values()], cause)
    }
  }

  #send(op: Op): void {
    if (this.#isReset) return
    if (this.#backoffs.size > 0 && [...this.#backoffs.values()].some(backoff => this.#covers(backoff, op))) {
      op.state = 'backoff'
      return
    }
    op.state = 'sent'
    const connection = this.#connection!
    // If the connection has just closed, #run() is about to report the reset.
    if (connection.state !== 'ready') return
    const message = this.#handler.encode(op, connection.peer.features, connection.globalId)
    if (message !== undefined) connection.send(message)
  }

  #dispatch(message: Message): void {
    const { type, tid, data } = message
    if (type === osdOpReply.type) this.#handler.onReply(tid, decodeFront(osdOpReply, message), data)
    else if (type === watchNotify.type) this.#handler.onWatchNotify(decodeFront(watchNotify, message), data)
    else if (type === osdBackoff.type) this.#handleBackoff(decodeFront(osdBackoff, message))
  }

  #handleBackoff(backoff: MOSDBackoff): void {
    if (backoff.op === BackoffOp.Block) {
      this.#backoffs.set(backoff.id, backoff)
      // The OSD has dropped the pending ops in the range, so they are resent on unblock.
      for (const op of this.#ops.values()) if (this.#covers(backoff, op)) op.state = 'backoff'
      this.#connection!.send(encodeMessage(osdBackoff, { ...backoff, op: BackoffOp.AckBlock }))
    } else if (backoff.op === BackoffOp.Unblock) {
      this.#backoffs.delete(backoff.id)
      for (const op of [...this.#ops.values()]) if (op.state === 'backoff') this.#send(op)
    }
  }

  /** Returns whether the object of an op is in the range of a backoff. */
  #covers({ pgid, begin, end }: MOSDBackoff, op: Op): boolean {
    const { pg, object } = this.#handler.locate(op)
    if (pgid.pgid.pool !== pg.pool || pgid.pgid.seed !== pg.seed) return false
    const from = compareHObjects(object, begin)
    return from === 0 || (from > 0 && compareHObjects(object, end) < 0)
  }
}

/** The sessions of an objecter, one per OSD, opened lazily. */
export class OsdSessions<Op extends SessionOp> {
  readonly #mon: MonClient
  readonly #closing: AbortSignal
  readonly #handler: SessionHandler<Op>
  readonly #sessions = new Map<number, { readonly session: OsdSession<Op>; readonly addrs: string }>()
  #isProbing = false

  constructor(mon: MonClient, closing: AbortSignal, handler: SessionHandler<Op>) {
    this.#mon = mon
    this.#closing = closing
    this.#handler = {
      ...handler,
      onReset: (session, ops, cause) => {
        if (this.#sessions.get(session.osd)?.session === session) this.#sessions.delete(session.osd)
        handler.onReset(session, ops, cause)
      }
    }
  }

  /** Returns the session with an OSD, connecting to its address in the osdmap if necessary: `Objecter::_get_session()`. */
  get(osd: number, osdmap: OSDMap): OsdSession<Op> {
    return this.#sessions.get(osd)?.session ?? this.#open(osd, osdmap)
  }

  /** Opens the sessions with all OSDs that are up, unless there are more than `limit`. */
  openAll(osdmap: OSDMap, limit: number): void {
    const up: number[] = []
    for (let osd = 0; osd < osdmap.maxOsd && up.length <= limit; osd++) if (addrsOf(osdmap, osd) !== '') up.push(osd)
    if (up.length <= limit) for (const osd of up) this.get(osd, osdmap)
  }

  /** Closes the sessions with OSDs that are down or have a new address. A dead host may never reset its connection. */
  closeStale(osdmap: OSDMap): void {
    for (const [osd, { session, addrs }] of this.#sessions) {
      if (addrsOf(osdmap, osd) !== addrs) session.close(new Error(`osd.${osd} is down or has a new address`))
    }
  }

  closeAll(): void {
    for (const { session } of this.#sessions.values()) session.close(new Error('The objecter has stopped'))
  }

  #open(osd: number, osdmap: OSDMap): OsdSession<Op> {
    const connect = (signal: AbortSignal): Promise<Connection> => {
      this.#probeMonitor()
      return this.#mon.connectTo(`osd.${osd}`, { signal, timeout: 0, osdmap, background: true })
    }
    const session = new OsdSession(osd, connect, this.#handler)
    this.#sessions.set(osd, { session, addrs: addrsOf(osdmap, osd) })
    return session
  }

  /**
   * Requests the latest osdmap epoch to detect a dead monitor, which the MonClient notices when a reply is overdue. Without a
   * live monitor, an osdmap with the OSD's new address would never arrive.
   */
  #probeMonitor(): void {
    if (this.#isProbing) return
    this.#isProbing = true
    const done = (): void => void (this.#isProbing = false)
    this.#mon.getVersion('osdmap', { timeout: GET_VERSION_TIMEOUT_MS, signal: this.#closing }).then(done, done)
  }
}
