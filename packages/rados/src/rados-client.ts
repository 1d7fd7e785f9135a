import { systemClock, withDeadline } from '@cephwire/internal'
import { READER_IDLE_TIMEOUT_MS } from './calls.js'
import { RadosClosedError, RadosError, RadosTimeoutError, withMayHaveExecuted } from './errors.js'
import { inTurn, nearestTo } from './near.js'
import type { OSDMap } from '@cephwire/maps'
import type { MonClient } from '@cephwire/mon-client'
import type { Call } from './calls.js'
import type { ObjectRef, TimeoutCause } from './errors.js'
import type { Lifecycle } from './lifecycle.js'
import type { ChooseCopy, ReadPolicy } from './near.js'
import type { Objecter } from './objecter.js'
import type { Outcome, Request } from './op.js'
import type { OpOptions } from './pool-options.js'
import type { RadosOpTrace } from './tracing.js'

const NO_MAP: TimeoutCause = {
  reason: 'unreachable',
  pg: '',
  osds: [],
  hint: 'the monitors have not sent the newest osdmap'
}

const NO_STEPS: Outcome = { version: 0n, outputs: [], bytesReceived: 0 }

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
type ChooseByPolicy = (read?: ReadPolicy) => ChooseCopy | undefined

/** @param usual applies unless a pool or an op has a policy of its own */
export function readPolicy(mon: MonClient, usual: ReadPolicy | undefined): ChooseByPolicy {
  const copies = {
    primary: undefined,
    nearest: nearestTo(() => mon.config.crushLocation),
    balanced: inTurn(mon.globalId)
  }
  return (read = usual ?? readPolicies[mon.config.replicaReadPolicy]) => copies[read]
}

type Shared = Pick<RadosClient, 'mon' | 'objecter' | 'lifecycle' | 'timeout' | 'copyFor' | 'rados'>

/** Asks the monitors for a change of the pools. @returns the epoch of an osdmap that has the change */
export type ChangePools = (pools: MonClient['pools'], options: OpOptions) => Promise<{ readonly epoch: number }>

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
  readonly copyFor: ChooseByPolicy
  /** Returns the Rados that connect() has returned, for traces. */
  readonly rados: () => object
  readonly #call: Call | undefined
  readonly #isBackground: boolean

  constructor({ mon, objecter, lifecycle, timeout, copyFor, rados }: Shared, call?: Call | 'background') {
    this.mon = mon
    this.objecter = objecter
    this.lifecycle = lifecycle
    this.timeout = timeout
    this.copyFor = copyFor
    this.rados = rados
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

  /**
   * Submits an op, which close() waits for unless this is the background client. This is the only async function between a public
   * method and the objecter.
   *
   * @throws RadosError, with the caller's lines in its stack; the signal's reason
   */
  async submit<T>(request: Request, resultOf: (outcome: Outcome) => T, trace?: RadosOpTrace): Promise<T> {
    const calls = this.#isBackground ? undefined : this.lifecycle.calls
    if (calls !== undefined) this.#throwIfClosing(request.place)
    // OSDs refuse an op without steps, and librados does not send it.
    if (request.steps.length === 0) {
      request.signal?.throwIfAborted()
      return resultOf(NO_STEPS)
    }
    let mayHaveWritten = request.writes
    calls?.enter(this.#call, request.writes)
    try {
      const outcome = await this.objecter.submit(request)
      if (trace !== undefined) trace.bytesReceived = outcome.bytesReceived
      return resultOf(outcome)
    } catch (error) {
      if (error instanceof RadosError) {
        mayHaveWritten &&= error.mayHaveExecuted
        Error.captureStackTrace(error)
      }
      throw error
    } finally {
      calls?.leave(this.#call, request.writes, mayHaveWritten)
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
  async keepOpen<T>(place: ObjectRef, work: (client: RadosClient) => Promise<T>): Promise<T> {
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
  async *iterate<T>(
    items: (client: RadosClient) => AsyncIterable<T>,
    signal: AbortSignal | undefined
  ): AsyncGenerator<T, void, undefined> {
    signal?.throwIfAborted()
    const { handle, touch, end } = this.begin(READER_IDLE_TIMEOUT_MS)
    try {
      for await (const item of items(handle)) {
        yield item
        signal?.throwIfAborted()
        touch()
      }
    } finally {
      end()
    }
  }

  /** Asks the monitors for their newest epoch, and waits for that osdmap. @param pool name for errors */
  latestMap(pool: string, { signal, timeout = this.timeout }: OpOptions = {}): Promise<OSDMap> {
    const since = systemClock.now()
    return this.#askMonitors({ pool, oid: '' }, { signal }, async signal => {
      const { newest } = await this.mon.getVersion('osdmap', { signal, timeout })
      return this.#mapOf(Number(newest), pool, { since, signal, timeout })
    })
  }

  /** Changes a pool or its snapshots, and waits for the osdmap that has the change. @param pool name for errors */
  changePools(pool: string, options: OpOptions | undefined, change: ChangePools): Promise<OSDMap> {
    const since = systemClock.now()
    const timeout = options?.timeout ?? this.timeout
    return this.#askMonitors({ pool, oid: '' }, { signal: options?.signal, writes: true }, async signal => {
      const { epoch } = await change(this.mon.pools, { signal, timeout })
      return this.#mapOf(epoch, pool, { since, signal, timeout }).catch((error: unknown) => {
        throw withMayHaveExecuted(error)
      })
    })
  }

  /** Runs requests to the monitors as one call. destroy() aborts them, also on a MonClient that stays open. */
  #askMonitors<T>(
    place: ObjectRef,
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

  #throwIfClosing(place: ObjectRef): void {
    if (!this.lifecycle.calls.accepts(this.#call)) throw new RadosClosedError(place)
  }

  /**
   * Waits for an osdmap of this epoch or a newer one.
   *
   * @throws RadosTimeoutError; RadosClosedError; the signal's reason
   */
  #mapOf(epoch: number, pool: string, { since, timeout, signal }: Limits): Promise<OSDMap> {
    const late = (): Error => new RadosTimeoutError({ pool, oid: '' }, timeout, NO_MAP, false)
    const left = timeout === 0 ? undefined : Math.max(0, since + timeout - systemClock.now())
    return withDeadline({ clock: systemClock, timeout: left, late, signals: [signal] }, signal =>
      this.objecter.map.of(epoch, signal)
    )
  }
}
