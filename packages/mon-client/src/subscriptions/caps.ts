/*
  Detection of missing caps for a subscription          src/mon/Monitor.cc, handle_subscribe

  A monitor silently drops a subscription for which the client lacks the caps. It rejects a command that needs the same caps
  with EACCES, so such a command reveals the cause.
*/
import { Errno } from '@cephwire/codec'
import { MonCommandError } from '../errors.js'
import { formatCaps, LEAST_CAPS } from '../least-caps.js'
import type { Clock } from '@cephwire/messenger'
import type { AnyWatcher } from './watcher.js'

/**
 * The caps that a subscription requires, together with a cheap monitor command that requires the same caps and so can
 * test for them.
 */
interface SubscriptionCaps {
  readonly caps: string
  readonly command: { readonly prefix: string; readonly [argument: string]: string | number }
}

const MON_CAPS: SubscriptionCaps = { caps: LEAST_CAPS['watch.mgrmap()'][0], command: { prefix: 'mon versions' } }
const CAPS_BY_NAME: readonly (readonly [name: RegExp, SubscriptionCaps])[] = [
  [/^(mdsmap|fsmap)/, { caps: LEAST_CAPS['watch.fsmap()'][0], command: { prefix: 'mds versions' } }],
  [/^osdmap$/, { caps: LEAST_CAPS['watch.osdmap()'][0], command: { prefix: 'osd versions' } }],
  [/^kv:/, { caps: LEAST_CAPS['watch.kv()'][0], command: { prefix: 'config-key exists', key: 'cephwire' } }],
  [/^log-/, { caps: LEAST_CAPS['watch.log()'][0], command: { prefix: 'log last', num: 1, level: 'debug' } }]
]

export const capsOf = (name: string): SubscriptionCaps =>
  CAPS_BY_NAME.find(([pattern]) => pattern.test(name))?.[1] ?? MON_CAPS

export const needsCaps = (name: string): boolean => name !== 'monmap' && name !== 'config'

/** Returns whether monitors before Tentacle require `mon r` in addition to the caps of the subscription. */
export const needsSecondCap = (name: string): boolean => capsOf(name).caps !== MON_CAPS.caps

const TENTACLE = 20

/** Time without a reply to a subscription after which the client checks its caps. */
const CAPS_CHECK_DELAY_MS = 10_000

interface WatchersAwaitingReply {
  readonly awaitingReply: ReadonlySet<Pick<AnyWatcher, 'name' | 'end'>>
}

interface CapsCheckInit {
  readonly clock: Clock
  /** Runs a monitor command, and rejects with MonCommandError if it fails. */
  readonly runCommand: (command: SubscriptionCaps['command']) => Promise<unknown>
  /** Returns the monmap's min_mon_release, the major release number of the oldest monitor. */
  readonly minMonRelease: () => number
}

/** Fails the watchers that will never receive an update because the client lacks the caps for their subscription. */
export class CapsCheck {
  readonly #subscriptions: WatchersAwaitingReply
  readonly #init: CapsCheckInit
  /** Caps that the client is known to have in the current session. */
  readonly #allowed = new Set<SubscriptionCaps>()
  #session: AbortController | undefined
  #isScheduled = false

  constructor(subscriptions: WatchersAwaitingReply, init: CapsCheckInit) {
    this.#subscriptions = subscriptions
    this.#init = init
  }

  sessionOpened(): void {
    this.#session = new AbortController()
    this.subscribed()
  }

  sessionEnded(): void {
    this.#session?.abort(new Error('The session has ended'))
    this.#session = undefined
    this.#allowed.clear()
    this.#isScheduled = false
  }

  /** Schedules a caps check if any subscription is still without a reply. */
  subscribed(): void {
    const signal = this.#session?.signal
    if (signal === undefined || this.#isScheduled || this.#subscriptions.awaitingReply.size === 0) return
    this.#isScheduled = true
    this.#init.clock.sleep(CAPS_CHECK_DELAY_MS, { signal }).then(
      () => {
        this.#isScheduled = false
        return this.#check(signal)
      },
      () => undefined
    )
  }

  /**
   * Checks immediately, without the usual delay, whether the client has the caps for its subscriptions. Intended for
   * callers that have a fallback if the caps are missing.
   */
  checkNow(): void {
    if (this.#session !== undefined) void this.#check(this.#session.signal)
  }

  /**
   * Runs a test command for each subscription's caps, and fails the watchers whose caps are missing. Monitors reply in
   * order, so the update of a permitted subscription arrives before the command's reply.
   */
  async #check(signal: AbortSignal): Promise<void> {
    const { awaitingReply } = this.#subscriptions
    const refused = new Set<SubscriptionCaps>()
    for (const watcher of [...awaitingReply]) {
      for (const needed of this.#capsFor(watcher.name)) {
        if (!awaitingReply.has(watcher) || this.#allowed.has(needed)) continue
        if (!refused.has(needed) && (await this.#isRefused(needed))) refused.add(needed)
        if (signal.aborted) return
        if (refused.has(needed) && awaitingReply.has(watcher)) watcher.end(capsError(watcher.name, needed.caps))
      }
    }
  }

  /** Returns the caps that a subscription needs, except those that a check has found in this session. */
  unprovenCaps(name: string): readonly string[] {
    const needed = needsCaps(name) ? this.#capsFor(name) : []
    return needed.filter(each => !this.#allowed.has(each)).map(({ caps }) => caps)
  }

  #capsFor(name: string): readonly SubscriptionCaps[] {
    return this.#init.minMonRelease() < TENTACLE && needsSecondCap(name) ? [capsOf(name), MON_CAPS] : [capsOf(name)]
  }

  async #isRefused(needed: SubscriptionCaps): Promise<boolean> {
    try {
      await this.#init.runCommand(needed.command)
    } catch (error) {
      if (!(error instanceof MonCommandError)) return false
      if (error.code === 'EACCES') return true
    }
    this.#allowed.add(needed)
    return false
  }
}

export function capsError(name: string, caps: string): MonCommandError {
  const subject = name.startsWith('log-') ? 'the log' : name
  return new MonCommandError({
    code: -Errno.EACCES,
    status: `monitors send ${subject} only to a client with the caps ${formatCaps([caps])}`
  })
}
