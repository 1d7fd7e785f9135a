/*
  What has a name: pools, and snapshots of whole pools        src/mon/OSDMonitor.cc, prepare_command_impl()

  To MPoolOp, with which librados creates and deletes them, monitors answer 0 also when they have done nothing. Commands say
  more.
*/
import { randomInt } from 'node:crypto'
import { Errno } from '@cephwire/codec'
import { decodeFront, monCommandAck } from '@cephwire/messages'
import { checkString } from '../call-options.js'
import { invalidArgument, MonCommandError, MonOutcomeUnknownError, outOfRange } from '../errors.js'
import { commandRequest, decodeCommandReply } from './command.js'
import type { Core } from '../core.js'
import type { MonCommand } from './command.js'
import type { BareRequest, RequestOptions } from './request.js'

export interface CreatePoolOptions extends RequestOptions {
  /** Number of a CRUSH rule. Default: the cluster's. */
  readonly crushRule?: number | undefined
}

/** What became of an operation on a pool. */
export interface PoolOpResult {
  /** Of an osdmap that has the change. */
  readonly epoch: number
}

/** A pool: a string is always its name, even `'8'`; a number or a bigint is its id; an object is a Pool of @cephwire/rados. */
export type PoolRef = string | number | bigint | { readonly id: number | bigint; readonly fsid?: string }

/** A snapshot of a whole pool. */
export interface PoolSnapshot {
  readonly id: bigint
  readonly name: string
  /** Creation time. */
  readonly time: Date
}

/** The largest pool id that MPoolOp can carry. A larger id would wrap around to another pool. */
const MAX_POOL_ID = 0xffff_ffff

/**
 * Returns the name or the id of a pool.
 *
 * @throws TypeError for a value that is not a PoolRef, or a Pool of another cluster; RangeError for an id that no pool can have
 */
export function nameOrId(core: Core, pool: PoolRef): string | number {
  if (typeof pool === 'string') return pool
  const given = (pool as { readonly id?: unknown } | null | undefined)?.id ?? pool
  if (typeof given !== 'bigint' && !Number.isInteger(given)) {
    throw invalidArgument('pool', 'The pool must be a name (string) or an id (integer or bigint)')
  }
  if (typeof pool === 'object' && pool.fsid !== undefined && pool.fsid !== core.monmaps.monmap.fsid) {
    throw invalidArgument('pool', 'The pool belongs to another cluster')
  }
  const id = Number(given)
  if (id < 0 || id > MAX_POOL_ID)
    throw outOfRange('pool', `The pool id must be between 0 and ${MAX_POOL_ID}, got ${id}`)
  return id
}

/** The fields that are used of a pool in the reply to `osd pool ls detail`. */
interface ListedPool {
  readonly pool_id: number
  readonly pool_name: string
  readonly pool_snaps: readonly { readonly snapid: number; readonly name: string; readonly stamp: string }[]
  readonly options: { readonly target_size_bytes?: number }
}

/** Bytes: so little makes no difference to the autoscaler. */
const SMALL = 2 ** 30

export async function createPool(core: Core, name: string, given: CreatePoolOptions): Promise<PoolOpResult> {
  checkString(name, 'pool name')
  const { crushRule, ...options } = given
  return inSteps(core, 'pool create', options, async steps => {
    const find = async (): Promise<ListedPool | undefined> =>
      (await steps.pools()).find(({ pool_name }) => pool_name === name)
    const exists = (): MonCommandError => steps.refused('EEXIST', `pool '${name}' already exists`)
    if ((await find()) !== undefined) throw exists()
    // All who create a pool within a second get the same answer. So the pool itself says whose it is, until that is known.
    const mark = randomInt(1, SMALL)
    const { epoch } = await steps.change({
      ...{ prefix: 'osd pool create', pool: name, pool_type: 'replicated', target_size_bytes: mark },
      // Names with a dot in front are for Ceph's own programs, some of which come this way.
      yes_i_really_mean_it: true,
      ...(crushRule === undefined ? {} : { rule: await steps.ruleName(crushRule) })
    })
    if ((await find())?.options.target_size_bytes !== mark) throw exists()
    await steps.change({ prefix: 'osd pool set', pool: name, var: 'target_size_bytes', val: '0' })
    return { epoch }
  })
}

/** What becomes of a snapshot: how monitors say that they have done it now, and the error if there is nothing to do. */
const snapChanges = {
  mksnap: { done: 'created ', errno: 'EEXIST', why: 'already exists' },
  rmsnap: { done: 'removed ', errno: 'ENOENT', why: 'does not exist' }
} as const

/** Creates or removes a pool snapshot. Only a snapshot to be removed can be given by its id. */
export function changeSnap(
  core: Core,
  change: keyof typeof snapChanges,
  ref: PoolRef,
  snapshot: string | number | bigint,
  options: RequestOptions
): Promise<PoolOpResult> {
  const poolRef = nameOrId(core, ref)
  const isId = change === 'rmsnap' && (typeof snapshot === 'bigint' || Number.isInteger(snapshot))
  if (!isId) checkString(snapshot, 'snapshot name')
  const { done, errno, why } = snapChanges[change]
  return inSteps(core, `pool ${change}`, options, async steps => {
    const { pool_name: pool, pool_snaps: snaps } = await steps.pool(poolRef)
    const nothingToDo = (): MonCommandError => steps.refused(errno, `pool ${pool} snap ${snapshot} ${why}`)
    const found = snaps.find(({ snapid, name }) => (isId ? snapid === Number(snapshot) : name === snapshot))
    if ((found !== undefined) === (change === 'mksnap')) throw nothingToDo()
    const { epoch, status } = await steps.change({ prefix: `osd pool ${change}`, pool, snap: found?.name ?? snapshot })
    if (!status.startsWith(done) && !(await steps.mayBeRepeated())) throw nothingToDo()
    return { epoch }
  })
}

export function listSnaps(core: Core, ref: PoolRef, options: RequestOptions): Promise<readonly PoolSnapshot[]> {
  const poolRef = nameOrId(core, ref)
  return inSteps(core, 'pool lssnap', options, async steps => {
    const { pool_snaps: snaps } = await steps.pool(poolRef)
    return snaps.map(({ snapid, name, stamp }) => ({ id: BigInt(snapid), name, time: new Date(stamp) }))
  })
}

/** Runs several requests with one deadline. */
export async function inSteps<T>(
  core: Core,
  what: string,
  options: RequestOptions,
  run: (steps: Steps) => Promise<T>
): Promise<T> {
  const { signal, timeout, resend } = options
  let steps: Steps | undefined
  return core.requests.inTime(
    what,
    { signal, timeout },
    signal => run((steps = new Steps(core, what, { signal, timeout: 0, resend }))),
    () => {
      const { attempts = 0, isChanging = false } = steps ?? {}
      return { mayHaveExecuted: isChanging, ...core.inquiry.explain({ what, hints: {}, attempts }) }
    }
  )
}

/** The requests of one operation. */
class Steps {
  readonly #core: Core
  readonly #what: string
  readonly #options: RequestOptions
  readonly #began: number
  /** How often the present request was sent. */
  attempts = 0
  /** Whether something was sent that changes the cluster. */
  isChanging = false

  constructor(core: Core, what: string, options: RequestOptions) {
    this.#core = core
    this.#what = what
    this.#options = options
    this.#began = core.clock.now()
  }

  run<T>(request: BareRequest<T>): Promise<T> {
    this.attempts = 0
    const onSent = (): void => {
      this.attempts++
      this.isChanging ||= request.readOnly !== true
    }
    return this.#core.requests.run({ ...request, ...this.#options, onSent })
  }

  async #ask<T>(command: Exclude<MonCommand, string>): Promise<T> {
    const request = commandRequest(this.#core.monmaps.monmap.fsid, { ...command, format: 'json' })
    return (await this.run(request)).json<T>()
  }

  pools(): Promise<readonly ListedPool[]> {
    return this.#ask({ prefix: 'osd pool ls', detail: 'detail' })
  }

  /** @throws MonCommandError with ENOENT */
  async pool(ref: string | number): Promise<ListedPool> {
    const isName = typeof ref === 'string'
    const pool = (await this.pools()).find(({ pool_id, pool_name }) => (isName ? pool_name === ref : pool_id === ref))
    if (pool !== undefined) return pool
    throw this.refused('ENOENT', isName ? `there is no pool named '${ref}'` : `there is no pool ${ref}`)
  }

  /** @throws MonCommandError with ENOENT */
  async ruleName(id: number): Promise<string> {
    type Rule = { readonly rule_id: number; readonly rule_name: string }
    const rules = await this.#ask<readonly Rule[]>({ prefix: 'osd crush rule dump' })
    const rule = rules.find(({ rule_id }) => rule_id === id)
    if (rule === undefined) throw this.refused('ENOENT', `there is no crush rule ${id}`)
    return rule.rule_name
  }

  /** Changes the osdmap. */
  change(command: Exclude<MonCommand, string>): Promise<PoolOpResult & { readonly status: string }> {
    return this.run({
      ...commandRequest(this.#core.monmaps.monmap.fsid, command),
      decode: reply => {
        const { status } = decodeCommandReply(reply, this.#what)
        return { status, epoch: Number(decodeFront(monCommandAck, reply).version) }
      }
    })
  }

  /**
   * Whether the last change may have been done before the answer to it: it goes again after the end of a session, and among
   * the monitors after an election.
   *
   * @throws MonOutcomeUnknownError with `resend: false`
   */
  async mayBeRepeated(): Promise<boolean> {
    const isRepeated = this.attempts > 1 || (await this.#hasElected())
    if (isRepeated && this.#options.resend === false) throw new MonOutcomeUnknownError(this.#what)
    return isRepeated
  }

  async #hasElected(): Promise<boolean> {
    const { quorum_age: seconds } = await this.#ask<{ readonly quorum_age: number }>({ prefix: 'quorum_status' })
    return seconds * 1000 < this.#core.clock.now() - this.#began
  }

  refused(errno: 'EEXIST' | 'ENOENT', status: string): MonCommandError {
    return new MonCommandError({ code: -Errno[errno], status }, this.#what)
  }
}
