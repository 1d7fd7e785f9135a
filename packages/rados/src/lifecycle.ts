/*
  How a Rados ends.

    close()     refuse new calls → wait for calls in flight → release locks, unwatch → destroy the rest → close the MonClient
    destroy()   fail ops, abort locks and watches → destroy the MonClient

  The MonClient is ended only if it belongs to this client, and last: calls in flight need it for maps and connections.
*/
import { abortable, checkOptions, onAbort, setTimer, systemClock } from '@cephwire/internal'
import { Calls } from './calls.js'
import { closedError } from './errors.js'
import { opKinds } from './pool-options.js'
import type { MonClient } from '@cephwire/mon-client'
import type { ErrorFactory } from './errors.js'
import type { Objecter } from './objecter.js'
import type { OpOwner } from './op.js'
import type { OpOptions } from './pool-options.js'

/** Options of `Rados#close()`. */
export interface CloseOptions {
  /** Destroys the client when aborted. `close()` then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds after which the client is destroyed; 0 for no limit. Default: no limit, since each call has its own. */
  readonly timeout?: number | undefined
}

/** A lock, a watch or a notify: state on an OSD that lasts longer than an op. */
export interface Resource {
  /** Removes the state from the OSD. Rejects if `Rados#close()` must report that it remains. */
  readonly release: () => Promise<void>
  /** Ends it without I/O, since the client is fenced or destroyed. */
  readonly abort: (error: ErrorFactory) => void
}

/** Waits for a promise. The signal ends the wait, not the work. */
export function waitFor<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work
  work.catch(() => undefined)
  return abortable(signal, (resolve, reject) => {
    work.then(resolve, reject)
    return () => undefined
  })
}

/**
 * Runs a public method whose callers share one request, such as `watch.close()`. Not async: without a signal, it returns the shared
 * promise, which may already have a rejection handler.
 */
export function joinRequest(
  method: string,
  options: OpOptions | undefined,
  request: (timeout: number | undefined) => Promise<void>
): Promise<void> {
  try {
    checkOptions(options, opKinds, method)
    return waitFor(request(options?.timeout), options?.signal)
  } catch (error) {
    const invalid = error as Error
    return Promise.reject(invalid)
  }
}

/** The calls and resources of one Rados, and its end. */
export class Lifecycle implements OpOwner {
  readonly calls = new Calls()
  isDestroyed = false
  readonly #objecter: Objecter
  readonly #ownMon: MonClient | undefined
  readonly #resources = new Set<Resource>()
  #detached: Promise<void> | undefined
  #closed: Promise<void> | undefined
  #destroyed: Promise<void> | undefined

  /** @param ownMon the MonClient, unless the caller of connect() has given it */
  constructor(objecter: Objecter, ownMon: MonClient | undefined) {
    this.#objecter = objecter
    this.#ownMon = ownMon
    objecter.attach(this)
  }

  /** Registers a resource. @returns unregisters it */
  hold(resource: Resource): () => void {
    this.#resources.add(resource)
    return () => void this.#resources.delete(resource)
  }

  abortResources(error: ErrorFactory): void {
    for (const resource of [...this.#resources]) resource.abort(error)
  }

  /** @throws the signal's reason; the error of a lock that was not released */
  async close({ signal, timeout = 0 }: CloseOptions): Promise<void> {
    const destroy = (): void => void this.destroy()
    if (signal?.aborted === true) destroy()
    const cancels = [onAbort(signal, destroy), ...(timeout > 0 ? [setTimer(systemClock, timeout, destroy)] : [])]
    const isFirst = this.#closed === undefined
    try {
      await (this.#closed ??= this.#close())
    } catch (error) {
      if (isFirst) throw error
    } finally {
      for (const cancel of cancels) cancel()
    }
    await this.#destroyed
    signal?.throwIfAborted()
  }

  async #close(): Promise<void> {
    await this.calls.drain()
    const released = await Promise.allSettled([...this.#resources].map(({ release }) => release()))
    // A caller who has cut close() short knows that locks may remain.
    const failed = this.isDestroyed ? undefined : released.find(result => result.status === 'rejected')
    await this.#detach()
    await this.#ownMon?.close()
    if (failed !== undefined) throw failed.reason
  }

  destroy(): Promise<void> {
    return (this.#destroyed ??= Promise.all([this.#detach(), this.#ownMon?.destroy()]).then(() => undefined))
  }

  #detach(): Promise<void> {
    if (this.isDestroyed) return this.#detached ?? Promise.resolve()
    this.isDestroyed = true
    this.calls.abort()
    this.#detached = this.#objecter.detach(this)
    this.abortResources(closedError)
    return this.#detached
  }
}
