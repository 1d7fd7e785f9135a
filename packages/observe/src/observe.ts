import { formatAuthEntity } from '@cephwire/auth'
import { logTag } from '@cephwire/messages'
import { Known, logKey } from './known.js'
import { STALE_AFTER_MS } from './model.js'
import { OsdReader } from './osds.js'
import { Pings } from './pings.js'
import { Questions } from './usage.js'
import type { MonClient } from '@cephwire/mon-client'
import type { ClusterModel, OsdTree } from './model.js'

/** Timers can fire slightly early by the wall clock. */
const TIMER_SLACK_MS = 50

export interface ObserveOptions {
  /** Ends the observation. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds since 1970. Default: `Date.now` */
  readonly now?: (() => number) | undefined
}

/** A cluster that is being observed. */
export interface Observation {
  /** What is known now. Each call gives a new object, whose parts stay as they are. */
  readonly model: ClusterModel
  /** The CRUSH hierarchy with the state of each OSD; undefined until the osdmap is there. */
  readonly tree: OsdTree | undefined
  /**
   * Calls the listener after each change, and when the model becomes stale. An exception from the listener ends the
   * observation and rejects `ended`.
   *
   * @returns stops that
   */
  onChange(listener: () => void): () => void
  /** Stops observing. The client stays open. */
  close(): void
  /** Resolves when the observation has ended. @throws MonCommandError without the caps; what a bug in here has thrown */
  readonly ended: Promise<void>
}

/**
 * Follows what monitors push, and asks for the rest. This goes on while managers are dead and sessions move.
 *
 * It needs `mon 'allow r'`. The client must not be closed before the observation.
 */
export function observe(client: MonClient, { signal, now = Date.now }: ObserveOptions = {}): Observation {
  const enough = new AbortController()
  const known = new Known(client.monmap, now)
  const osds = new OsdReader()
  const listeners = new Set<() => void>()
  let failure: { readonly error: unknown } | undefined
  const fail = (error: unknown): void => {
    failure ??= { error }
    enough.abort()
  }
  const changed = (): void => {
    try {
      for (const listener of listeners) listener()
    } catch (error) {
      fail(error)
    }
  }
  const until = signal === undefined ? enough.signal : AbortSignal.any([signal, enough.signal])
  const ended = follow(client, known, osds, changed, until, now)
    .catch(fail)
    .then(() => {
      if (failure !== undefined) throw failure.error
    })
  // Whoever does not look at it is not ended by it.
  ended.catch(() => undefined)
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
    close: () => enough.abort(),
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
    each(client.status({ signal }), status => {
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
