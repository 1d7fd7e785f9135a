/*
  State of an Image between its calls, and the frame in which each call runs
*/
import { Errno } from '@cephwire/codec'
import { RadosError } from '@cephwire/rados'
import { runCall, runIteration } from './call.js'
import * as cls from './cls-rbd.js'
import { imageError } from './errors.js'
import { checkWritable, headerOid, opKinds } from './header.js'
import { atSnapshot, bindImageCtx, checkReadable, refreshImageCtx, withCurrentParents } from './image-ctx.js'
import { ImageOwner } from './image-owner.js'
import { assertHead } from './maintenance.js'
import { streamOf } from './output.js'
import { track, waitFor } from './wait.js'
import type { Readable } from 'node:stream'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions, Rados } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { RbdOpTrace } from './call.js'
import type { Header, ImageAt } from './header.js'
import type { ImageCtx } from './image-ctx.js'
import type { StreamOptions } from './image-types.js'
import type { OpenImage, OwnedImage } from './maintenance.js'
import type { Exported } from './output.js'

/** Options of `Rbd#open()`. */
export interface OpenOptions extends OpOptions {
  /**
   * Whether the handle accepts writes. It then watches the header, acquires the exclusive lock at its first write,
   * releases the lock when another client requests it, and must be closed. Default: false.
   */
  readonly writable?: boolean | undefined
  /**
   * Whether a read-only handle watches the header. Its properties then follow the changes of other clients, its reads
   * need fewer ops, and it must be closed. A watched image cannot be removed, and a watch needs write caps. Default: false, but implied by `writable`.
   */
  readonly watch?: boolean | undefined
}

export const openKinds = {
  ...opKinds,
  writable: 'boolean',
  watch: 'boolean'
} as const satisfies OptionKinds<OpenOptions>

/** The watch of a handle that has to be closed. */
export interface Watching {
  readonly owner: ImageOwner
  readonly isWritable: boolean
}

/** Registers the watch of a new handle, if its options ask for one. */
export async function startWatching(image: ImageCtx, options: OpenOptions): Promise<Watching | undefined> {
  const { writable = false, watch = false, signal, timeout } = options
  if (!writable && !watch) return undefined
  if (writable) {
    assertHead(image)
    checkWritable(image.pool, image.header)
    checkReadable(image)
  }
  return { owner: await ImageOwner.open(image, { signal, timeout }, { followsHeader: true }), isWritable: writable }
}

/** Internal state of an `Image`. Runs its calls with tracing, and drains or aborts them when the handle is closed. */
export class ImageHandle {
  readonly client: Rados
  readonly isWritable: boolean
  readonly #owner: ImageOwner | undefined
  #state: ImageCtx
  /** The last image header that was copied from the `ImageOwner` into the state of this handle. */
  #followed: Header | undefined
  #refreshesStarted = 0
  /** Sequence number of the refresh that produced the current state. */
  #refreshApplied = 0
  /** Calls in flight on a handle with a watch. */
  readonly #calls = new Set<Promise<unknown>>()
  readonly #destroyed = new AbortController()
  #closed: Promise<void> | undefined

  constructor(client: Rados, state: ImageCtx, watching: Watching | undefined) {
    this.client = client
    this.#state = state
    this.#owner = watching?.owner
    this.isWritable = watching?.isWritable ?? false
  }

  /** Pools, header and selected snapshot, as last read. */
  get state(): ImageCtx {
    const head = this.#owner?.lease.image
    if (head === undefined || head.header === this.#followed) return this.#state
    this.#followed = head.header
    const { id } = this.#state.view
    // The handle of a removed snapshot keeps its last properties.
    if (id === cls.HEAD) this.#state = head
    else if (head.header.snapshots.some(snapshot => snapshot.id === id)) this.#state = atSnapshot(head, id)
    return this.#state
  }

  /** Reads the header again, and updates the state. */
  async refresh(state: ImageCtx, { signal, timeout }: OpOptions): Promise<void> {
    if (this.#owner !== undefined) {
      const head = await this.#owner.lease.refresh({ signal, timeout })
      if (state.view.id !== cls.HEAD) atSnapshot(head, state.view.id)
      return
    }
    const number = ++this.#refreshesStarted
    const fresh = await refreshImageCtx(state, { signal, timeout })
    // Concurrent refreshes can finish in any order, and an earlier one may lack a later change.
    if (number < this.#refreshApplied) return
    this.#refreshApplied = number
    this.#state = fresh
  }

  /** Runs a call that changes the image, then refreshes the state. */
  modify<T>(operation: string, options: OpOptions, modify: (state: OpenImage) => Promise<T>): Promise<T> {
    return this.call(operation, async state => {
      const result = await modify(state)
      await this.refresh(state, options)
      return result
    })
  }

  /** Runs a call that returns a promise. */
  call<T>(operation: string, work: (state: OpenImage) => Promise<T>, range?: Extent): Promise<T> {
    const { state } = this
    return runCall(this.client, this.#context(operation, range), rados => {
      if (this.#owner === undefined) return work(this.#bind(state, rados))
      const working = work(this.#bind(state, rados))
      return track(this.#calls, waitFor(working, { signal: this.#destroyed.signal }, this.#ref))
    })
  }

  /**
   * Runs a call that writes data.
   * @throws RadosError with EROFS unless the handle is writable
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
   * Runs a read. On a handle with a watch, the read uses a current header and need not check whether the image was
   * removed.
   */
  read<T>(options: OpOptions, work: (image: ImageAt, options: OpOptions) => Promise<T>, range: Extent): Promise<T> {
    const read = async (state: ImageCtx): Promise<T> => {
      options.signal?.throwIfAborted()
      const lease = this.#owner?.lease
      if (lease === undefined) return withCurrentParents(state, image => work(image, options))
      await lease.ensure(options)
      const current = bindImageCtx(this.state, state.rados)
      // A trashed snapshot loses its data once it has no clones.
      const isTrashed = 'kind' in current.view && current.view.kind === cls.SnapshotKind.Trash
      const isCurrent = (): boolean => !isTrashed && lease.isValid && lease.image.header === current.header
      const { signal = this.#destroyed.signal } = options
      return withCurrentParents(current, image => work({ ...image, isCurrent }, { signal, timeout: options.timeout }))
    }
    return this.call('read', read, range)
  }

  /** Runs a call that returns an async iterator. */
  iterate<T>(
    operation: string,
    { signal }: OpOptions,
    items: (state: OpenImage) => AsyncIterable<T>,
    range?: Extent
  ): AsyncGenerator<T, void, undefined> {
    const { state } = this
    return runIteration(this.client, this.#context(operation, range), signal, rados => items(this.#bind(state, rados)))
  }

  /** Runs a call that returns a readable stream. */
  stream<Options extends StreamOptions>(
    operation: string,
    { highWaterMark, ...op }: Options,
    batches: (state: ImageCtx, options: Omit<Options, 'highWaterMark'>) => Exported,
    range?: Extent
  ): Readable {
    const exported = this.iterate(operation, op, state => batches(state, op), range)
    return streamOf(exported, { signal: op.signal, highWaterMark })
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
   * Returns the image state bound to the client of one call.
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
