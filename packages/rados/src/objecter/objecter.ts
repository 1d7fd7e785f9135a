/*
  The objecter: sends ops to OSDs, and resends them until they complete       src/osdc/Objecter.cc

  An op is in one of five states (`Op#state`):

    submit() → throttled → blocked ⇄ sent ⇄ backoff          any state → done

    throttled   It waits in the throttle for capacity.
    blocked     It holds throttle capacity, but cannot be sent: there is no osdmap yet, its PG has no primary, its pool is full or
                paused, its OSD connection was lost, its `beforeSend` holds it, or an earlier op on its object is blocked. Most
                ops leave this state at once.
    sent        It belongs to an OSD session, which has sent it or will send it once connected. A new PG interval moves it to
                another session, or back to `blocked`.
    backoff     The OSD has dropped it and sent a backoff. The session resends it on unblock.
    done        Its promise is settled: by a reply, a timeout, an abort or a shutdown.

  The ordinary path is submit() → #admit() → #dispatch() → #sendToTarget() → #handleReply() → #finish(), and comes first below.

  Ops on one object stay in order because the first blocked op, the object's blocker, blocks all later ones. full-pool.ts has
  the exceptions. A resent op keeps its tid, so the OSD detects the duplicate and repeats its reply without executing it again.
*/
import { Errno, formatPgId } from '@cephwire/codec'
import { OsdFlag } from '@cephwire/messages/osd-ops'
import { onAbort, PendingMap, releaseBuffer, setTimer, systemClock } from '@cephwire/internal'
import { FrameTooLargeError } from '@cephwire/messenger'
import { ConfigError } from '@cephwire/mon-client'
import { blocklistedError, closedError, errorForResult, PoolDeletedError, RadosError } from '../errors.js'
import { inputBytes } from '../steps.js'
import { isBlocklisted } from './blocklist.js'
import * as fullPool from './full-pool.js'
import { HELD, HeldOps } from './held-ops.js'
import { nextCookie, nextTid } from './ids.js'
import { LingerOps } from './linger-ops.js'
import {
  abortReason,
  connectError,
  encodeOp,
  locateOp,
  mapError,
  mayHaveExecuted,
  objectKey,
  Op,
  outputsOf,
  sendError,
  timeoutCauseOf,
  timeoutError
} from './op.js'
import { OpDeadlines } from './op-deadlines.js'
import { GET_VERSION_TIMEOUT_MS, OsdSessions } from './osd-session.js'
import { OSDMapTracker } from './osdmap-tracker.js'
import { PendingWrites } from './pending-writes.js'
import { Stalls } from './stalls.js'
import { calcTarget } from './target.js'
import { Throttle } from './throttle.js'
import type { OSDMap } from '@cephwire/maps'
import type { MOSDOpReply, MWatchNotify } from '@cephwire/messages'
import type { OutgoingMessage } from '@cephwire/messenger'
import type { MonClient } from '@cephwire/mon-client'
import type { ErrorFactory, ObjectRef, TimeoutCause } from '../errors.js'
import type { OpOwner, Outcome, Request } from './op.js'
import type { OsdSession } from './osd-session.js'
import type { Target } from './target.js'
import type { ThrottleLimits } from './throttle.js'

/** Ceph's errno for a blocklisted client is an alias of ESHUTDOWN. */
const EBLOCKLISTED = Errno.ESHUTDOWN

/** Callback for the MWatchNotify messages of one watch or notify. */
export type WatchNotifyListener = (event: MWatchNotify, data: Uint8Array) => void

/** Delay in milliseconds between attempts to connect to an OSD. */
const RECONNECT_DELAY_MS = 200
/** Maximum payload of an op in bytes, which is above the OSDs' limit on the object size. */
const MAX_DATA_BYTES = 256 * 1024 * 1024
/** Maximum number of OSDs in a cluster of which a few ops are likely to need any one. */
const MAX_PRECONNECTED_OSDS = 8
const REDIRECT_FLAGS = OsdFlag.Redirected | OsdFlag.IgnoreCache | OsdFlag.IgnoreOverlay

/** MonClients whose address has been blocklisted. A new objecter on such a MonClient is fenced from the start. */
const fenced = new WeakSet<MonClient>()

/** Sends ops to their OSDs, and resends them after osdmap changes and connection resets: Ceph's `Objecter`. */
export class Objecter {
  readonly osdmap: OSDMapTracker
  readonly limits: ThrottleLimits
  readonly stalls: Stalls = new Stalls()
  readonly #mon: MonClient
  readonly #throttle: Throttle
  readonly #sessions: OsdSessions<Op>
  /** All ops that are not done, by tid. */
  readonly #ops = new PendingMap<bigint, Op>()
  /** Ops that have passed the throttle, by tid, in submission order. */
  readonly #admitted = new PendingMap<bigint, Op>()
  /** First blocked op of each object, by object key. */
  readonly #blockers = new Map<string, Op>()
  readonly #deadlines = new OpDeadlines<Op>(
    this.#ops,
    op => this.#fail(op, timeoutError(op)),
    now => this.stalls.check(this.#ops.values(), now)
  )
  readonly #held = new HeldOps(
    ops => this.#redispatch(ops),
    (op, error) => this.#fail(op, sendError(op, error))
  )
  readonly #writes = new PendingWrites()
  readonly #lingerOps = new LingerOps()
  /** Listeners of watches and notifies, by cookie. */
  readonly #listeners = new Map<bigint, WatchNotifyListener>()
  readonly #closing = new AbortController()
  readonly #owners = new Set<OpOwner>()
  /** Factory of the error for all further ops, set once the client is blocklisted or its MonClient is closed. */
  #stopped: ErrorFactory | undefined

  constructor(mon: MonClient, limits: ThrottleLimits) {
    this.#mon = mon
    this.limits = limits
    this.#throttle = new Throttle(limits)
    if (fenced.has(mon)) this.#stopped = blocklistedError
    this.#sessions = new OsdSessions<Op>(mon, this.#closing.signal, {
      encode: (op, features, globalId) => this.#encode(op, features, globalId),
      locate: locateOp,
      onReply: (tid, reply, data) => this.#handleReply(tid, reply, data),
      onWatchNotify: (event, data) => this.#listeners.get(event.cookie)?.(event, data),
      onReset: (session, ops, cause) => this.#throttle.pause(() => this.#handleReset(session, ops, cause))
    })
    this.osdmap = new OSDMapTracker(mon, {
      onMap: (map, skipped) => {
        if (isBlocklisted(map, mon.addr)) this.#fence()
        else this.#throttle.pause(() => this.#scanRequests(map, skipped))
      },
      onError: error => {
        this.#throttle.pause(() => {
          for (const op of [...this.#ops.values()].reverse()) this.#fail(op, mapError(op, error))
        })
      },
      onClose: () => this.#stop(closedError)
    })
  }

  /**
   * Submits an op, and resolves to its decoded reply: `Objecter::op_submit()`. Ops on one object are executed in order.
   *
   * @throws RadosError; the signal's reason
   */
  submit(given: Request): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      const request = this.#writes.orderAfterWrites(given)
      const { signal, linger, isKeepalive = false } = request
      signal?.throwIfAborted()
      this.throwIfStopped(request)
      linger?.signal.throwIfAborted()
      const bytes = inputBytes(request.steps)
      if (bytes > MAX_DATA_BYTES) {
        throw new RadosError(
          Errno.EMSGSIZE,
          request.ref,
          `${bytes} bytes exceed the maximum op size: write them in parts`
        )
      }
      const op = new Op(request, bytes, resolve, reject)
      const { cleanups } = op
      if (signal !== undefined) cleanups.push(onAbort(signal, () => this.#fail(op, abortReason(op, signal))))
      if (linger !== undefined) cleanups.push(onAbort(linger.signal, () => this.#fail(op, linger.signal.reason)))
      op.bypassesThrottle = fullPool.bypassesThrottle(this.osdmap.newest, request)
      if (op.bypassesThrottle && !isKeepalive) this.#admitEarlierOps(op)
      if (request.writes && !isKeepalive) cleanups.push(this.#writes.add(request.oid))
      this.#ops.set(op.tid, op)
      this.#deadlines.opStarted(op)
      if (op.bypassesThrottle) return this.#admit(op)
      // The throttle calls #admit() synchronously if it has capacity, which is the usual case.
      op.dequeue = this.#throttle.acquire(bytes, () => this.#admit(op))
      cleanups.push(op.dequeue)
    })
  }

  /** Dispatches an op that has passed the throttle, or releases its capacity if the op is already being cancelled. */
  #admit(op: Op): void {
    if (this.#isCancelled(op)) return this.#releaseThrottle(op)
    op.state = 'blocked' // until #dispatch() hands the op to a session
    this.#admitted.set(op.tid, op)
    this.#dispatch(op)
  }

  /** Sends an op, unless an earlier op on its object is blocked. Called again for each new osdmap and each reconnect. */
  #dispatch(op: Op): void {
    const map = this.osdmap.newest
    if (map === undefined || this.#isCancelled(op)) return
    if (op.isOvertaken) return this.#fail(op, fullPool.poolFullError(map, op))
    const blocker = this.#blockerOf(op)
    if (blocker === undefined) return this.#sendToTarget(op, map)
    switch (fullPool.resolveConflict(op, blocker)) {
      case 'pass':
        return this.#sendToTarget(op, map)
      case 'wait':
        return this.#block(op, blocker.timeoutCause!)
      case 'supersede':
        return this.#throttle.pause(() => this.#supersede(op, map))
      case 'fail':
        return this.#fail(op, fullPool.poolFullError(map, op, 'an earlier write to the object is waiting for space'))
    }
  }

  /** Calculates the target of an op, and sends the op unless it was already sent in the current PG interval. */
  #sendToTarget(op: Op, map: OSDMap): void {
    let target: Target | TimeoutCause | undefined
    try {
      target = calcTarget(map, op.request)
    } catch (error) {
      return this.#fail(op, mapError(op, error))
    }
    // The pool is not in this osdmap.
    if (target === undefined) return void this.#checkPoolDeleted(op, map.epoch)
    // The op cannot be sent with this osdmap.
    if ('reason' in target) return this.#block(op, target)
    if (this.#blockerOf(op) === op) this.#blockers.delete(objectKey(op))
    op.timeoutCause = undefined
    if (op.session !== undefined && op.target?.interval === target.interval) {
      // A replica read stays with the OSD to which it was sent.
      op.target = { ...target, osd: op.target.osd, isReplica: op.target.isReplica }
      return
    }
    this.#leaveSession(op)
    op.target = target
    op.session = this.#sessions.get(target.osd, map)
    this.#lingerOps.register(op.request, target.interval, op.session)
    // The session calls #encode() and sends the message once it is connected, and passes the reply to #handleReply().
    op.session.add(op)
  }

  /** Encodes an op for its session, or holds or fails the op and returns undefined. */
  #encode(op: Op, features: bigint, globalId: bigint): OutgoingMessage | undefined {
    try {
      const hold = op.request.beforeSend?.()
      if (hold === undefined) return encodeOp(op, features, globalId)
      this.#block(op, HELD)
      this.#held.add(op, hold)
      return undefined
    } catch (error) {
      // Failing the op now would free a throttle slot, and let a newer op overtake those that the session is resending.
      queueMicrotask(() => this.#fail(op, sendError(op, error)))
      return undefined
    }
  }

  /** Completes, fails or resubmits the op of an MOSDOpReply: `Objecter::handle_osd_op_reply()`. */
  #handleReply(tid: bigint, reply: MOSDOpReply, data: Uint8Array): void {
    const op = this.#ops.get(tid)
    // Replies to earlier attempts are ignored.
    if (op === undefined || reply.retryAttempt !== op.attempts - 1) return
    if (reply.redirect !== undefined) return this.#redirect(op, reply.redirect)
    if (reply.result >= 0) return this.#complete(op, reply, data)
    // A replica that cannot serve a read returns EAGAIN: retry on the primary.
    if (reply.result === -Errno.EAGAIN && op.wasSentToReplica) return this.#resubmit(op, { chooseReplica: undefined })
    if (reply.result !== -EBLOCKLISTED) return this.#fail(op, errorForResult(reply.result, op.request.ref))
    // The client is fenced. This attempt was not executed, but an earlier one may have been: OSDs check the blocklist first.
    op.attempts--
    this.#fence()
  }

  /** Decodes a successful reply, and resolves the op. */
  #complete(op: Op, reply: MOSDOpReply, data: Uint8Array): void {
    const { request } = op
    try {
      const outputs = outputsOf(request, reply, data)
      const outcome = { version: reply.userVersion, outputs, globalId: op.globalId, bytesReceived: data.length }
      if (request.steps.every(({ copiesOutput }) => copiesOutput)) releaseBuffer(data)
      // If earlier writes to this object are still in flight, a full OSD may have dropped them.
      if (this.#writes.count(request.oid) > 1) fullPool.markOvertaken(op, this.#admitted.values())
      if (this.#finish(op)) op.resolve(outcome)
    } catch (cause) {
      const options = { cause, mayHaveExecuted: mayHaveExecuted(op) }
      this.#fail(op, new RadosError(Errno.EIO, request.ref, 'Cannot decode the reply', options))
    }
  }

  #fail(op: Op, error: unknown): void {
    if (this.#finish(op)) op.reject(error)
  }

  /** Marks an op as done and releases its resources: `Objecter::_finish_op()`. Returns false if it was already done. */
  #finish(op: Op): boolean {
    if (op.state === 'done') return false
    op.state = 'done'
    this.#ops.delete(op.tid)
    this.#deadlines.opFinished()
    for (const cleanup of op.cleanups) cleanup()
    op.session?.remove(op.tid)
    if (this.#blockerOf(op) === op) this.#unblockLaterOps(op)
    if (this.#admitted.delete(op.tid)) this.#releaseThrottle(op)
    return true
  }

  #releaseThrottle({ bytes, bypassesThrottle }: Op): void {
    if (!bypassesThrottle) this.#throttle.release(bytes)
  }

  /** Returns whether an op is done or about to fail. An abort or a timeout fails its ops one by one, and none may be sent meanwhile. */
  #isCancelled(op: Op): boolean {
    const { owner, signal, linger } = op.request
    const isAborted = signal?.aborted === true || linger?.signal.aborted === true
    const isStopped = owner.isDestroyed || this.#stopped !== undefined
    return op.state === 'done' || isAborted || isStopped || this.#deadlines.isExpiring(op)
  }

  // Blocked ops

  /** Returns the first blocked op on the same object as `op`, which may be `op` itself. */
  #blockerOf(op: Op): Op | undefined {
    return this.#blockers.size === 0 ? undefined : this.#blockers.get(objectKey(op))
  }

  /** Blocks an op that cannot be sent yet. It queues behind the object's first blocked op, or becomes that op. */
  #block(op: Op, cause: TimeoutCause): void {
    op.timeoutCause = cause
    this.#leaveSession(op)
    const blocker = this.#blockerOf(op)
    if (blocker !== undefined && blocker !== op) blocker.blocksOthers = true
    else if (op.request.isKeepalive !== true) this.#blockers.set(objectKey(op), op)
    if (!fullPool.waitsForSpace(op)) return
    fullPool.onCancel(op, () =>
      this.#fail(op, fullPool.poolFullError(this.osdmap.newest!, op, 'the write was cancelled'))
    )
  }

  #leaveSession(op: Op): void {
    op.session?.remove(op.tid)
    op.session = undefined
    op.state = 'blocked'
  }

  /** Dispatches the ops that were queued behind a blocked op that is now done. */
  #unblockLaterOps(blocker: Op): void {
    const key = objectKey(blocker)
    this.#blockers.delete(key)
    if (!blocker.blocksOthers) return
    for (const op of [...this.#admitted.values()]) if (op !== blocker && objectKey(op) === key) this.#dispatch(op)
  }

  /** Fails the earlier writes to an object that wait for space in a full pool, then sends the remaining reads and `op`. */
  #supersede(op: Op, map: OSDMap): void {
    const earlier = fullPool.opsBefore(op, this.#admitted.values())
    this.#blockers.delete(objectKey(op))
    for (const other of earlier.filter(fullPool.waitsForSpace)) this.#fail(other, fullPool.poolFullError(map, other))
    for (const other of [...earlier, op]) this.#dispatch(other)
  }

  /** Admits the throttled ops on the same object as `next`, which bypasses the throttle and must not overtake them. */
  #admitEarlierOps(next: Op): void {
    const { oid, writes } = next.request
    if (this.#ops.size === this.#admitted.size || (!writes && this.#writes.count(oid) === 0)) return
    this.#throttle.pause(() => {
      for (const op of fullPool.opsBefore(next, this.#ops.values())) {
        if (op.state !== 'throttled') continue
        op.dequeue?.()
        op.bypassesThrottle = true
        this.#admit(op)
      }
    })
  }

  // Resending

  /**
   * Recalculates the target of every op after an osdmap change, and resends those whose PG interval changed:
   * `Objecter::_scan_requests()`. If epochs were skipped, an interval change may have been missed, so all ops are resent.
   */
  #scanRequests(map: OSDMap, skipped: boolean): void {
    this.#sessions.closeStale(map)
    this.#lingerOps.scan(map, skipped)
    this.#blockers.clear()
    for (const op of this.#admitted.values()) {
      op.timeoutCause = undefined
      if (skipped) this.#leaveSession(op)
    }
    for (const op of [...this.#admitted.values()]) this.#dispatch(op)
  }

  /** Blocks the ops of a session whose connection was lost, and resends them after a delay: `Objecter::ms_handle_reset()`. */
  #handleReset(session: OsdSession<Op>, pending: readonly Op[], cause: unknown): void {
    if (cause instanceof FrameTooLargeError) this.#failOversizedRead(cause)
    if (cause instanceof ConfigError) this.#failUnconnectable(pending, cause)
    const ops = pending.filter(({ state }) => state !== 'done')
    for (const op of ops) this.#blockUntilReconnect(op, session.osd)
    this.#lingerOps.handleReset(session)
    if (this.#closing.signal.aborted || ops.length === 0) return
    const cancelTimer = setTimer(systemClock, RECONNECT_DELAY_MS, () => {
      unsubscribe()
      this.#redispatch(ops)
    })
    const unsubscribe = onAbort(this.#closing.signal, cancelTimer)
  }

  /** Dispatches blocked ops again, in submission order and together with the ops that were blocked meanwhile. */
  #redispatch(ops: Iterable<Op>): void {
    for (const op of ops) if (this.#blockerOf(op) === op) this.#blockers.delete(objectKey(op))
    for (const op of [...this.#admitted.values()]) if (op.state === 'blocked') this.#dispatch(op)
  }

  /** Fails the ops for a primary to which the configured mode allows no connection, since a retry cannot succeed. */
  #failUnconnectable(ops: readonly Op[], cause: ConfigError): void {
    // Newest first: failing an op dispatches the later ops on its object. A replica read falls back to the primary.
    for (const op of ops.toReversed()) if (op.target?.isReplica !== true) this.#fail(op, connectError(op, cause))
  }

  /** Fails the read whose reply exceeded the frame size limit, since resending it would reset the connection again. */
  #failOversizedRead(cause: FrameTooLargeError): void {
    const op = cause.tid === undefined ? undefined : this.#ops.get(cause.tid)
    if (op === undefined || op.request.writes) return
    this.#fail(
      op,
      new RadosError(Errno.EMSGSIZE, op.request.ref, 'The reply is too large: read a smaller range', { cause })
    )
  }

  /** Blocks an op whose OSD connection was lost, and with it all later ops on the same object. */
  #blockUntilReconnect(op: Op, osd: number): void {
    this.#leaveSession(op)
    // Fall back to the primary: the osdmap may list a dead replica as up for a long time.
    op.request = { ...op.request, chooseReplica: undefined }
    const pg = formatPgId(op.target!.pg)
    op.timeoutCause = { reason: 'unreachable', pg, osds: [osd], hint: `osd.${osd} cannot be reached` }
    const blocker = this.#blockerOf(op)
    if (blocker !== undefined) blocker.blocksOthers = op.blocksOthers = true
    // A blocker that waits for space would let other ops pass, so this op replaces it.
    if (blocker === undefined || blocker.timeoutCause?.reason === 'pool-full') this.#blockers.set(objectKey(op), op)
  }

  /** Resubmits an op to the pool and object named in an OSD's redirect reply. */
  #redirect(op: Op, { redirectLocator: locator, redirectObject }: NonNullable<MOSDOpReply['redirect']>): void {
    const { oid, flags = 0 } = op.request
    this.#resubmit(op, { locator, oid: redirectObject === '' ? oid : redirectObject, flags: flags | REDIRECT_FLAGS })
  }

  /** Submits an op again under a new tid, after a redirect or a replica's EAGAIN. The op keeps its throttle capacity. */
  #resubmit(op: Op, changes: Partial<Request>): void {
    this.#leaveSession(op)
    this.#ops.delete(op.tid)
    this.#admitted.delete(op.tid)
    Object.assign(op, { tid: nextTid(), attempts: 0, target: undefined, request: { ...op.request, ...changes } })
    this.#ops.set(op.tid, op)
    this.#admitted.set(op.tid, op)
    this.#dispatch(op)
  }

  /**
   * Fails an op whose pool is not in the osdmap: `Objecter::_check_op_pool_dne()`. An opened pool was in an earlier map, so it has
   * been deleted. Only the target of a redirect may be newer than the map; such an op waits if the monitors have a newer epoch.
   */
  async #checkPoolDeleted(op: Op, epoch: number): Promise<void> {
    try {
      if (((op.request.flags ?? 0) & OsdFlag.Redirected) !== 0) {
        const options = { timeout: GET_VERSION_TIMEOUT_MS, signal: this.#closing.signal }
        if ((await this.#mon.getVersion('osdmap', options)).newest > BigInt(epoch)) return
      }
      this.#fail(op, new PoolDeletedError(op.request.ref, mayHaveExecuted(op)))
    } catch (error) {
      this.#fail(op, mapError(op, error))
    }
  }

  // Clients, watches and shutdown

  /** Connects to the OSDs of a small cluster once the osdmap has arrived. */
  async preconnect(): Promise<void> {
    const map = await this.osdmap.waitForEpoch(1)
    if (this.#stopped === undefined) this.#sessions.openAll(map, MAX_PRECONNECTED_OSDS)
  }

  /** Diagnoses the oldest op in flight whose object passes the filter. */
  diagnose(filter: (ref: ObjectRef) => boolean): TimeoutCause | undefined {
    for (const op of this.#ops.values()) if (filter(op.request.ref)) return timeoutCauseOf(op)
    return undefined
  }

  /** Whether the objecter has shut down because its last client has detached. */
  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  /** Allocates a cookie, and calls the listener with each MWatchNotify for that cookie until `stop()` is called. */
  listen(listener: WatchNotifyListener): { readonly cookie: bigint; readonly stop: () => void } {
    const cookie = nextCookie()
    this.#listeners.set(cookie, listener)
    return { cookie, stop: () => void this.#listeners.delete(cookie) }
  }

  /** Throws BlocklistedError or RadosClosedError if the client can no longer submit ops. */
  throwIfStopped({ owner, ref }: Pick<Request, 'owner' | 'ref'>): void {
    const error = this.#stopped ?? (owner.isDestroyed || this.#mon.state === 'closed' ? closedError : undefined)
    if (error !== undefined) throw error(ref, false)
  }

  attach(owner: OpOwner): void {
    this.#owners.add(owner)
  }

  /** Fails the ops of a destroyed client, and shuts the objecter down if no other client uses it. */
  async detach(owner: OpOwner): Promise<void> {
    this.#owners.delete(owner)
    for (const op of [...this.#ops.values()]) {
      if (op.request.owner === owner) this.#fail(op, closedError(op.request.ref, mayHaveExecuted(op)))
    }
    if (this.#owners.size > 0) return
    this.#closing.abort(new Error('The client is closed'))
    this.#stop(closedError)
    this.#deadlines.close()
    await this.osdmap.close()
  }

  #fence(): void {
    fenced.add(this.#mon)
    this.#stop(blocklistedError)
  }

  /** Fails all current and future ops, locks and watches. Closes the OSD connections, which discards their queued messages. */
  #stop(error: ErrorFactory): void {
    if (this.#stopped !== undefined) return
    this.#stopped = error
    for (const op of [...this.#ops.values()]) this.#fail(op, error(op.request.ref, mayHaveExecuted(op)))
    for (const owner of this.#owners) owner.abortResources(error)
    this.#sessions.closeAll()
  }
}
