import { formatEntityAddrvec, msgr2Addr, sameEntityAddr } from '@cephwire/codec'
import { resolveMonitors } from '../config/resolve-monitors.js'
import { ConfigError, FsidMismatchError, MonSessionError, TargetError } from '../errors.js'
import { monMapFeed } from '../watch/maps.js'
import { monitorsOfMonMap, nameInMonMap, targetsOf } from './targets.js'
import type { Utime } from '@cephwire/codec'
import type { MonMap } from '@cephwire/maps'
import type { Message } from '@cephwire/messenger'
import type { ResolvedConfig } from '../config/resolve-config.js'
import type { MonMapUpdate } from '../watch/maps.js'
import type { Update } from '../watch/watcher.js'
import type { MonTarget } from './targets.js'

/** After every priority that a monmap can have. */
const LAST = 0x1_0000

/** @throws CodecError */
function readUpdate(message: Message): Update<MonMapUpdate> {
  return { message, ...monMapFeed.read(message, 'monmap')! }
}

type MonMapConfig = Pick<ResolvedConfig, 'msMode' | 'targetRank' | 'monitorSource' | 'sources'>

/** Keeps the newest monmap, and decides by it which monitors a session may be with. */
export class MonMapKeeper {
  readonly #config: MonMapConfig
  readonly #changed: (update: Update<MonMapUpdate>, before: MonMap | undefined) => void
  #monmap: MonMap | undefined
  /** The monitor of the session has an older map. */
  #isOlder = false
  /** Whether an older one counts. */
  #doubting = false

  /** @param changed called with each newer map, and the one before */
  constructor(config: MonMapConfig, changed: (update: Update<MonMapUpdate>, before: MonMap | undefined) => void) {
    this.#config = config
    this.#changed = changed
  }

  /** @throws MonSessionError before the first */
  get monmap(): MonMap {
    if (this.#monmap === undefined) throw new MonSessionError('There is no monmap before the first session')
    return this.#monmap
  }

  /** 0 before the first. */
  get epoch(): number {
    return this.#monmap?.epoch ?? 0
  }

  /** Whom a session may be with: none before the first map. */
  get targets(): readonly MonTarget[] {
    return this.#monmap === undefined ? [] : this.#targetsOf(this.#monmap)
  }

  /** An address of each monitor that the mode allows. */
  get addresses(): readonly MonTarget[] {
    return targetsOf(monitorsOfMonMap(this.monmap), this.#config.msMode)
  }

  #targetsOf(monmap: MonMap): readonly MonTarget[] {
    const targets = targetsOf(monitorsOfMonMap(monmap), this.#config.msMode)
    const wanted = monmap.ranks[this.#config.targetRank ?? -1]
    return wanted === undefined ? targets : targets.filter(({ name }) => name === wanted)
  }

  /**
   * One monitor by its name or rank, with or without `mon.`: a number is a rank.
   *
   * @throws TargetError with ENOENT
   */
  find(monitor: string): MonTarget {
    const { mons, ranks } = this.monmap
    const id = monitor.replace(/^mon\./, '')
    const name = /^\d+$/.test(id) && !mons.has(id) ? ranks[Number(id)] : id
    const target = this.addresses.find(target => target.name === name)
    if (target !== undefined) return target
    const known = `there are ${ranks.join(', ')}`
    throw new TargetError('ENOENT', `mon.${id}`, `No monitor ${id} that this mode may use, ${known}`)
  }

  nameOf(target: MonTarget): string {
    return nameInMonMap(this.monmap, target)
  }

  /** Returns whether a session may stay at this address. Any other address is only good for fetching the monmap. */
  suits(target: MonTarget): boolean {
    return this.#hasTargetRank(target) && !this.isDowngrade(target)
  }

  #hasTargetRank(target: MonTarget): boolean {
    const wanted = this.monmap.ranks[this.#config.targetRank ?? -1]
    return wanted === undefined || this.nameOf(target) === wanted
  }

  /**
   * Returns whether the address is the msgr1 address of a monitor that has msgr2, unless the mode is `legacy`. A session there
   * would be unencrypted without need: MonClient::handle_monmap.
   */
  isDowngrade(target: MonTarget): boolean {
    if (target.addr.type !== 'legacy' || this.#config.msMode === 'legacy') return false
    const monitors = monitorsOfMonMap(this.monmap)
    const own = monitors.filter(({ addrs }) => addrs.some(addr => sameEntityAddr(addr, target.addr)))
    // An address that the monmap does not list may lead to any of its monitors.
    return (own.length > 0 ? own : monitors).some(({ addrs }) => msgr2Addr(addrs) !== undefined)
  }

  /** Monitors of the configuration. @throws as resolveMonitors(); ConfigError when the mode allows none of their addresses */
  async configured(signal: AbortSignal): Promise<readonly MonTarget[]> {
    const { msMode, sources } = this.#config
    const { monitors } = await resolveMonitors(this.#config, { signal })
    const targets = targetsOf(monitors, msMode)
    if (targets.length > 0) return this.inOrder(targets)
    const found = monitors.map(({ addrs }) => formatEntityAddrvec(addrs)).join(', ')
    const unused = `which mode ${msMode} (${sources['msMode']!}) has no use for`
    // Another mode would give up the encryption that was requested.
    const advice = msMode === 'secure' ? 'give their msgr2 addresses (port 3300)' : 'give another as the option msMode'
    throw new ConfigError(`The monitors have only ${found}, ${unused}: ${advice}`)
  }

  /** Monitors that may be tried; those that do not suit after all that may, for a newer map. */
  inOrder(targets: readonly MonTarget[]): readonly MonTarget[] {
    const { targetRank } = this.#config
    if (targetRank === undefined || this.#monmap === undefined) return targets
    const known = monitorsOfMonMap(this.#monmap).flatMap(({ addrs }) => addrs)
    const knows = ({ addr }: MonTarget): boolean => known.some(other => sameEntityAddr(other, addr))
    return targets.map(target =>
      knows(target) && !this.#hasTargetRank(target) ? { ...target, priority: target.priority + LAST } : target
    )
  }

  /** Takes the map that a session began with. @throws CodecError, MonSessionError */
  got(message: Message): void {
    this.#doubting = false
    this.#take(readUpdate(message))
  }

  /** Whether the monitor of the session has an older map: it lags, or the cluster was reset. */
  get isOlder(): boolean {
    return this.#isOlder
  }

  /** From now on an older map counts: see Core.#lookForReset. */
  doubt(): void {
    this.#doubting = true
  }

  /**
   * Takes a map that came while there is a session.
   *
   * @param target the monitor of the session
   * @returns why the session has to move to another monitor, if it has to
   * @throws CodecError, MonSessionError
   */
  follow(message: Message, target: MonTarget | undefined): Error | undefined {
    const before = this.monmap
    const update = readUpdate(message)
    const { map } = update.value
    if (map.fsid !== before.fsid) return new FsidMismatchError(before.fsid, map.fsid)
    if (!this.#take(update) || target === undefined) return undefined
    const has = (map: MonMap): boolean => this.#targetsOf(map).some(({ addr }) => sameEntityAddr(addr, target.addr))
    // An address that was in no map may belong to a forwarded port. Then its absence means nothing.
    if (!has(before) || has(map)) return undefined
    return new MonSessionError(this.#whyLeave(map, before, target))
  }

  #whyLeave(map: MonMap, before: MonMap, target: MonTarget): string {
    const info = map.mons.get(nameInMonMap(before, target))
    if (info === undefined) return 'The monitor has left the monmap'
    const { publicAddrs } = info
    if (target.addr.type === 'legacy' && msgr2Addr(publicAddrs) !== undefined) return 'The monitor now speaks msgr2'
    if (!publicAddrs.some(addr => sameEntityAddr(addr, target.addr))) return 'The monitor has another address'
    return `Another monitor has rank ${this.#config.targetRank}`
  }

  /** @returns whether it takes the place of the one before */
  #take(update: Update<MonMapUpdate>): boolean {
    const { map } = update.value
    const isOlder = map.epoch < this.epoch
    const reset = (isOlder && this.#doubting) || (this.#monmap !== undefined && isOfAnother(map, this.#monmap))
    this.#isOlder = isOlder && !reset
    if (map.epoch <= this.epoch && !reset) return false
    this.#doubting = false
    const before = this.#monmap
    this.#monmap = map
    this.#changed(reset ? { ...update, reset } : update, before)
    return true
  }
}

/** Whether it is the map of another cluster with the same fsid: the time at which a cluster was made never changes. */
function isOfAnother(map: MonMap, before: MonMap): boolean {
  const same = (a: Utime, b: Utime): boolean => a.sec === b.sec && a.nsec === b.nsec
  return (
    !same(map.created, before.created) || (map.epoch === before.epoch && !same(map.lastChanged, before.lastChanged))
  )
}
