/*
  Watching an object                         src/osdc/Objecter.cc, linger_*; src/osd/Watch.cc

    WATCH                →             the OSD remembers the watch, in the object
    PING                 →             every 5 s; after 30 s without one the OSD forgets it
                         ←  event 1    somebody notifies
    NOTIFY_ACK           →
    RECONNECT            →             after each change of the OSD or of the connection: who notified may have given up
                         ←  event 3    the watch is over; or PING and RECONNECT get ENOTCONN
                                         PING gets ETIMEDOUT: the OSD wants a RECONNECT
*/
import { ownBytes } from '@cephwire/codec'
import { OsdWatchOp } from '@cephwire/messages/osd-ops'
import { onAbort, Queue, systemClock, toBuffer } from '@cephwire/internal'
import { isErrno, PoolNotFoundError, RadosError, RadosTimeoutError } from './errors.js'
import { joinRequest } from './lifecycle.js'
import { MOVED } from './op.js'
import * as steps from './steps.js'
import type { BytesLike } from '@cephwire/codec'
import type { MWatchNotify } from '@cephwire/messages'
import type { ObjectRef } from './errors.js'
import type { Resource } from './lifecycle.js'
import type { TakeEvent } from './objecter.js'
import type { Outcome, Request } from './op.js'
import type { OpOptions } from './pool-options.js'
import type { Step } from './steps.js'

/** A way to one object, and back. */
export interface ObjectLine {
  readonly place: ObjectRef
  /** As `Lifecycle#hold()`. */
  hold(resource: Resource): () => void
  /** @param operation name in the trace; undefined for no trace */
  run(
    request: readonly Step<unknown>[],
    options?: OpOptions,
    more?: Partial<Pick<Request, 'link' | 'upkeep' | 'since'>>,
    operation?: string
  ): Promise<Outcome>
  /** As the objecter's. */
  listen(take: TakeEvent): { readonly cookie: bigint; readonly stop: () => void }
}

/** A notification from `Pool#notify()`. */
export interface Notification {
  readonly kind: 'notify'
  /** Id of the notification, the same for all watchers. */
  readonly id: bigint
  readonly payload: Buffer
  /** The global_id of the notifier. */
  readonly notifier: bigint
  /**
   * Replies to the notifier; only the first call sends a reply. Without a call, an empty reply is sent when the next event is
   * requested. An abort ends the wait, not the request. Implements `rados_notify_ack()`.
   *
   * @throws RadosError
   */
  reply(payload?: BytesLike, options?: OpOptions): Promise<void>
}

/** The watch was interrupted, so notifications may have been lost. Read the object again. */
export interface WatchGap {
  readonly kind: 'gap'
}

export type WatchEvent = Notification | WatchGap

/** CEPH_WATCH_EVENT_*: src/include/rados.h */
export const WatchOpcode = { Notify: 1, NotifyComplete: 2, Disconnect: 3 } as const

/** Objecter's tick. */
const PING_PERIOD = 5000
/** Milliseconds before the watch is made known again. */
export const PAUSE = 200
/** Milliseconds for the OSD to forget the watch when it ends. */
const UNWATCH_TIMEOUT = 2000
/** Notifications that wait for a slow reader. */
const MAX_WAITING = 1024

const OVER = new Error('The watch is over')
const UNLIMITED: OpOptions = { timeout: 0 }

/** An open watch. Iterate over it or close it: notifiers wait for its replies. */
export class Watch implements AsyncIterableIterator<WatchEvent>, AsyncDisposable {
  readonly #line: ObjectLine
  /** Id of the watch within this client, as `Pool#listWatchers()` lists it. */
  readonly cookie: bigint
  readonly #stopListening: () => void
  readonly #events = new Queue<WatchEvent>()
  readonly #ready: Promise<void>
  readonly #ended: () => void
  /** Notifications that the reader has not taken. */
  #waiting = 0
  /** Whether the reader will hear that there were more. */
  #isFull = false
  /** What the reader has got and not answered. */
  #open: Notification | undefined
  #link = new AbortController()
  #isClosed = false
  /** Why the watch has ended, unless it was closed. */
  #error: Error | undefined
  #closed: Promise<void> | undefined
  /** By the clock, when the OSD was asked for what it has confirmed. Undefined if it does not know the watch. */
  #confirmed: number | undefined

  /**
   * @internal use Pool#watch()
   * @param options the timeout is for the beginning, the signal ends the watch
   */
  constructor(line: ObjectLine, options: OpOptions) {
    this.#line = line
    this.#ended = line.hold({
      // The OSD drops a watch that is not pinged, so closing the client does not fail for it.
      release: () => this.close().catch(() => undefined),
      abort: error => this.#abort(error(line.place, false))
    })
    const { cookie, stop } = line.listen(event => this.#take(event))
    this.cookie = cookie
    const stopWaiting = onAbort(options.signal, () => void this.#closeOnce(options.signal!.reason as Error))
    this.#stopListening = () => {
      stop()
      stopWaiting()
    }
    this.#ready = new Promise((resolve, reject) => {
      const over = (): void => reject(this.#error ?? OVER)
      this.#keep(options, resolve).then(over, (error: unknown) => {
        const reason = error as Error
        reject(reason)
        // The OSD may know the watch, and those who notify would wait for it.
        const unwatched =
          reason instanceof RadosTimeoutError ? this.#unwatch().catch(() => undefined) : Promise.resolve()
        this.#end(reason)
        this.#closed ??= unwatched.then(this.#ended)
      })
    })
    // The error comes out of the iteration, too.
    this.#ready.catch(() => undefined)
  }

  /**
   * Resolves when the OSD knows the watch: from then on nothing is missed.
   *
   * @throws RadosError with ENOENT for an object that does not exist; RadosTimeoutError; the signal's reason; an error when
   * the watch is closed before
   */
  ready(): Promise<void> {
    return this.#ready
  }

  /**
   * Milliseconds since the OSD has last confirmed the watch, which it does every 5 seconds; Infinity while it does not know
   * the watch.
   */
  get sinceConfirmed(): number {
    return this.#confirmed === undefined || this.#isClosed ? Infinity : systemClock.now() - this.#confirmed
  }

  /** Makes the watch known, again and again, until it is closed. */
  async #keep(options: OpOptions, ready: () => void): Promise<void> {
    let isKnown = false
    let wasKnown = false
    let isInterrupted = false
    // Only the beginning has a limit.
    let limit = options
    const since = systemClock.now()
    for (let gen = 0; !this.#isClosed; gen++) {
      this.#link = new AbortController()
      const { signal } = this.#link
      try {
        await this.#send(isKnown ? OsdWatchOp.Reconnect : OsdWatchOp.Watch, gen, limit, since)
        // Those who have notified in the meantime may have given up.
        if (wasKnown) this.#events.push({ kind: 'gap' })
        isKnown = wasKnown = true
        isInterrupted = false
        limit = UNLIMITED
        ready()
        for (;;) {
          await systemClock.sleep(PING_PERIOD, { signal })
          await this.#send(OsdWatchOp.Ping, gen, UNLIMITED)
        }
      } catch (error) {
        this.#link.abort(OVER)
        if (this.#isOver()) return
        const isLost = isKnown && (error === OVER || isErrno(error, 'ENOTCONN'))
        const hasMoved = error === MOVED || hasToReconnect(error)
        if (isLost) this.#confirmed = undefined
        if (!isLost && !hasMoved) throw error
        // It may take long until the OSD knows the watch again.
        if (wasKnown && !isInterrupted) this.#events.push({ kind: 'gap' })
        isInterrupted = true
        if (hasMoved) await systemClock.sleep(PAUSE)
        else isKnown = false
      }
    }
  }

  /** It may have been closed while something else was waited for. */
  #isOver(): boolean {
    return this.#isClosed
  }

  async #send(op: number, gen: number, options: OpOptions, since?: number): Promise<void> {
    const asked = systemClock.now()
    // Registering may have to write the object. Pings and reconnects are not traced.
    const isUpkeep = op !== OsdWatchOp.Watch
    const overrides = { link: this.#link, since, upkeep: isUpkeep }
    await this.#line.run([steps.watch(this.cookie, op, gen)], options, overrides, isUpkeep ? undefined : 'watch')
    this.#confirmed = asked
  }

  #take({ opcode, notifyId, notifierGid: notifier, bl }: MWatchNotify): void {
    if (opcode === WatchOpcode.Disconnect) this.#link.abort(OVER)
    if (opcode !== WatchOpcode.Notify) return
    let answered: Promise<void> | undefined
    const send = (payload: BytesLike, timeout: number | undefined): Promise<void> =>
      (answered ??= this.#line
        .run([steps.notifyAck(notifyId, this.cookie, payload)], { timeout }, { upkeep: true }, 'notifyAck')
        .then(() => undefined))
    const reply: Notification['reply'] = (payload = '', options?) =>
      joinRequest('notification.reply', options, timeout => send(payload, timeout))
    if (this.#waiting === MAX_WAITING) {
      if (!this.#isFull) this.#events.push({ kind: 'gap' })
      this.#isFull = true
      reply().catch(() => undefined)
      return
    }
    this.#waiting++
    // A copy, since it may be kept for long.
    this.#events.push({ kind: 'notify', id: notifyId, payload: toBuffer(ownBytes(bl)), notifier, reply })
  }

  async next(): Promise<IteratorResult<WatchEvent, undefined>> {
    this.#answerLast()
    const next = await this.#events.next()
    if (next.done !== true && next.value.kind === 'notify') {
      this.#waiting--
      this.#isFull = false
      this.#open = next.value
    }
    return next
  }

  #answerLast(): void {
    // Who notifies may have given up.
    this.#open?.reply().catch(() => undefined)
    this.#open = undefined
  }

  async return(): Promise<IteratorReturnResult<undefined>> {
    // Leaving a loop must not throw for a watch that the OSD drops by itself. A later close() reports it.
    await this.close().catch(() => undefined)
    return { value: undefined, done: true }
  }

  /**
   * Ends the watch, and unregisters it from the OSD. Idempotent. An abort ends the wait, not the request. Implements
   * `rados_unwatch2()`.
   *
   * @throws RadosError if the OSD has not confirmed that within `timeout`, 2 seconds by default. The iteration has ended all the same, and notifiers
   * may wait for this watch until the OSD drops it, after 30 seconds by default
   */
  close(options?: OpOptions): Promise<void> {
    return joinRequest('watch.close', options, timeout => this.#closeOnce(undefined, timeout))
  }

  #closeOnce(error?: Error, timeout?: number): Promise<void> {
    this.#closed ??= this.#close(error, timeout)
    // After an abort, no caller may be there to handle the error.
    this.#closed.catch(() => undefined)
    return this.#closed
  }

  async #close(error: Error | undefined, timeout: number | undefined): Promise<void> {
    this.#answerLast()
    this.#isClosed = true
    this.#link.abort(OVER)
    const unwatched = this.#unwatch(timeout)
    // After an abort, the reader neither waits for the OSD nor gets the queued events.
    if (error !== undefined) {
      this.#events.clear()
      this.#end(error)
    }
    try {
      await unwatched
    } finally {
      if (error === undefined) this.#end()
      this.#ended()
    }
  }

  async #unwatch(timeout = UNWATCH_TIMEOUT): Promise<void> {
    const unwatch = [steps.watch(this.cookie, OsdWatchOp.Unwatch, 0)]
    try {
      await this.#line.run(unwatch, { timeout }, { upkeep: true }, 'unwatch')
    } catch (error) {
      // A watch ends with its object.
      if (!isErrno(error, 'ENOENT') && !(error instanceof PoolNotFoundError)) throw error
    }
  }

  /** Ends the watch without I/O. Queued notifications are dropped: they cannot be answered, and must not be acted on. */
  #abort(error: Error): void {
    if (this.#isClosed) return
    this.#closed ??= Promise.resolve()
    this.#events.clear()
    this.#end(error)
    this.#link.abort(OVER)
    this.#ended()
  }

  #end(error?: Error): void {
    this.#isClosed = true
    this.#error ??= error
    this.#stopListening()
    this.#events.end(error)
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** The OSD knows the watch, but not this connection. */
const hasToReconnect = (error: unknown): boolean => error instanceof RadosError && error.code === 'ETIMEDOUT'
