import { systemClock, withDeadline } from '@cephwire/internal'
import { READER_IDLE_TIMEOUT_MS } from './calls.js'
import { RadosClosedError, RadosError, RadosTimeoutError } from './errors.js'
import { inTurn, nearestTo } from './near.js'
import type { OSDMap } from '@cephwire/maps'
import type { MonClient } from '@cephwire/mon-client'
import type { Call } from './calls.js'
import type { ObjectPlace, Silence } from './errors.js'
import type { Lifecycle } from './lifecycle.js'
import type { ChooseCopy, ReadFrom } from './near.js'
import type { Objecter } from './objecter.js'
import type { Outcome, Request } from './op.js'

const NO_MAP: Silence = {
  ...{ reason: 'unreachable', pg: '', osds: [] },
  likely: 'the monitors have not sent the newest osdmap'
}

/** rados_replica_read_policy */
const readPolicies = { default: 'primary', localize: 'nearest', balance: 'balanced' } as const

interface Limits {
  /** By the system's clock: when the call began whose time this is. */
  readonly since: number
  /** Milliseconds; 0 for no limit. */
  readonly timeout: number
  readonly signal: AbortSignal | undefined
}

/** Chooses the OSD for a read; undefined for the primary. */
type ReadPolicy = (read?: ReadFrom) => ChooseCopy | undefined

/** @param usual applies unless a pool or an op has a policy of its own */
export function readPolicy(mon: MonClient, usual: ReadFrom | undefined): ReadPolicy {
  const copies = {
    primary: undefined,
    nearest: nearestTo(() => mon.config.crushLocation),
    balanced: inTurn(mon.globalId)
  }
  return (read = usual ?? readPolicies[mon.config.replicaReadPolicy]) => copies[read]
}

type Shared = Pick<RadosClient, 'mon' | 'objecter' | 'lifecycle' | 'timeout' | 'copyFor'>

/** A call of several ops that its caller drives, such as a stream. */
export interface OpenCall<Handle> {
  /** Makes the ops of the call. */
  readonly handle: Handle
  /** Records activity of the caller. */
  readonly touch: () => void
  /** As `Call#annotate()`. */
  readonly annotate: (error: unknown) => unknown
  readonly end: () => void
}

/** The client behind a Rados and its pools. Each call of several ops has a copy, which marks the ops as part of that call. */
export class RadosClient {
  readonly mon: MonClient
  readonly objecter: Objecter
  readonly lifecycle: Lifecycle
  /** Milliseconds for one operation, unless it says another number. */
  readonly timeout: number
  readonly copyFor: ReadPolicy
  readonly #call: Call | undefined
  readonly #isBackground: boolean

  constructor({ mon, objecter, lifecycle, timeout, copyFor }: Shared, call?: Call | 'background') {
    this.mon = mon
    this.objecter = objecter
    this.lifecycle = lifecycle
    this.timeout = timeout
    this.copyFor = copyFor
    this.#isBackground = call === 'background'
    this.#call = call === 'background' ? undefined : call
  }

  /**
   * Returns the client for the ops of a lock or a watch, which go on while close() drains and are not waited for. If new calls
   * are refused, so are these ops.
   */
  background(): RadosClient {
    return this.lifecycle.calls.accepts(this.#call) ? new RadosClient(this, 'background') : this
  }

  /** Submits an op, which close() waits for. @throws RadosError; the signal's reason */
  async submit(request: Request): Promise<Outcome> {
    if (this.#isBackground) return this.objecter.submit(request)
    const { calls } = this.lifecycle
    this.#throwIfClosing(request.place)
    let mayHaveWritten = request.writes
    calls.enter(this.#call, request.writes)
    try {
      return await this.objecter.submit(request)
    } catch (error) {
      if (error instanceof RadosError) mayHaveWritten &&= error.mayHaveExecuted
      throw error
    } finally {
      calls.leave(this.#call, request.writes, mayHaveWritten)
    }
  }

  /** Runs a change that does not go through `submit()`, so that `mayHaveExecuted` of the enclosing calls accounts for it. */
  async #countAsWrite<T>(change: () => Promise<T>): Promise<T> {
    const { calls } = this.lifecycle
    let mayHaveWritten = true
    calls.enter(this.#call, true)
    try {
      return await change()
    } catch (error) {
      if (error instanceof RadosError) mayHaveWritten = error.mayHaveExecuted
      throw error
    } finally {
      calls.leave(this.#call, true, mayHaveWritten)
    }
  }

  /** Begins a call that close() waits for until it ends, or has been idle for `idleTimeout` milliseconds. */
  begin(idleTimeout: number): OpenCall<RadosClient> {
    const { calls } = this.lifecycle
    const call = calls.begin(this.#call, idleTimeout)
    return {
      handle: new RadosClient(this, call),
      touch: () => calls.touch(call),
      annotate: error => call.annotate(error),
      end: () => calls.end(call)
    }
  }

  /** Runs `work` as one call. @throws RadosClosedError; the error of `work` */
  async keepOpen<T>(place: ObjectPlace, work: (client: RadosClient) => Promise<T>): Promise<T> {
    this.#throwIfClosing(place)
    const { handle, annotate, end } = this.begin(Infinity)
    try {
      return await work(handle)
    } catch (error) {
      throw annotate(error)
    } finally {
      end()
    }
  }

  /** Runs an iteration as one call, which begins with the first `next()`. */
  async *iterate<T>(items: (client: RadosClient) => AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
    const { handle, touch, end } = this.begin(READER_IDLE_TIMEOUT_MS)
    try {
      for await (const item of items(handle)) {
        yield item
        touch()
      }
    } finally {
      end()
    }
  }

  /** Runs requests to the monitors as one call. destroy() aborts them, also on a MonClient that stays open. */
  askMonitors<T>(
    place: ObjectPlace,
    { signal, writes = false }: { readonly signal: AbortSignal | undefined; readonly writes?: boolean },
    ask: (signal: AbortSignal) => Promise<T>
  ): Promise<T> {
    return this.keepOpen(place, async client => {
      if (writes) this.objecter.throwIfStopped({ owner: this.lifecycle, place })
      const stop = new AbortController()
      const unregister = this.lifecycle.hold({
        release: () => Promise.resolve(),
        abort: error => {
          // A fenced client can still look pools up, as in librados.
          if (writes || this.lifecycle.isDestroyed) stop.abort(error(place, writes))
        }
      })
      try {
        const run = (): Promise<T> =>
          withDeadline({ clock: systemClock, late: () => undefined, signals: [signal, stop.signal] }, ask)
        return await (writes ? client.#countAsWrite(run) : run())
      } finally {
        unregister()
      }
    })
  }

  #throwIfClosing(place: ObjectPlace): void {
    if (!this.lifecycle.calls.accepts(this.#call)) throw new RadosClosedError(place)
  }

  /**
   * Waits for an osdmap of this epoch or a newer one.
   *
   * @throws RadosTimeoutError; RadosClosedError; the signal's reason
   */
  mapOf(epoch: number, pool: string, { since, timeout, signal }: Limits): Promise<OSDMap> {
    const late = (): Error => new RadosTimeoutError({ pool, oid: '' }, timeout, NO_MAP, false)
    const left = timeout === 0 ? undefined : Math.max(0, since + timeout - systemClock.now())
    return withDeadline({ clock: systemClock, timeout: left, late, signals: [signal] }, signal =>
      this.objecter.map.of(epoch, signal)
    )
  }
}
