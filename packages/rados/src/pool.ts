import { NO_SNAP, OsdFlag, SNAP_DIR } from '@cephwire/messages/osd-ops'
import { osdMapObjectToPg, PoolFlag, PoolType } from '@cephwire/maps'
import { checkOptions, errnoNumber } from '@cephwire/mon-client'
import { PoolNotFoundError, RadosError } from './errors.js'
import { inconsistencies } from './inconsistencies.js'
import { listObjects, seedIn } from './list.js'
import { breakLock, lockInfo, lockNames } from './locks.js'
import { takeLock } from './object-lock.js'
import { notify } from './notify.js'
import { omapEntries, omapKeys } from './omap.js'
import { objectKey } from './op.js'
import { ReadOp, WriteOp } from './operation.js'
import { ORDERED } from './pending-writes.js'
import { fullFlags, opOptionKinds, rangeKinds, viewKinds } from './pool-options.js'
import { changeSnapshots, snapshotsIn } from './pool-snapshots.js'
import * as steps from './steps.js'
import { createReadStream, createWriteStream } from './streams.js'
import { Watch } from './watch.js'
import { isErrno } from './work.js'
import type { BytesLike } from '@cephwire/codec'
import type { ObjectLocator } from '@cephwire/messages'
import type { Listing, ListOptions } from './list.js'
import type { CallLock, Locker, LockInfo } from './locks.js'
import type { LockHost, LockOptions, ObjectLock } from './object-lock.js'
import type { NotifyOptions, NotifyResult } from './notify.js'
import type { Outcome, Request } from './op.js'
import type { OpOptions, PoolView, ReadOptions, ReadRange, WriteOptions, Written } from './pool-options.js'
import type {
  Inconsistencies,
  InconsistentObject,
  InconsistentSnapSet,
  ListedObject,
  ListedWatcher,
  ObjectStat,
  SnapSet,
  Step
} from './steps.js'
import type { StreamOptions } from './streams.js'
import type { PoolSnapshot } from './pool-snapshots.js'
import type { OpenCall, RadosClient } from './rados-client.js'
import type { ObjectLine } from './watch.js'
import type { Readable, Writable } from 'node:stream'

/** The objects of a pool. Data that is text is written as UTF-8. Bytes are not copied: leave them alone until the write is done. */
export class Pool {
  readonly id: bigint
  readonly name: string
  readonly #client: RadosClient
  readonly #view: PoolView

  /** @internal use Rados#pool() */
  constructor(client: RadosClient, id: bigint, name: string, view: PoolView = {}) {
    this.#client = client
    this.id = id
    this.name = name
    this.#view = view
  }

  /**
   * Bytes of which writes have to be multiples, but for the last: pools with erasure codes take no others unless they allow
   * overwrites. 1 for other pools.
   */
  get alignment(): number {
    const pool = this.#client.objecter.map.newest?.pools.get(this.id)
    const isFree = pool?.type !== PoolType.Erasure || (pool.flags & PoolFlag.EC_OVERWRITES) !== 0n
    return isFree ? 1 : Math.max(1, pool.stripeWidth)
  }

  /** Whether this client has heard that the pool is gone. Calls then reject with PoolNotFoundError. */
  get isDeleted(): boolean {
    return this.#client.objecter.map.newest?.pools.has(this.id) === false
  }

  /** The same pool with another namespace or locator. */
  with(view: PoolView): Pool {
    checkOptions(view, viewKinds)
    return new Pool(this.#client, this.id, this.name, { ...this.#view, ...view })
  }

  /** @internal use Rados#bind() */
  static withClient(pool: Pool, client: RadosClient): Pool {
    if (pool.#client.lifecycle !== client.lifecycle) throw new TypeError('The pool belongs to another client')
    return pool.#through(client)
  }

  #through(client: RadosClient): Pool {
    return new Pool(client, this.id, this.name, this.#view)
  }

  /** Runs several calls on this pool as one call in flight, as `Rados#keepOpen()` does. */
  keepOpen<T>(work: (pool: Pool) => Promise<T>): Promise<T> {
    return this.#client.keepOpen({ pool: this.name, oid: '' }, client => work(this.#through(client)))
  }

  /** @internal Begins the call of a stream. @param idleTimeout milliseconds; 0 for no limit. Default: that of an op */
  begin(idleTimeout = this.#client.timeout): OpenCall<Pool> {
    const call = this.#client.begin(idleTimeout === 0 ? Infinity : idleTimeout)
    return { ...call, handle: this.#through(call.handle) }
  }

  /**
   * Reads bytes of an object: fewer where it ends, none behind its end.
   *
   * @throws RadosError with ENOENT for an object that does not exist
   */
  async read(oid: string, range: ReadRange = {}, options?: ReadOptions): Promise<Uint8Array> {
    checkOptions(range, rangeKinds)
    const { offset = 0, length, into } = range
    const step = into === undefined ? steps.read(offset, length) : steps.readInto(into, offset, length)
    return this.#ask(oid, step, options)
  }

  /** Size, time of the last change, and version. @throws RadosError with ENOENT */
  async stat(oid: string, options?: ReadOptions): Promise<ObjectStat & Written> {
    const { version, outputs } = await this.#run(oid, [steps.stat()], options)
    return { version, ...(outputs[0] as ObjectStat) }
  }

  /** Writes into an object, which becomes longer if need be. */
  async write(oid: string, data: BytesLike, offset: number, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.write(data, offset), options)
  }

  /** Replaces the content of an object. */
  async writeFull(oid: string, data: BytesLike, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.writeFull(data), options)
  }

  async append(oid: string, data: BytesLike, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.append(data), options)
  }

  /** Cuts an object, or fills it up with zeros. */
  async truncate(oid: string, size: number, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.truncate(size), options)
  }

  /** @throws RadosError with ENOENT */
  remove(oid: string, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.remove(), options, true)
  }

  /**
   * Makes an object a copy of another one, with its attributes and its omap. No bytes come through this client.
   *
   * @param from an object of this pool, or of another one
   * @throws RadosError with ENOENT; with EINVAL for a copy of itself
   */
  async copy(from: { readonly oid: string; readonly pool?: Pool }, to: string, options?: OpOptions): Promise<Written> {
    const source = from.pool ?? this
    const step = steps.copyFrom(from.oid, source.#locator, source.#view.snapshot ?? NO_SNAP)
    return this.#change(to, step, options).catch((error: unknown) => {
      // The OSD reports a deleted source pool as a missing object.
      const isPoolMissing = isErrno(error, 'ENOENT') && source.isDeleted
      throw isPoolMissing ? new PoolNotFoundError({ pool: source.name, oid: from.oid }) : error
    })
  }

  /** @throws RadosError with ENODATA for an attribute that does not exist */
  async getXattr(oid: string, name: string, options?: ReadOptions): Promise<Uint8Array> {
    return this.#ask(oid, steps.getXattr(name), options)
  }

  /** All attributes, by name. */
  xattrs(oid: string, options?: ReadOptions): Promise<ReadonlyMap<string, Uint8Array>> {
    return this.#ask(oid, steps.getXattrs(), options)
  }

  async setXattr(oid: string, name: string, value: BytesLike, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.setXattr(name, value), options)
  }

  async removeXattr(oid: string, name: string, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.removeXattr(name), options, true)
  }

  /** The entries of an object's omap, sorted by the bytes of their keys. */
  omap(
    oid: string,
    { after = '', prefix = '', ...options }: ReadOptions & { readonly after?: string; readonly prefix?: string } = {}
  ): AsyncGenerator<readonly [key: string, value: Uint8Array], void, undefined> {
    return this.#client.iterate(client => {
      const pool = this.#through(client)
      return omapEntries({ pool: this.name, oid }, step => pool.#ask(oid, step, options), after, prefix)
    })
  }

  async setOmap(
    oid: string,
    entries: Iterable<readonly [key: string, value: BytesLike]>,
    options?: OpOptions
  ): Promise<Written> {
    return this.#change(oid, steps.setOmap(entries), options)
  }

  async removeOmap(oid: string, keys: Iterable<string>, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.removeOmap(keys), options, true)
  }

  /** The keys of an object's omap, sorted by their bytes. */
  omapKeys(oid: string, options?: ReadOptions): AsyncGenerator<string, void, undefined> {
    return this.#client.iterate(client => {
      const pool = this.#through(client)
      return omapKeys({ pool: this.name, oid }, step => pool.#ask(oid, step, options))
    })
  }

  /** Some entries of an object's omap; keys that do not exist are left out. */
  async getOmap(oid: string, keys: Iterable<string>, options?: ReadOptions): Promise<ReadonlyMap<string, Uint8Array>> {
    return this.#ask(oid, steps.getOmapValues(keys), options)
  }

  clearOmap(oid: string, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.clearOmap(), options, true)
  }

  /** Bytes that stand in front of an object's omap. */
  getOmapHeader(oid: string, options?: ReadOptions): Promise<Uint8Array> {
    return this.#ask(oid, steps.getOmapHeader(), options)
  }

  async setOmapHeader(oid: string, header: BytesLike, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.setOmapHeader(header), options)
  }

  /**
   * Watches an object: everybody who watches it hears of each notify(). The watch outlives OSDs and connections; after an
   * interruption it brings `{ kind: 'missed' }`.
   *
   * @param options the timeout is for the beginning; the signal ends the watch
   */
  watch(oid: string, options: OpOptions = {}): Watch {
    const line = this.#through(this.#client.background()).#lineTo(oid)
    return new Watch(line, { ...options, timeout: options.timeout ?? this.#client.timeout })
  }

  /**
   * Tells everybody who watches an object, and waits for their replies.
   *
   * @throws RadosError with ENOENT for an object that does not exist
   */
  notify(oid: string, payload: BytesLike, options: NotifyOptions = {}): Promise<NotifyResult> {
    const timeout = options.timeout ?? this.#client.timeout
    return this.keepOpen(pool => notify(pool.#lineTo(oid), payload, { ...options, timeout }))
  }

  /** Who watches an object. */
  watchers(oid: string, options?: OpOptions): Promise<readonly ListedWatcher[]> {
    return this.#ask(oid, steps.listWatchers(), options)
  }

  /**
   * Takes a snapshot of the whole pool. What this client writes from now on does not change it; other clients may change it
   * until they have heard of it, as with librados.
   *
   * @throws as `createSnapshot` of mon-client's PoolOps; RadosTimeoutError
   */
  async createSnapshot(name: string, options?: OpOptions): Promise<PoolSnapshot> {
    await changeSnapshots(this.#client, this, 'createSnapshot', name, options)
    return this.snapshot(name)
  }

  /** Deletes a snapshot of the whole pool. @throws as createSnapshot() */
  async deleteSnapshot(name: string, options?: OpOptions): Promise<void> {
    await changeSnapshots(this.#client, this, 'removeSnapshot', name, options)
  }

  /** A snapshot of the whole pool. @throws RadosError with ENOENT */
  snapshot(name: string): PoolSnapshot {
    const found = this.snapshots.find(snapshot => snapshot.name === name)
    if (found !== undefined) return found
    if (this.isDeleted) throw new PoolNotFoundError({ pool: this.name, oid: '' })
    throw new RadosError(errnoNumber('ENOENT')!, { pool: this.name, oid: '' }, `There is no snapshot ${name}`)
  }

  /** The snapshots of the whole pool, in the order in which they were made. */
  get snapshots(): readonly PoolSnapshot[] {
    return snapshotsIn(this.#client.objecter.map.newest?.pools.get(this.id))
  }

  /** What is kept of an object for snapshots. */
  async clones(oid: string, options?: OpOptions): Promise<SnapSet> {
    const { outputs } = await this.#run(oid, [steps.listSnaps()], options, { snapid: SNAP_DIR })
    return outputs[0] as SnapSet
  }

  /** Makes an object again what it was in a snapshot. */
  async rollback(oid: string, snapshot: bigint, options?: OpOptions): Promise<Written> {
    return this.#change(oid, steps.rollback(snapshot), options)
  }

  /**
   * Calls a method of an object class, which runs beside the object.
   *
   * @param options `writes: true` for a method that changes the object
   * @throws RadosError with ENOTSUP for a method that does not exist, with EPERM for a class that is not loaded
   */
  async exec(
    oid: string,
    className: string,
    method: string,
    input: BytesLike = '',
    { writes = false, ...options }: OpOptions & { readonly writes?: boolean } = {}
  ): Promise<Uint8Array> {
    const { outputs } = await this.#run(oid, [steps.call(className, method, input)], options, {
      writes,
      flags: writes ? OsdFlag.ReturnVec : 0
    })
    return outputs[0] as Uint8Array
  }

  /** Several questions about one object, answered together. */
  readOp(oid: string): ReadOp {
    return new ReadOp((request, options) => this.#run(oid, request, options))
  }

  /** Several changes of one object: all are made, or none. */
  writeOp(oid: string): WriteOp {
    return new WriteOp((request, options, asks) =>
      this.#run(oid, request, options, { writes: true, flags: asks ? OsdFlag.ReturnVec : 0 })
    )
  }

  /** The content of an object as a stream. */
  createReadStream(oid: string, options?: StreamOptions): Readable {
    return createReadStream(this, oid, options)
  }

  /** Replaces the content of an object by what is written to the stream. */
  createWriteStream(oid: string, options?: StreamOptions): Writable {
    return createWriteStream(this, oid, options)
  }

  /**
   * The objects of the pool, in no order that matters. While the pool is split, objects may come twice.
   *
   * ```ts
   * for await (const object of pool.list({ after: last })) last = object
   * ```
   */
  list(options: ListOptions = {}): AsyncGenerator<ListedObject, void, undefined> {
    return this.#client.iterate(client => {
      const pool = this.#through(client)
      const map = client.objecter.map.newest!
      const pgNum = map.pools.get(this.id)?.pgNum
      if (pgNum === undefined) throw new PoolNotFoundError({ pool: this.name, oid: '' })
      const hashOf = ({ oid: name, locator: key, namespace }: ListedObject): number =>
        osdMapObjectToPg(map, { pool: this.id, name, key, namespace })!.hash
      const run: Listing['run'] = (step, locator) => pool.#askPg(step, locator, options)
      return listObjects({ pool: this.#locator, pgNum, hashOf, run }, options)
    })
  }

  /**
   * Objects of a placement group whose copies differ, as its last scrub has found them. `ceph pg repair` mends them.
   *
   * @param pg such as `2.1f`: the monitors' `pg ls inconsistent` says which
   * @throws RadosError with ENOENT if no scrub is known since the OSDs of the group changed; with EAGAIN if they change
   *   meanwhile; CodecError for what is no placement group; RangeError for one of another pool
   */
  async inconsistentObjects(pg: string, options?: OpOptions): Promise<Inconsistencies<InconsistentObject>> {
    return this.#listScrubErrors(pg, steps.listInconsistentObjects, options)
  }

  /** The same for objects whose snapshots are not as they should be. */
  async inconsistentSnapSets(pg: string, options?: OpOptions): Promise<Inconsistencies<InconsistentSnapSet>> {
    return this.#listScrubErrors(pg, steps.listInconsistentSnapSets, options)
  }

  #listScrubErrors<T extends steps.ScrubbedObject>(
    pg: string,
    step: (cursor: steps.ScrubCursor) => Step<Inconsistencies<T>>,
    options?: OpOptions
  ): Promise<Inconsistencies<T>> {
    const locator = { pool: this.id, key: '', nspace: '', hash: BigInt(seedIn(this.id, pg)) }
    return this.keepOpen(pool => inconsistencies(cursor => pool.#askPg(step(cursor), locator, options)))
  }

  /** Asks a placement group. Without the snapshot of this pool: OSDs list only what is there now. */
  async #askPg<T>(step: Step<T>, locator: ObjectLocator, options?: OpOptions): Promise<T> {
    const more = { locator, flags: OsdFlag.PgOp, snapid: undefined }
    return (await this.#run('', [step], options, more)).outputs[0] as T
  }

  /**
   * Takes a lock on an object, which comes into being if need be. The lock keeps nobody from the object who does not ask for
   * it.
   *
   * ```ts
   * await using lock = await pool.lock('cluster', 'leader')
   * ```
   *
   * @throws RadosError with EBUSY while somebody else has it; with EROFS in a snapshot
   */
  async lock(oid: string, name: string, options: LockOptions = {}): Promise<ObjectLock> {
    if (this.#view.snapshot !== undefined) throw new RadosError(errnoNumber('EROFS')!, { pool: this.name, oid })
    const { mon, lifecycle } = this.#client
    const pool = this.#through(this.#client.background())
    const host: LockHost = {
      place: { pool: this.name, oid },
      key: objectKey({ request: { locator: this.#locator, oid } }),
      mon,
      run: (request, options) => pool.#run(oid, request, options, { writes: true, flags: OsdFlag.ReturnVec }),
      hold: resource => lifecycle.hold(resource)
    }
    return this.keepOpen(() => takeLock(host, name, options))
  }

  /** Who has a lock on an object. */
  lockers(oid: string, name: string, options?: OpOptions): Promise<LockInfo> {
    return lockInfo(this.#lockClass(oid), name, options)
  }

  /** The names of all locks that an object has had. */
  locks(oid: string, options?: OpOptions): Promise<readonly string[]> {
    return lockNames(this.#lockClass(oid), options)
  }

  /** Takes a lock away from somebody, who may not hear of it for a while. @throws RadosError with ENOENT */
  breakLock(oid: string, name: string, locker: Pick<Locker, 'client' | 'cookie'>, options?: OpOptions): Promise<void> {
    return breakLock(this.#lockClass(oid), name, locker, options)
  }

  #lockClass(oid: string): CallLock {
    return (method, input, options) => this.exec(oid, 'lock', method, input, options)
  }

  get #locator(): ObjectLocator {
    const { namespace: nspace = '', locator: key = '' } = this.#view
    return { pool: this.id, key, nspace, hash: -1n }
  }

  async #ask<T>(oid: string, step: Step<T>, options?: ReadOptions): Promise<T> {
    return (await this.#run(oid, [step], options)).outputs[0] as T
  }

  async #change(oid: string, step: Step<unknown>, options?: OpOptions, frees = false): Promise<Written> {
    const { version } = await this.#run(oid, [step], options, { frees })
    return { version }
  }

  #lineTo(oid: string): ObjectLine {
    return {
      place: { pool: this.name, oid },
      hold: resource => this.#client.lifecycle.hold(resource),
      run: (request, options, more) => this.#run(oid, request, options, more),
      listen: take => this.#client.objecter.listen(take)
    }
  }

  /** An error is thrown from here, so that its stack has lines of the caller. */
  async #run(
    oid: string,
    request: readonly Step<unknown>[],
    options: ReadOptions & WriteOptions = {},
    {
      flags = 0,
      ...more
    }: Partial<Pick<Request, 'locator' | 'writes' | 'frees' | 'upkeep' | 'flags' | 'snapid' | 'link'>> = {}
  ): Promise<Outcome> {
    checkOptions(options, opOptionKinds)
    const { signal, timeout = this.#client.timeout, mtime, ordered = false } = options
    const { snapshot, snapContext, full, read } = this.#view
    const place = { pool: this.name, oid }
    const writes = request.some(steps.writes)
    if (writes && snapshot !== undefined) throw new RadosError(errnoNumber('EROFS')!, place)
    // OSDs refuse that, librados does not.
    if (request.length === 0) return { result: 0, version: 0n, outputs: [] }
    try {
      return await this.#client.submit({
        owner: this.#client.lifecycle,
        place,
        locator: this.#locator,
        oid,
        steps: request,
        writes,
        frees: false,
        snapid: snapshot,
        snapContext,
        mtime,
        copy: ordered || request.some(steps.needsPrimary) ? undefined : this.#client.copyFor(options.read ?? read),
        signal,
        timeout,
        flags: flags | (full === undefined ? 0 : fullFlags[full]) | (ordered && !writes ? ORDERED : 0),
        ...more
      })
    } catch (error) {
      if (error instanceof RadosError) Error.captureStackTrace(error)
      throw error
    }
  }
}
