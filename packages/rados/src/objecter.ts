import { Errno, formatPgId } from '@cephwire/codec'
import { OsdFlag } from '@cephwire/messages/osd-ops'
import { onAbort, PendingMap, releaseBuffer, setTimer, systemClock } from '@cephwire/internal'
import { FrameTooLargeError } from '@cephwire/messenger'
import { isBlocklisted } from './blocklist.js'
import {
  blocklistedError,
  closedError,
  PoolDeletedError,
  RadosError,
  RadosOutcomeUnknownError,
  refusal
} from './errors.js'
import {
  bypassesThrottle,
  markOvertaken,
  opsBefore,
  poolFullError,
  resolveConflict,
  waitsForSpace
} from './full-pool.js'
import { OpDeadlines } from './op-deadlines.js'
import { FollowedMap } from './followed-map.js'
import { nextCookie, nextTid } from './ids.js'
import { Inflight } from './inflight.js'
import { Links } from './links.js'
import { abortReason, mapError, mayHaveExecuted, messageOf, objectKey, outputsOf, placeOf, timeoutError } from './op.js'
import { OsdSession } from './osd-session.js'
import { PendingWrites } from './pending-writes.js'
import { inputBytes } from './steps.js'
import { addrsOf, targetIn } from './target.js'
import type { OSDMap } from '@cephwire/maps'
import type { MOSDOpReply, MWatchNotify } from '@cephwire/messages'
import type { OutgoingMessage } from '@cephwire/messenger'
import type { MonClient } from '@cephwire/mon-client'
import type { ErrorFactory, TimeoutCause } from './errors.js'
import type { InflightLimits } from './inflight.js'
import type { Op, OpOwner, Outcome, Request } from './op.js'
import type { Target } from './target.js'

/** What an OSD says to who watches or notifies. */
export type TakeEvent = (event: MWatchNotify, data: Uint8Array) => void

/** Milliseconds from one attempt to reach an OSD to the next. */
const PAUSE = 200
/** Milliseconds for the answer of a monitor. Without a quorum there is none, and the OSDs are spoken with all the same. */
const ASKING = 10_000
const { EAGAIN, EIO, EMSGSIZE, ESHUTDOWN } = Errno
/** More than an object may have. */
const MAX_DATA_BYTES = 256 * 1024 * 1024

/** Fencing belongs to the address, so it outlasts an objecter. */
const fenced = new WeakSet<MonClient>()

/**
 * Sends operations to the OSDs that serve their objects, again and again while the map changes, until they are answered:
 * Objecter of librados.
 *
 * An operation keeps its tid. By that an OSD knows that it has done it already, and answers as before. So what is sent again
 * is not done again.
 */
export class Objecter {
  readonly #mon: MonClient
  readonly #inflight: Inflight
  readonly #ops = new PendingMap<bigint, Op>()
  /** Without those in the queue, in the order of their tids. */
  readonly #started = new PendingMap<bigint, Op>()
  readonly #deadlines = new OpDeadlines<Op>(this.#ops, op => this.#fail(op, timeoutError(op)))
  /** By object: the first operation that cannot be sent now. */
  readonly #waiting = new Map<string, Op>()
  readonly #sessions = new Map<number, { readonly session: OsdSession<Op>; readonly addrs: string }>()
  readonly #writes = new PendingWrites()
  readonly #links = new Links()
  /** By cookie: who watches, and who notifies. */
  readonly #listeners = new Map<bigint, TakeEvent>()
  readonly #closing = new AbortController()
  readonly #owners = new Set<OpOwner>()
  /** Set once no op may be sent any more: the client is fenced, or its MonClient is closed. */
  #stopped: ErrorFactory | undefined
  /** Whether the monitors are asked for the newest epoch. */
  #isAsking = false
  readonly map: FollowedMap
  readonly limits: InflightLimits

  constructor(mon: MonClient, limits: InflightLimits) {
    this.#mon = mon
    this.limits = limits
    this.#inflight = new Inflight(limits)
    if (fenced.has(mon)) this.#stopped = blocklistedError
    this.map = new FollowedMap(mon, {
      changed: (map, skipped) => {
        if (isBlocklisted(map, mon.addr)) this.#fence()
        else this.#inflight.pause(() => this.#aim(map, skipped))
      },
      failed: error => {
        this.#inflight.pause(() => {
          for (const op of [...this.#ops.values()].reverse()) this.#fail(op, mapError(op, error))
        })
      },
      ended: () => this.#stop(closedError)
    })
  }

  /** Whether its last owner has left. */
  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  /**
   * Calls back with the events for a cookie, which is a number that nobody else of this client has.
   *
   * @returns stops listening
   */
  listen(take: TakeEvent): { readonly cookie: bigint; readonly stop: () => void } {
    const cookie = nextCookie()
    this.#listeners.set(cookie, take)
    return { cookie, stop: () => void this.#listeners.delete(cookie) }
  }

  /** Does an operation. Those on one object are done in the order of the calls. @throws RadosError; the signal's reason */
  submit(given: Request): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      const request = this.#writes.after(given)
      const { signal, timeout, link, since = systemClock.now() } = request
      signal?.throwIfAborted()
      this.throwIfStopped(request)
      link?.signal.throwIfAborted()
      const bytes = inputBytes(request.steps)
      if (bytes > MAX_DATA_BYTES) {
        throw new RadosError(EMSGSIZE, request.place, `${bytes} bytes are more than an OSD takes: write them in parts`)
      }
      const tid = nextTid()
      const cancels: (() => void)[] = []
      const op: Op = {
        tid,
        request,
        target: undefined,
        timeoutCause: undefined,
        session: undefined,
        attempts: 0,
        globalId: undefined,
        bytes,
        isFollowed: false,
        isUncounted: bypassesThrottle(this.map.newest, request),
        isOvertaken: false,
        dequeue: undefined,
        deadline: timeout > 0 ? since + timeout : Infinity,
        spare: timeout,
        encode: (features, globalId) => this.#encode(op, features, globalId),
        resolve,
        reject,
        done: () => cancels.forEach(cancel => cancel())
      }
      if (signal !== undefined) cancels.push(onAbort(signal, () => this.#fail(op, abortReason(op, signal))))
      if (link !== undefined) cancels.push(onAbort(link.signal, () => this.#fail(op, link.signal.reason)))
      if (op.isUncounted && request.upkeep !== true) this.#beginThrottled(op)
      if (request.writes && request.upkeep !== true) cancels.push(this.#writes.add(request.oid))
      this.#ops.set(tid, op)
      this.#deadlines.begun(op)
      if (op.isUncounted) this.#begin(op)
      else cancels.push((op.dequeue = this.#inflight.enter(op.bytes, () => this.#begin(op))))
    })
  }

  /** Begins the ops on the same object that wait in the throttle, since `next` bypasses it and must not overtake them. */
  #beginThrottled(next: Op): void {
    const { oid, writes } = next.request
    if (this.#ops.size === this.#started.size || (!writes && this.#writes.count(oid) === 0)) return
    this.#inflight.pause(() => {
      for (const op of opsBefore(next, this.#ops.values())) {
        if (this.#started.has(op.tid) || !this.#ops.has(op.tid)) continue
        op.dequeue?.()
        op.isUncounted = true
        this.#begin(op)
      }
    })
  }

  /** @throws BlocklistedError; RadosClosedError */
  throwIfStopped({ owner, place }: Pick<Request, 'owner' | 'place'>): void {
    const error = this.#stopped ?? (owner.isDestroyed || this.#mon.state === 'closed' ? closedError : undefined)
    if (error !== undefined) throw error(place, false)
  }

  /** Whether it was given up while it waited, or is in this moment: many may end together, one after the other. */
  #isOver(op: Op): boolean {
    const { owner, signal, link } = op.request
    const isAborted = signal?.aborted === true || link?.signal.aborted === true
    const isStopped = owner.isDestroyed || this.#stopped !== undefined
    return !this.#ops.has(op.tid) || isAborted || isStopped || this.#deadlines.isLate(op)
  }

  #begin(op: Op): void {
    if (this.#isOver(op)) {
      this.#leave(op)
      return
    }
    this.#started.set(op.tid, op)
    this.#place(op)
  }

  /** Sends an operation to where its object is now, if that is another place than before. */
  #place(op: Op): void {
    // Whoever ends it is about to say so: nothing may come of it any more.
    if (this.#isOver(op)) return
    const map = this.map.newest
    if (map === undefined) return
    if (op.isOvertaken) return this.#fail(op, poolFullError(map, op))
    const first = this.#waiting.size === 0 ? undefined : this.#waiting.get(objectKey(op))
    const conflict = first === undefined ? 'pass' : resolveConflict(op, first)
    if (conflict === 'supersede') return this.#inflight.pause(() => this.#supersede(op, map))
    if (conflict === 'fail') return this.#fail(op, poolFullError(map, op, 'an earlier write to the object waits'))
    let target: Target | TimeoutCause | undefined
    try {
      target = conflict === 'pass' ? targetIn(map, op.request) : first!.timeoutCause
    } catch (error) {
      return this.#fail(op, mapError(op, error))
    }
    if (target === undefined) return void this.#withoutPool(op, map.epoch)
    if ('reason' in target) {
      op.timeoutCause = target
      op.session?.remove(op.tid)
      op.session = undefined
      if (first !== undefined && first !== op) first.isFollowed = true
      else if (op.request.upkeep !== true) this.#waiting.set(objectKey(op), op)
      return
    }
    const isSame = op.session !== undefined && op.target?.interval === target.interval
    if (first === op) this.#waiting.delete(objectKey(op))
    op.timeoutCause = undefined
    // It stays with the copy that it was sent to.
    op.target = isSame ? { ...target, osd: op.target!.osd, isCopy: op.target!.isCopy } : target
    if (isSame) return
    op.session?.remove(op.tid)
    op.session = undefined
    op.session = this.#sessionFor(target.osd)
    this.#links.keep(op.request, target.interval, op.session)
    op.session.add(op)
  }

  /** Fails the earlier writes on the object that wait for space, then sends the op behind the reads that remain. */
  #supersede(op: Op, map: OSDMap): void {
    const earlier = opsBefore(op, this.#started.values())
    this.#waiting.delete(objectKey(op))
    for (const other of earlier.filter(waitsForSpace)) this.#fail(other, poolFullError(map, other))
    for (const other of [...earlier, op]) this.#place(other)
  }

  /** A Pool comes from a map that had it, so it was deleted. Only the target of a redirect may be newer than the map. */
  async #withoutPool(op: Op, epoch: number): Promise<void> {
    try {
      if (((op.request.flags ?? 0) & OsdFlag.Redirected) !== 0) {
        const { newest } = await this.#mon.getVersion('osdmap', { timeout: ASKING, signal: this.#closing.signal })
        if (newest > BigInt(epoch)) return
      }
      this.#fail(op, new PoolDeletedError(op.request.place, mayHaveExecuted(op)))
    } catch (error) {
      this.#fail(op, mapError(op, error))
    }
  }

  #sessionFor(osd: number): OsdSession<Op> {
    const known = this.#sessions.get(osd)
    if (known !== undefined) return known.session
    const session: OsdSession<Op> = new OsdSession<Op>({
      connect: signal => {
        this.#askForMap()
        return this.#mon.connectTo(`osd.${osd}`, { signal, timeout: 0, osdmap: this.map.newest, background: true })
      },
      placeOf,
      answered: (tid, reply, data) => this.#answered(tid, reply, data),
      notified: (event, data) => this.#listeners.get(event.cookie)?.(event, data),
      lost: (lost, cause) => this.#inflight.pause(() => this.#lost(osd, session, lost, cause))
    })
    this.#sessions.set(osd, { session, addrs: addrsOf(this.map.newest!, osd) })
    return session
  }

  /** Only a newer osdmap may say where an OSD is, and a monitor that has died is noticed when it owes an answer. */
  #askForMap(): void {
    if (this.#isAsking) return
    this.#isAsking = true
    const done = (): void => void (this.#isAsking = false)
    this.#mon.getVersion('osdmap', { timeout: ASKING, signal: this.#closing.signal }).then(done, done)
  }

  /** The connection to an OSD is gone. */
  #lost(osd: number, session: OsdSession<Op>, lost: readonly Op[], cause: unknown): void {
    if (this.#sessions.get(osd)?.session === session) this.#sessions.delete(osd)
    if (cause instanceof FrameTooLargeError) this.#refuseAnswer(cause)
    const ops = lost.filter(({ tid }) => this.#ops.has(tid))
    for (const op of ops) this.#hold(op, osd)
    this.#links.lost(session)
    if (this.#closing.signal.aborted || ops.length === 0) return
    const cancel = setTimer(systemClock, PAUSE, () => {
      stop()
      for (const op of ops) if (this.#waiting.get(objectKey(op)) === op) this.#waiting.delete(objectKey(op))
      // In the order of the calls, with those that came meanwhile.
      for (const op of [...this.#started.values()]) if (op.session === undefined) this.#place(op)
    })
    const stop = onAbort(this.#closing.signal, cancel)
  }

  /** It would be too large the next time, too. Others that wait for this OSD are sent again. */
  #refuseAnswer(cause: FrameTooLargeError): void {
    const op = cause.tid === undefined ? undefined : this.#ops.get(cause.tid)
    if (op === undefined || op.request.writes) return
    this.#fail(op, new RadosError(EMSGSIZE, op.request.place, 'The answer is too large: read less at once', { cause }))
  }

  /** Its connection is gone. Until it is sent again, later operations on the same object wait behind it. */
  #hold(op: Op, osd: number): void {
    op.session = undefined
    // The map may say for long that a copy is there.
    op.request = { ...op.request, copy: undefined }
    const pg = formatPgId(op.target!.pg)
    op.timeoutCause = { reason: 'unreachable', pg, osds: [osd], hint: `osd.${osd} cannot be reached` }
    const first = this.#waiting.get(objectKey(op))
    if (first !== undefined) first.isFollowed = op.isFollowed = true
    // What waits for room in a full pool lets others pass.
    if (first === undefined || first.timeoutCause?.reason === 'pool-full') this.#waiting.set(objectKey(op), op)
  }

  #encode(op: Op, features: bigint, globalId: bigint): OutgoingMessage | undefined {
    op.globalId ??= globalId
    // A write that was sent under another global_id may have been done: the OSD would not know it again.
    if (op.request.writes && op.globalId !== globalId) {
      this.#failSoon(
        op,
        new RadosOutcomeUnknownError(op.request.place, 'The global_id has changed since the write was sent')
      )
      return undefined
    }
    try {
      return messageOf(op, features)
    } catch (error) {
      // Of what the caller has given, such as a time that is none.
      this.#failSoon(op, error)
      return undefined
    }
  }

  #answered(tid: bigint, reply: MOSDOpReply, data: Uint8Array): void {
    const op = this.#ops.get(tid)
    // An answer to an earlier attempt says nothing of the last one.
    if (op === undefined || reply.retryAttempt !== op.attempts - 1) return
    const { request } = op
    if (reply.redirect !== undefined) {
      this.#redirect(op, reply.redirect)
      return
    }
    if (reply.result === -ESHUTDOWN) {
      // This attempt was refused. OSDs check the blocklist before they look for an earlier one.
      op.attempts--
      this.#fence()
    } else if (reply.result === -EAGAIN && op.target!.isCopy) this.#submitAgain(op, { copy: undefined })
    else if (reply.result < 0) this.#fail(op, refusal(reply.result, request.place))
    else {
      try {
        const outputs = outputsOf(request, reply, data)
        const outcome = { version: reply.userVersion, outputs, globalId: op.globalId, bytesReceived: data.length }
        if (request.steps.every(({ copies }) => copies)) releaseBuffer(data)
        if (this.#writes.count(request.oid) > 1) markOvertaken(op, this.#started.values())
        if (this.#settle(op)) op.resolve(outcome)
      } catch (cause) {
        this.#fail(
          op,
          new RadosError(EIO, request.place, 'The answer does not decode', {
            cause,
            mayHaveExecuted: mayHaveExecuted(op)
          })
        )
      }
    }
  }

  /** The object is in another pool. */
  #redirect(op: Op, { redirectLocator: locator, redirectObject }: NonNullable<MOSDOpReply['redirect']>): void {
    const { oid, flags = 0 } = op.request
    const redirected = OsdFlag.Redirected | OsdFlag.IgnoreCache | OsdFlag.IgnoreOverlay
    this.#submitAgain(op, {
      ...{ locator, oid: redirectObject === '' ? oid : redirectObject, flags: flags | redirected }
    })
  }

  /** A new operation, elsewhere, takes the place of one that was answered. */
  #submitAgain(op: Op, changes: Partial<Request>): void {
    op.session?.remove(op.tid)
    this.#ops.delete(op.tid)
    this.#started.delete(op.tid)
    const tid = nextTid()
    const request = { ...op.request, ...changes }
    Object.assign(op, { tid, attempts: 0, session: undefined, target: undefined, request })
    this.#ops.set(tid, op)
    this.#started.set(tid, op)
    this.#place(op)
  }

  #fence(): void {
    fenced.add(this.#mon)
    this.#stop(blocklistedError)
  }

  /** Fails all ops, locks and watches, now and from now on. The connections go too, with the ops that they have queued. */
  #stop(error: ErrorFactory): void {
    if (this.#stopped !== undefined) return
    this.#stopped = error
    for (const op of [...this.#ops.values()]) this.#fail(op, error(op.request.place, mayHaveExecuted(op)))
    for (const owner of this.#owners) owner.abortResources(error)
    for (const { session } of this.#sessions.values()) session.end(new Error('The objecter has stopped'))
  }

  /** When all that waited for a connection is sent: what takes the place of this one must not overtake the rest. */
  #failSoon(op: Op, error: unknown): void {
    queueMicrotask(() => this.#fail(op, error))
  }

  #fail(op: Op, error: unknown): void {
    if (this.#settle(op)) op.reject(error)
  }

  #settle(op: Op): boolean {
    if (!this.#ops.delete(op.tid)) return false
    this.#deadlines.ended()
    op.done()
    op.session?.remove(op.tid)
    this.#letOthersPass(op)
    if (this.#started.delete(op.tid)) this.#leave(op)
    return true
  }

  /** Makes room for another one. */
  #leave({ bytes, isUncounted }: Op): void {
    if (!isUncounted) this.#inflight.leave(bytes)
  }

  /** Those behind it may have waited for it alone. */
  #letOthersPass(op: Op): void {
    if (this.#waiting.size === 0) return
    const key = objectKey(op)
    if (this.#waiting.get(key) !== op) return
    this.#waiting.delete(key)
    if (!op.isFollowed) return
    for (const other of [...this.#started.values()]) if (other !== op && objectKey(other) === key) this.#place(other)
  }

  /** Aims again. */
  #aim(map: OSDMap, skipped: boolean): void {
    for (const [osd, { session, addrs }] of this.#sessions) {
      // Its host may be gone without a word.
      if (addrsOf(map, osd) !== addrs) session.end(new Error(`osd.${osd} is not there any more`))
    }
    this.#links.aim(map, skipped)
    this.#waiting.clear()
    for (const op of [...this.#started.values()]) {
      op.timeoutCause = undefined
      if (skipped && op.session !== undefined) {
        op.session.remove(op.tid)
        op.session = undefined
      }
    }
    for (const op of [...this.#started.values()]) this.#place(op)
  }

  attach(owner: OpOwner): void {
    this.#owners.add(owner)
  }

  /** Fails the ops of an owner that is destroyed. The objecter closes with its last owner. */
  async detach(owner: OpOwner): Promise<void> {
    this.#owners.delete(owner)
    for (const op of [...this.#ops.values()]) {
      if (op.request.owner === owner) this.#fail(op, closedError(op.request.place, mayHaveExecuted(op)))
    }
    if (this.#owners.size > 0) return
    this.#closing.abort(new Error('The client is closed'))
    this.#stop(closedError)
    this.#deadlines.end()
    await this.map.close()
  }
}
