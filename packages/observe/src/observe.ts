import { formatAuthEntity } from '@cephwire/auth'
import { checkInstance, checkOptions, onAbort } from '@cephwire/internal'
import { logTag } from '@cephwire/messages'
import { Known, logKey } from './known.js'
import { STALE_AFTER_MS } from './model.js'
import { OsdReader } from './osds.js'
import { Pings } from './pings.js'
import { Questions } from './usage.js'
import type { OptionKinds } from '@cephwire/internal'
import type { MonClient } from '@cephwire/mon-client'
import type { ClusterModel, OsdTree } from './model.js'

/** Timers can fire slightly early by the wall clock. */
const TIMER_SLACK_MS = 50

/** Options of `observe()`. */
export interface ObserveOptions {
  /** Aborts the observation: `ended` rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Returns the time in milliseconds since the Unix epoch. Default: `Date.now`. */
  readonly now?: (() => number) | undefined
}

const optionKinds = { signal: 'signal', now: 'function' } as const satisfies OptionKinds<ObserveOptions>

/** A live model of a cluster. */
export interface Observation extends AsyncDisposable {
  /** Current state of the cluster. Each access returns a new immutable object. */
  readonly model: ClusterModel
  /** CRUSH hierarchy with the state of each OSD; undefined until the first osdmap. */
  readonly tree: OsdTree | undefined
  /**
   * Calls the listener after each change, and when the model becomes stale. An exception from the listener ends the
   * observation and rejects `ended`.
   *
   * @returns a function that removes the listener
   */
  onChange(listener: () => void): () => void
  /** Ends the observation and leaves the client open. Idempotent; never rejects. */
  close(): Promise<void>
  /**
   * Resolves after `close()`. Rejects with the signal's reason, with the exception of a listener, or with the error of a
   * subscription. The rejection does not count as unhandled.
   */
  readonly ended: Promise<void>
}

/**
 * Starts to follow a cluster: subscribes to its maps, health and log, and polls the usage. The observation continues without a
 * manager and across monitor failovers. It needs the caps `mon 'allow r'`. Close it before the client.
 *
 * @throws TypeError for an invalid client or option
 * @throws the signal's reason if the signal is already aborted
 */
export function observe(client: MonClient, options: ObserveOptions = {}): Observation {
  checkInstance(client, 'watchState', 'a MonClient, such as rados.mon', 'observe')
  checkOptions(options, optionKinds, 'observe')
  const { signal, now = Date.now } = options
  signal?.throwIfAborted()
  const stopped = new AbortController()
  const known = new Known(client.monmap, now)
  const osds = new OsdReader()
  const listeners = new Set<() => void>()
  let failure: { readonly error: unknown } | undefined
  // The first cause counts: errors that result from stopping are not failures.
  const fail = (error: unknown): void => {
    if (!stopped.signal.aborted) failure = { error }
    stopped.abort()
  }
  const changed = (): void => {
    if (stopped.signal.aborted) return
    try {
      for (const listener of listeners) listener()
    } catch (error) {
      fail(error)
    }
  }
  const unsubscribe = onAbort(signal, () => fail(signal!.reason))
  const ended = follow(client, known, osds, changed, stopped.signal, now)
    .catch(fail)
    .then(() => {
      unsubscribe()
      if (failure !== undefined) throw failure.error
    })
  const settled = ended.catch(() => undefined)
  const close = (): Promise<void> => {
    stopped.abort()
    return settled
  }
  return {
    get model() {
      return known.model
    },
    get tree() {
      return osds.tree
    },
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    close,
    [Symbol.asyncDispose]: close,
    ended
  }
}

/** Keeps `known` up to date until the signal. */
async function follow(
  client: MonClient,
  known: Known,
  osds: OsdReader,
  changed: () => void,
  signal: AbortSignal,
  now: () => number
): Promise<void> {
  const { watch } = client
  const pings = new Pings(client, known, changed)
  const questions = new Questions(client, known, now)
  const each = async <T>(updates: AsyncIterable<T>, take: (update: T) => void): Promise<void> => {
    for await (const update of updates) {
      take(update)
      changed()
    }
  }
  const log = async (): Promise<void> => {
    const entries = watch.log('info', { signal, channel: 'cluster' })
    await questions.past(signal)
    changed()
    await each(entries, ({ name, seq, stamp, prio, msg }) => {
      const who = formatAuthEntity(name)
      const millis = stamp.sec * 1000 + Math.floor(stamp.nsec / 1e6)
      known.log(logKey(who, seq, millis), { at: millis, who, priority: logTag(prio), message: msg })
    })
  }
  // Going stale is a change that no message announces.
  const staleTimer = setTimeout(changed, STALE_AFTER_MS + TIMER_SLACK_MS).unref()
  await Promise.all([
    pings.run(signal),
    log(),
    each(client.watchState({ signal }), status => {
      known.status(status)
      pings.poke()
      if (status.state === 'have_session') void questions.version(signal).then(changed)
    }),
    each(watch.monmap({ signal }), ({ map }) => {
      known.monmap(map)
      pings.poke()
    }),
    each(watch.health({ signal }), ({ health, monStatus }) => {
      if (known.digest(health, monStatus)) pings.poke()
      staleTimer.refresh()
      void questions.usage(signal).then(isNew => isNew && changed())
    }),
    each(watch.mgrmap({ signal }), ({ map }) => known.mgrmap(map)),
    each(watch.osdmap({ signal }), ({ map }) => {
      questions.osdmap = map
      known.osds = osds.read(map)
    })
  ]).finally(() => clearTimeout(staleTimer))
}
