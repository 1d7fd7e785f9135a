/*
  The caps for a subscription          src/mon/Monitor.cc, handle_subscribe

  Without them a monitor drops a subscription and says nothing. A command that needs the same caps it refuses.
*/
import { MonCommandError } from '../errors.js'
import type { Clock } from '@cephwire/messenger'
import type { Subscriptions } from './subscriptions.js'

/** The caps that a subscription needs, and a cheap command of the same monitor service that needs the same. */
interface SubscriptionCaps {
  readonly caps: string
  readonly command: { readonly prefix: string; readonly [argument: string]: string | number }
}

const MON_CAPS: SubscriptionCaps = { caps: 'mon r', command: { prefix: 'mon versions' } }
const CAPS_BY_NAME: readonly (readonly [name: RegExp, SubscriptionCaps])[] = [
  [/^(mdsmap|fsmap)/, { caps: 'mds r', command: { prefix: 'mds versions' } }],
  [/^osdmap$/, { caps: 'osd r', command: { prefix: 'osd versions' } }],
  [/^kv:/, { caps: 'config-key r', command: { prefix: 'config-key exists', key: 'cephwire' } }],
  [/^log-/, { caps: 'mon r', command: { prefix: 'log last', num: 1, level: 'debug' } }]
]

export const capsOf = (name: string): SubscriptionCaps =>
  CAPS_BY_NAME.find(([pattern]) => pattern.test(name))?.[1] ?? MON_CAPS

export const needsCaps = (name: string): boolean => name !== 'monmap' && name !== 'config'

/** Returns whether monitors before Tentacle require `mon r` in addition to the caps of the subscription. */
export const needsSecondCap = (name: string): boolean => capsOf(name).caps !== MON_CAPS.caps

const TENTACLE = 20

/** Milliseconds without a word after which the caps may be the reason. */
const SILENCE = 10_000
export const EACCES = 13

interface CapsCheckInit {
  readonly clock: Clock
  /** Runs a command; rejects with a MonCommandError. */
  readonly ask: (command: SubscriptionCaps['command']) => Promise<unknown>
  /** Returns the release of the oldest monitor. */
  readonly minMonRelease: () => number
}

/** Ends watchers to whom the monitors will never send anything, since the client lacks the caps. */
export class CapsCheck {
  readonly #subscriptions: Pick<Subscriptions, 'unheard'>
  readonly #init: CapsCheckInit
  /** Caps that the client has in this session. */
  readonly #allowed = new Set<SubscriptionCaps>()
  #session: AbortController | undefined
  #waits = false

  constructor(subscriptions: Pick<Subscriptions, 'unheard'>, init: CapsCheckInit) {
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
    this.#waits = false
  }

  /** There may be a subscription that has to be looked after. */
  subscribed(): void {
    const signal = this.#session?.signal
    if (signal === undefined || this.#waits || this.#subscriptions.unheard.size === 0) return
    this.#waits = true
    this.#init.clock.sleep(SILENCE, { signal }).then(
      () => {
        this.#waits = false
        return this.#examine(signal)
      },
      () => undefined
    )
  }

  /** Looks at once: for who has another way without the caps. */
  look(): void {
    if (this.#session !== undefined) void this.#examine(this.#session.signal)
  }

  /** Monitors answer in order: what has not come before the answer to a command does not come. */
  async #examine(signal: AbortSignal): Promise<void> {
    const { unheard } = this.#subscriptions
    const refused = new Set<SubscriptionCaps>()
    for (const watcher of [...unheard]) {
      const own = capsOf(watcher.name)
      for (const needed of this.#init.minMonRelease() < TENTACLE ? [own, MON_CAPS] : [own]) {
        if (!unheard.has(watcher) || this.#allowed.has(needed)) continue
        if (!refused.has(needed) && (await this.#isRefused(needed))) refused.add(needed)
        if (signal.aborted) return
        if (refused.has(needed) && unheard.has(watcher)) watcher.end(capsError(watcher.name, needed.caps))
      }
    }
  }

  async #isRefused(needed: SubscriptionCaps): Promise<boolean> {
    try {
      await this.#init.ask(needed.command)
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
    code: -EACCES,
    status: `monitors send ${subject} only to a client with the caps "${caps}"`
  })
}
