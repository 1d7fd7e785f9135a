import { isDate } from 'node:util/types'
import { Errno } from '@cephwire/codec'
import { PoolFlag, PoolType } from '@cephwire/maps'
import { NO_SNAP, OsdFlag } from '@cephwire/messages/osd-ops'
import { PoolDeletedError, RadosError } from './errors.js'
import { ORDERED } from './pending-writes.js'
import * as steps from './steps.js'
import { traceOp } from './tracing.js'
import type { PgPool } from '@cephwire/maps'
import type { ObjectLocator } from '@cephwire/messages'
import type { ObjectRef } from './errors.js'
import type { Outcome, Request } from './op.js'
import type { OpOptions, PoolView, ReadOpOptions, WriteOpOptions, WriteResult } from './pool-options.js'
import type { ChangePools, OpenCall, RadosClient } from './rados-client.js'
import type { Step } from './steps.js'
import type { RadosOpTrace } from './tracing.js'

/** A view whose snapshot has been resolved to its id. */
export type ResolvedView = Omit<PoolView, 'snapshot'> & { readonly snapshot?: bigint | undefined }

/** Fields of a request that differ from those of an ordinary op. */
export type Overrides = Partial<
  Pick<Request, 'locator' | 'writes' | 'frees' | 'upkeep' | 'flags' | 'snapid' | 'link' | 'since'>
>

const NONE = {}
/** Overrides of an op that frees space, and so proceeds in a full pool. */
export const FREES: Overrides = { frees: true }
/** Overrides of a write whose steps return output. */
export const RETURNS_OUTPUT: Overrides = { writes: true, flags: OsdFlag.ReturnVec }

const fullFlags = { try: OsdFlag.FullTry, force: OsdFlag.FullTry | OsdFlag.FullForce } as const

const firstOutput = ({ outputs }: Outcome): unknown => outputs[0]
const writeResult = ({ version }: Outcome): WriteResult => ({ version })
export const wholeOutcome = (outcome: Outcome): Outcome => outcome

/** Turns steps into requests to one pool, and traces them: `IoCtxImpl` of librados. Callers validate the options. */
export class IoContext {
  readonly client: RadosClient
  readonly id: bigint
  readonly name: string
  readonly view: ResolvedView
  readonly locator: ObjectLocator

  constructor(client: RadosClient, id: bigint, name: string, view: ResolvedView = NONE) {
    this.client = client
    this.id = id
    this.name = name
    this.view = view
    this.locator = { pool: id, key: view.locator ?? '', nspace: view.namespace ?? '', hash: -1n }
  }

  /** The pool in the newest osdmap; undefined once it is deleted. */
  get pgPool(): PgPool | undefined {
    return this.client.objecter.map.newest?.pools.get(this.id)
  }

  /** As `Pool#alignment`. */
  get alignment(): number {
    const pool = this.pgPool
    const isUnaligned = pool?.type !== PoolType.Erasure || (pool.flags & PoolFlag.EC_OVERWRITES) !== 0n
    return isUnaligned ? 1 : Math.max(1, pool.stripeWidth)
  }

  refOf(oid: string): ObjectRef {
    return { pool: this.name, oid }
  }

  /** Returns the same view, with its ops submitted through another client. */
  through(client: RadosClient): IoContext {
    return new IoContext(client, this.id, this.name, this.view)
  }

  /** Runs several ops as one call in flight. */
  keepOpen<T>(work: (io: IoContext) => Promise<T>): Promise<T> {
    return this.client.keepOpen(this.refOf(''), client => work(this.through(client)))
  }

  /** Runs an iteration as one call in flight. */
  iterate<T>(options: OpOptions, items: (io: IoContext) => AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
    return this.client.iterate(client => items(this.through(client)), options.signal)
  }

  /** Begins the call of a stream. @param idleTimeout milliseconds; 0 for no limit. Default: the timeout of an op */
  begin(idleTimeout = this.client.timeout): OpenCall<IoContext> {
    const call = this.client.begin(idleTimeout === 0 ? Infinity : idleTimeout)
    return { ...call, handle: this.through(call.handle) }
  }

  /** As `RadosClient#changePools()`, for a change of this pool. @throws PoolDeletedError */
  async changePool(options: OpOptions | undefined, change: ChangePools): Promise<void> {
    if (this.pgPool === undefined) throw new PoolDeletedError(this.refOf(''))
    await this.client.changePools(this.name, options, change)
  }

  /** Runs an op of one step, and returns the step's output. */
  get<T>(operation: string, oid: string, step: Step<T>, options?: ReadOpOptions, overrides?: Overrides): Promise<T> {
    return this.run(operation, oid, [step], firstOutput, options, overrides) as Promise<T>
  }

  /** Runs an op of one step on a PG. The view's snapshot does not apply: OSDs list only current objects. */
  getOfPg<T>(operation: string, locator: ObjectLocator, step: Step<T>, options?: OpOptions): Promise<T> {
    return this.get(operation, '', step, options, { locator, flags: OsdFlag.PgOp, snapid: NO_SNAP })
  }

  /** Runs a write op of one step. */
  change(
    operation: string,
    oid: string,
    step: Step<unknown>,
    options?: WriteOpOptions,
    overrides?: Overrides
  ): Promise<WriteResult> {
    return this.run(operation, oid, [step], writeResult, options, overrides)
  }

  /**
   * Runs an op.
   *
   * @param operation name in the trace; undefined for an op that is not traced on its own
   * @param resultOf converts the reply to the result of the call
   * @throws TypeError, synchronously
   */
  run<T>(
    operation: string | undefined,
    oid: string,
    request: readonly Step<unknown>[],
    resultOf: (outcome: Outcome) => T,
    options: ReadOpOptions & WriteOpOptions = NONE,
    overrides: Overrides = NONE
  ): Promise<T> {
    checkName(oid, 'object')
    checkMtime(options.mtime)
    if (operation === undefined) return this.#submit(oid, request, resultOf, options, overrides)
    let trace: RadosOpTrace | undefined
    return traceOp(
      () => (trace = this.#traceOf(operation, oid, steps.inputBytes(request))),
      () => this.#submit(oid, request, resultOf, options, overrides, trace)
    )
  }

  /** Traces a call of several ops as one operation. */
  trace<T>(operation: string, oid: string, bytesSent: number, call: () => Promise<T>): Promise<T> {
    return traceOp(() => this.#traceOf(operation, oid, bytesSent), call)
  }

  #traceOf(operation: string, oid: string, bytesSent: number): RadosOpTrace {
    const { client, name: pool, locator } = this
    return { client: client.rados(), operation, pool, namespace: locator.nspace, oid, bytesSent, bytesReceived: 0 }
  }

  #submit<T>(
    oid: string,
    request: readonly Step<unknown>[],
    resultOf: (outcome: Outcome) => T,
    { signal, timeout = this.client.timeout, mtime, ordered = false, readPolicy }: ReadOpOptions & WriteOpOptions,
    overrides: Overrides,
    trace?: RadosOpTrace
  ): Promise<T> {
    const { client, view } = this
    const place = this.refOf(oid)
    const writes = request.some(steps.writes)
    if (writes && view.snapshot !== undefined) return Promise.reject(new RadosError(Errno.EROFS, place))
    const needsPrimary = ordered || request.some(steps.needsPrimary)
    const fullFlag = view.full === undefined ? 0 : fullFlags[view.full]
    return client.submit(
      {
        owner: client.lifecycle,
        place,
        locator: overrides.locator ?? this.locator,
        oid,
        steps: request,
        writes: overrides.writes ?? writes,
        frees: overrides.frees ?? false,
        upkeep: overrides.upkeep ?? false,
        snapid: overrides.snapid ?? view.snapshot,
        snapContext: view.snapContext,
        mtime,
        copy: needsPrimary ? undefined : client.copyFor(readPolicy ?? view.readPolicy),
        signal,
        timeout,
        since: overrides.since,
        link: overrides.link,
        flags: (overrides.flags ?? 0) | fullFlag | (ordered && !writes ? ORDERED : 0)
      },
      resultOf,
      trace
    )
  }
}

/** @throws TypeError unless the name is a string */
export function checkName(name: unknown, of: string): void {
  if (typeof name !== 'string') throw new TypeError(`The ${of} name must be a string, not ${typeof name}`)
}

function checkMtime(mtime: unknown): void {
  if (mtime === undefined) return
  if (!isDate(mtime)) throw new TypeError('The option mtime must be a Date')
  const seconds = mtime.getTime() / 1000
  // utime_t has 32 bits of seconds.
  if (!(seconds >= 0 && seconds < 2 ** 32)) throw new RangeError('The option mtime must be a date from 1970 to 2106')
}
