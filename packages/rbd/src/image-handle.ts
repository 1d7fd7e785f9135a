/*
  Internal state of an Image, and the wrappers that its methods run in
*/
import { Errno } from '@cephwire/codec'
import { isErrno, RadosError } from '@cephwire/rados'
import { runCall, runIteration } from './call.js'
import * as cls from './cls/rbd.js'
import { imageError } from './core/errors.js'
import { checkWritable, headerOid, isHeaderCurrent, opKinds } from './core/header.js'
import {
  atSnapshot,
  bindImageCtx,
  checkReadable,
  dropFlattenedParents,
  imageAt,
  refreshImageCtx,
  withCurrentParents
} from './core/image-ctx.js'
import { Settings } from './core/settings.js'
import { verifyExists } from './core/verify-exists.js'
import { track, waitFor } from './core/wait.js'
import { ImageOwner } from './lock/image-owner.js'
import { assertHead } from './lock/maintenance.js'
import { streamOf } from './transfer/output.js'
import type { Readable } from 'node:stream'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, Rados } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { RbdOpTrace } from './call.js'
import type { Header, ImageAt } from './core/header.js'
import type { ImageCtx } from './core/image-ctx.js'
import type { StreamOptions } from './core/image-types.js'
import type { DiffOptions } from './diff/diff-iterate.js'
import type { OpenImage, OwnedImage } from './lock/maintenance.js'

/** Options of `Rbd#open()`. */
export interface OpenOptions extends OpOptions {
  /**
   * Whether to open the image for writing. A writable image watches its header, acquires the exclusive lock on the
   * first write, and releases the lock when another client requests it. It must be closed. Default: false.
   */
  readonly writable?: boolean | undefined
  /**
   * Whether to watch the header of a read-only image. A watched image keeps its properties in sync with changes made by
   * other clients and needs fewer ops per read, but it must be closed. Watching requires write caps and prevents the
   * image from being removed. Default: false, but implied by `writable`.
   */
  readonly watch?: boolean | undefined
}

export const openKinds = {
  ...opKinds,
  writable: 'boolean',
  watch: 'boolean'
} as const satisfies OptionKinds<OpenOptions>

/** Header watch and access mode of an image that was opened with `writable` or `watch`. */
export interface Watching {
  readonly owner: ImageOwner
  readonly isWritable: boolean
}

/** Registers a header watch for a newly opened image if the `writable` or `watch` option is set. */
export async function startWatching(image: ImageCtx, options: OpenOptions): Promise<Watching | undefined> {
  const { writable = false, watch = false, signal, timeout } = options
  if (!writable && !watch) return undefined
  if (writable) {
    assertHead(image)
    checkWritable(image.pool, image.header)
    checkReadable(image)
    checkLockPolicy(image)
  }
  return { owner: await ImageOwner.open(image, { signal, timeout }, { followsHeader: true }), isWritable: writable }
}

/** Throws ENOTSUP if the configuration forbids acquiring and releasing the exclusive lock automatically. */
function checkLockPolicy({ rados, pool, header }: ImageCtx): void {
  const option = 'rbd_auto_exclusive_lock_until_manual_request'
  if (!header.features.has('exclusive-lock') || new Settings(rados, pool.name).isEnabled(option)) return
  const why = `${option} = false is not supported: the exclusive lock is always acquired and released automatically`
  throw imageError('ENOTSUP', pool, headerOid(header.id), why)
}

/** Internal state of an `Image`. Traces its method calls, and drains or aborts them when the image is closed. */
export class ImageHandle {
  readonly client: Rados
  readonly isWritable: boolean
  /**
   * Manager of the image's header watch and exclusive lock. Set if the image was opened with `writable` or `watch`,
   * even while this client does not hold the lock.
   */
  readonly #owner: ImageOwner | undefined
  #state: ImageCtx
  /**
   * Image header that this handle most recently took over from its `ImageOwner`, which watches the header for changes.
   */
  #followed: Header | undefined
  #refreshesStarted = 0
  /** Sequence number of the most recent `refresh()` call whose header was stored in this handle. */
  #refreshApplied = 0
  /** Pending `Image` method calls. Only tracked if the image was opened with `writable` or `watch`. */
  readonly #calls = new Set<Promise<unknown>>()
  readonly #destroyed = new AbortController()
  #closed: Promise<void> | undefined

  constructor(client: Rados, state: ImageCtx, watching: Watching | undefined) {
    this.client = client
    this.#state = state
    this.#owner = watching?.owner
    this.isWritable = watching?.isWritable ?? false
  }

  /** Current image context: the pools, the most recently read header and the selected snapshot. */
  get state(): ImageCtx {
    const head = this.#owner?.lease.image
    if (head === undefined || head.header === this.#followed) return this.#state
    this.#followed = head.header
    const { id } = this.#state.view
    // If the selected snapshot has been removed, keep its last known properties.
    if (id === cls.HEAD) this.#state = head
    else if (head.header.snapshots.some(snapshot => snapshot.id === id)) this.#state = atSnapshot(head, id)
    return this.#state
  }

  /** Re-reads the image header and updates the cached image context. */
  async refresh(state: ImageCtx, { signal, timeout }: OpOptions): Promise<void> {
    if (this.#owner !== undefined) {
      const head = await this.#owner.lease.refresh({ signal, timeout })
      if (state.view.id !== cls.HEAD) atSnapshot(head, state.view.id)
      return
    }
    const number = ++this.#refreshesStarted
    const fresh = await refreshImageCtx(state, { signal, timeout })
    // Concurrent refreshes can finish in any order, and an older one may have missed a recent change.
    if (number < this.#refreshApplied) return
    this.#refreshApplied = number
    this.#state = fresh
  }

  /**
   * Brings the cached header and parents up to date, and returns the new image context. Diffs, exports and copies start
   * with this check, since an outdated size or snapshot list would make their result incomplete without an error.
   *
   * @param settings.rereads whether to read the whole header even if the quick check passes. That check misses renamed
   *   and protected snapshots
   * @throws RadosError with ENOENT if the image, the selected snapshot or the snapshot `from` has been removed
   */
  async current(
    state: ImageCtx,
    { signal, timeout, from }: OpOptions & Pick<DiffOptions, 'from'>,
    { rereads = false } = {}
  ): Promise<ImageCtx> {
    const options = { signal, timeout }
    const lease = this.#owner?.lease
    try {
      await lease?.ensure(options)
      const isStale = rereads || (lease === undefined && !(await isHeaderCurrent(state.pool, state.header, options)))
      if (isStale) await this.refresh(state, options)
    } catch (error) {
      // Throws an error that says what was removed.
      if (isErrno(error, 'ENOENT')) await verifyExists(imageAt(state), state.view.id, options)
      throw error
    }
    const current = bindImageCtx(this.state, state.rados)
    // A new snapshot may have taken the name of the snapshot that the caller means.
    const start = state.header.snapshots.find(({ name }) => name === from)
    if (start !== undefined && !current.header.snapshots.some(({ id }) => id === start.id)) {
      await verifyExists(imageAt(state), start.id, options)
    }
    await dropFlattenedParents(current, options)
    return current
  }

  /** Runs an `Image` method that modifies the image, then refreshes the cached header. */
  modify<T>(operation: string, options: OpOptions, modify: (state: OpenImage) => Promise<T>): Promise<T> {
    return this.call(operation, async state => {
      const result = await modify(state)
      // The change is complete, so an abort must no longer fail the call.
      await this.refresh(state, { timeout: options.timeout })
      return result
    })
  }

  /** Runs and traces an `Image` method that returns a promise. */
  call<T>(operation: string, work: (state: OpenImage) => Promise<T>, range?: Extent): Promise<T> {
    const { state } = this
    return runCall(this.client, this.#context(operation, range), rados => {
      if (this.#owner === undefined) return work(this.#bind(state, rados))
      const working = work(this.#bind(state, rados))
      return track(this.#calls, waitFor(working, { signal: this.#destroyed.signal }, this.#ref))
    })
  }

  /**
   * Runs an `Image` method that writes data.
   * @throws RadosError with EROFS if the image was not opened for writing
   */
  write(operation: string, work: (state: OwnedImage) => Promise<void>, range?: Extent): Promise<void> {
    const write = async (state: OpenImage): Promise<void> => {
      assertHead(state)
      if (state.owner !== undefined) return work(state as OwnedImage)
      const advice = 'The handle is read-only: open the image with { writable: true }'
      throw imageError('EROFS', state.pool, headerOid(state.header.id), advice)
    }
    return this.call(operation, write, range)
  }

  /**
   * Runs an image read. If the header is being watched, the read uses an up-to-date header and can skip checking
   * whether the image was removed.
   */
  read<T>(options: OpOptions, work: (image: ImageAt, options: OpOptions) => Promise<T>, range: Extent): Promise<T> {
    const read = async (state: ImageCtx): Promise<T> => {
      options.signal?.throwIfAborted()
      const lease = this.#owner?.lease
      if (lease === undefined) {
        // After a flatten, a missing object is a hole. An outdated header would return the parent's data instead.
        const known = state.view.overlap > 0 ? await this.current(state, options) : state
        return withCurrentParents(known, image => work(image, options))
      }
      await lease.ensure(options)
      const current = bindImageCtx(this.state, state.rados)
      // A trashed snapshot's data is deleted once its last clone is gone.
      const isTrashed = 'kind' in current.view && current.view.kind === cls.SnapshotKind.Trash
      const isCurrent = (): boolean => !isTrashed && lease.isValid && lease.image.header === current.header
      const { signal = this.#destroyed.signal } = options
      return withCurrentParents(current, image => work({ ...image, isCurrent }, { signal, timeout: options.timeout }))
    }
    return this.call('read', read, range)
  }

  /** Runs and traces an `Image` method that returns an async iterator. `items` receives the result of `current()`. */
  iterate<T>(
    operation: string,
    options: OpOptions,
    items: (state: ImageCtx) => AsyncIterable<T>,
    range?: Extent
  ): AsyncGenerator<T, void, undefined> {
    const start = (rados: Rados): Promise<ImageCtx> => this.current(this.#bind(this.state, rados), options)
    return runIteration(this.client, this.#context(operation, range), options.signal, async function* (rados) {
      yield* items(await start(rados))
    })
  }

  /** Runs and traces an `Image` method that returns a readable stream. */
  stream<Options extends StreamOptions>(
    operation: string,
    { highWaterMark, ...op }: Options,
    chunks: (state: ImageCtx, options: Omit<Options, 'highWaterMark'>) => AsyncIterable<Buffer>,
    range?: Extent
  ): Readable {
    const iterator = this.iterate(operation, op, state => chunks(state, op), range)
    return streamOf(iterator, { signal: op.signal, highWaterMark })
  }

  async close(options: OpOptions): Promise<void> {
    const owner = this.#owner
    if (owner === undefined) return options.signal?.throwIfAborted()
    const isFirst = this.#closed === undefined
    this.#closed ??= Promise.allSettled(this.#calls).then(() => owner.close())
    try {
      await waitFor(isFirst ? this.#closed : this.#closed.catch(() => undefined), options, this.#ref)
    } catch (error) {
      await this.destroy()
      throw error
    }
  }

  async destroy(): Promise<void> {
    if (this.#owner === undefined) return
    const reason = (mayHaveExecuted: boolean): RadosError =>
      new RadosError(Errno.ECANCELED, this.#ref, 'The image handle was destroyed', { mayHaveExecuted })
    this.#closed ??= Promise.resolve()
    this.#destroyed.abort(reason(this.#owner.hasWritesInFlight))
    await this.#owner.destroy(reason(false))
  }

  get #ref(): { readonly pool: string; readonly oid: string } {
    return { pool: this.#state.pool.name, oid: headerOid(this.#state.header.id) }
  }

  /**
   * Binds the image context to the RADOS client used for the current method call.
   * @throws RadosError with EBADF if the handle is closed
   */
  #bind(state: ImageCtx, rados: Rados): OpenImage {
    if (this.#closed !== undefined) throw new RadosError(Errno.EBADF, this.#ref, 'The image handle is closed')
    const bound = bindImageCtx(state, rados)
    return this.isWritable ? { ...bound, owner: this.#owner } : bound
  }

  #context(operation: string, range: Extent | undefined): () => RbdOpTrace {
    const { pool, spec } = this.#state
    return () => ({ client: this.client, operation, pool: pool.name, namespace: pool.namespace, image: spec, ...range })
  }
}
