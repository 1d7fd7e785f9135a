/*
  All watchers of a client. Each watcher holds its own position, and is fed in one of two ways:

  - shared.ts: maps, config and health share one subscription for each name on the main session.
  - dedicated.ts: the log, config-key prefixes and mdsmaps get one session for each watcher.
*/
import { encodeMessage, monGetMap } from '@cephwire/messages'
import { needsCaps, needsSecondCap } from './caps.js'
import { DedicatedSubscription } from './dedicated.js'
import { SubscriptionRenewal } from './renewal.js'
import { SharedSubscription } from './shared.js'
import { subscribeMessage, Watcher } from './watcher.js'
import type { MonSubscribeItem } from '@cephwire/messages'
import type { Clock, Message } from '@cephwire/messenger'
import type { SessionKeeper } from '../session/keeper.js'
import type { DedicatedSessions } from './dedicated.js'
import type { AnyWatcher, Feed, Update, WatchBuffer, WatchOptions } from './watcher.js'

type MainSession = Pick<SessionKeeper, 'state' | 'send'>

export interface SubscriptionsInit {
  readonly clock: Clock
  /** Minimum time between two renewals of the subscriptions. */
  readonly minRenewalMs: number
  readonly dedicatedSessions: DedicatedSessions
  /** Called when `unheard` has grown. */
  readonly onUnheard?: () => void
}

/** A watcher that waits for a barrier before it joins a shared subscription. */
interface Joiner {
  readonly watcher: AnyWatcher
  readonly feed: Feed<unknown>
}

/** Opens watchers, and keeps the monitor's subscriptions in line with them. */
export class Subscriptions {
  readonly #session: MainSession
  readonly #init: SubscriptionsInit
  readonly #renewal: SubscriptionRenewal
  readonly #shared = new Map<string, SharedSubscription>()
  readonly #dedicated = new Map<AnyWatcher, DedicatedSubscription>()
  /** Watchers by the barrier that they wait for, in the order of the barriers. */
  #barriers: Joiner[][] = []
  /** Watchers whose barrier is sent with the next session. */
  #deferred: Joiner[] = []
  readonly #unheard = new Set<AnyWatcher>()
  #resets = 0
  /** Several subscriptions may each detect the same cluster reset. */
  #resetSinceLastSession = false
  #ended = false

  constructor(session: MainSession, init: SubscriptionsInit) {
    this.#session = session
    this.#init = init
    this.#renewal = new SubscriptionRenewal(init.clock, init.minRenewalMs, () => this.#resend())
  }

  /** Names of the subscriptions that have watchers. */
  get names(): readonly string[] {
    const shared = [...this.#shared.values()].filter(({ watchers }) => watchers.size > 0)
    return [...shared, ...this.#dedicated.keys()].map(({ name }) => name)
  }

  /** Watchers whose subscription has never been answered, perhaps because the client lacks the caps. */
  get unheard(): ReadonlySet<Pick<AnyWatcher, 'name' | 'end'>> {
    return this.#unheard
  }

  /** Number of cluster resets that were detected. */
  get resets(): number {
    return this.#resets
  }

  /** Returns the highest version that a shared subscription has received. */
  have(name: string): bigint | undefined {
    return this.#shared.get(name)?.have
  }

  open<U, T>(
    name: string,
    feed: Feed<U>,
    buffer: WatchBuffer<U, T>,
    { start, onetime, once, signal }: WatchOptions & { readonly once?: boolean } = {}
  ): Watcher<U, T> {
    const watcher: Watcher<U, T> = new Watcher({
      start,
      onetime,
      once,
      signal,
      name,
      buffer,
      ended: () => this.#remove(watcher),
      incomplete: () => this.#attach({ watcher, feed })
    })
    // The client follows the monmap itself, so a watcher starts with `client.monmap`.
    const needsBarrier = !feed.dedicated && watcher.wanted === 0n && this.#shared.has(name) && name !== 'monmap'
    if (signal?.aborted === true) watcher.abort(signal.reason)
    else if (this.#ended) watcher.end()
    else if (needsBarrier) this.#attachAfterBarrier([{ watcher, feed }])
    else this.#attach({ watcher, feed })
    return watcher
  }

  #attach({ watcher, feed }: Joiner): void {
    if (this.#ended || watcher.done) watcher.end()
    else if (feed.dedicated) this.#dedicate(watcher, feed)
    else this.#share(watcher, feed)
  }

  #dedicate(watcher: AnyWatcher, feed: Feed<unknown>): void {
    this.#dedicated.get(watcher)?.close()
    const subscription = new DedicatedSubscription(watcher, feed, this.#init.dedicatedSessions, this.#init.clock, {
      heard: () => this.#unheard.delete(watcher),
      satisfied: () => this.#remove(watcher),
      detectedReset: () => {
        this.#clusterWasReset(subscription)
        this.#sync()
      }
    })
    this.#dedicated.set(watcher, subscription)
    if (needsSecondCap(watcher.name)) this.#addUnheard(watcher)
  }

  #share(watcher: AnyWatcher, feed: Feed<unknown>): void {
    const { name } = watcher
    const subscription = this.#shared.get(name) ?? new SharedSubscription(name, feed)
    this.#shared.set(name, subscription)
    subscription.add(watcher)
    if (needsCaps(name) && subscription.have === undefined && !watcher.begun) this.#addUnheard(watcher)
    this.#sync()
  }

  /**
   * Delays watchers that want the newest version of a subscription that was in use before them: its cached update, and those
   * in flight, may be outdated. The barrier is an MMonGetMap, which monitors answer in order and without caps.
   */
  #attachAfterBarrier(joiners: Joiner[]): void {
    if (this.#session.send(encodeMessage(monGetMap, {}))) this.#barriers.push(joiners)
    else this.#deferred = [...this.#deferred.filter(({ watcher }) => !watcher.done), ...joiners]
  }

  /** Takes a monmap as the reply to the oldest barrier. */
  monMapReceived(): void {
    for (const joiner of this.#barriers.shift() ?? []) this.#attach(joiner)
  }

  #addUnheard(watcher: AnyWatcher): void {
    this.#unheard.add(watcher)
    this.#init.onUnheard?.()
  }

  #remove(watcher: AnyWatcher): void {
    this.#unheard.delete(watcher)
    this.#dedicated.get(watcher)?.close()
    this.#dedicated.delete(watcher)
    if (this.#shared.get(watcher.name)?.watchers.delete(watcher) === true) this.#sync()
  }

  /** Sends the monitor the difference between what the watchers need and what it has. */
  #sync(): void {
    if (this.#session.state !== 'have_session' || this.#ended) return
    const what = new Map<string, MonSubscribeItem>()
    for (const [name, subscription] of this.#shared) {
      const request = subscription.takeRequest()
      if (request !== undefined) what.set(name, request)
    }
    if (what.size === 0) return
    this.#session.send(subscribeMessage(what))
    this.#renewal.sent()
  }

  /**
   * Takes a message of the main session.
   *
   * @returns whether a watcher subscribes to it
   * @throws CodecError
   */
  handle(message: Message): boolean {
    let watched = false
    for (const subscription of [...this.#shared.values()]) {
      const { feed, name, watchers } = subscription
      const update = feed.type === message.type ? feed.read(message, name) : undefined
      if (update === undefined) continue
      watched ||= watchers.size > 0
      this.offer(name, { message, ...update })
    }
    return watched
  }

  /** Takes an update that is decoded already. */
  offer(name: string, update: Update<unknown>): void {
    const subscription = this.#shared.get(name)
    if (subscription === undefined) return
    if (subscription.showsReset(update)) {
      subscription.reset()
      this.#clusterWasReset(subscription)
    }
    for (const watcher of subscription.watchers) this.#unheard.delete(watcher)
    subscription.deliver(update)
    this.#sync()
  }

  /** Takes an MMonSubscribeAck: see SubscriptionRenewal. */
  acknowledged(message: Message): boolean {
    return this.#renewal.acknowledged(message)
  }

  sessionOpened(): void {
    this.#sync()
    if (this.#deferred.length > 0) this.#attachAfterBarrier(this.#deferred.splice(0))
  }

  sessionEnded(): void {
    this.#resetSinceLastSession = false
    this.#renewal.sessionEnded()
    this.#deferred.push(...this.#barriers.splice(0).flat())
    for (const subscription of this.#dedicated.values()) subscription.reconnect()
    for (const [name, subscription] of this.#shared) {
      this.#deferNewcomers(subscription)
      subscription.sessionEnded()
      if (subscription.watchers.size === 0) this.#shared.delete(name)
    }
  }

  /** A request for the newest version has to come second, or the watchers with a position would skip versions. */
  #deferNewcomers({ watchers, feed }: SharedSubscription): void {
    const newcomers = [...watchers].filter(({ wanted }) => wanted === 0n)
    if (newcomers.length === watchers.size) return
    for (const watcher of newcomers) {
      watchers.delete(watcher)
      this.#deferred.push({ watcher, feed })
    }
  }

  /** Repeats what has had no reply, after the monitor has lost a message. */
  syncUnanswered(): void {
    this.#resend({ onlyUnanswered: true })
    if (this.#barriers.length > 0) this.#attachAfterBarrier(this.#barriers.splice(0).flat())
  }

  #resend(options?: { readonly onlyUnanswered: boolean }): void {
    for (const subscription of this.#shared.values()) subscription.resend(options)
    this.#sync()
  }

  /** Ends all watchers without an error, and those that are opened later. */
  end(): void {
    this.#ended = true
    const joiners = [...this.#barriers.splice(0).flat(), ...this.#deferred.splice(0)].map(({ watcher }) => watcher)
    const shared = [...this.#shared.values()].flatMap(({ watchers }) => [...watchers])
    for (const watcher of [...joiners, ...shared, ...this.#dedicated.keys()]) watcher.end()
  }

  // Cluster reset detection: see Core.#lookForReset.

  /** Requests the last known version of each subscription that is silent in this session. Returns whether there is one. */
  repeatSilent(): boolean {
    const silent = [...this.#shared.values()].filter(subscription => subscription.probeLastVersion())
    this.#sync()
    return silent.length > 0
  }

  /** Requests the newest version of the silent subscriptions and of `others`. A lower one means a cluster reset. */
  doubtSilent(...others: readonly string[]): void {
    for (const [name, subscription] of this.#shared) subscription.probeNewestVersion({ force: others.includes(name) })
    this.#sync()
  }

  /** Resets all subscriptions but the one that has detected the reset. */
  #clusterWasReset(detector: SharedSubscription | DedicatedSubscription): void {
    if (this.#resetSinceLastSession) return
    this.#resetSinceLastSession = true
    this.#resets++
    // Updates without a version are sent anew in each session. MonMapKeeper checks the monmap.
    const versioned = [...this.#shared.values()].filter(({ name, have }) => have !== undefined && name !== 'monmap')
    for (const subscription of [...versioned, ...this.#dedicated.values()]) {
      if (subscription !== detector) subscription.reset()
    }
  }
}
