import { cephReleaseName } from '@cephwire/maps'
import { formatEntityAddr } from '@cephwire/codec'
import { fields, list, text } from './json.js'
import { checksOf } from './json.js'
import { isRecent } from './model.js'
import type { MgrMap, MonMap } from '@cephwire/maps'
import type { Health, MonClientStatus } from '@cephwire/mon-client'
import type {
  HealthView,
  LogView,
  MgrView,
  MonitorView,
  OsdsView,
  SessionView,
  ClusterModel,
  UsageView
} from './model.js'

/**
 * Tells a line of the cluster log from all others. Its number is not enough: `ceph log` always writes 0, and a daemon that is
 * started again begins with 1.
 */
export const logKey = (who: string, seq: unknown, millis: number): string => `${who} ${String(seq)} ${millis}`

/** The most lines of the log that are kept. No screen has more. */
const MAX_LOG = 500

/** The last answer of a monitor, or why there is none. */
interface Heard {
  at: number
  state: string | undefined
  roundTrip: number | undefined
  unreachable: { readonly since: number; readonly reason: string } | undefined
}

/** Everything that is known about the cluster. */
export class Known {
  readonly #now: () => number
  #monmap: MonMap
  #release: string | undefined
  #session: SessionView
  #health: HealthView | undefined
  #quorum: { readonly at: number; readonly ranks: readonly number[] } | undefined
  readonly #heard = new Map<string, Heard>()
  #log: (LogView & { readonly key: string })[] = []
  mgr: MgrView | undefined
  osds: OsdsView | undefined
  usage: UsageView | undefined
  usageError: string | undefined

  /** @param now milliseconds since 1970 */
  constructor(monmap: MonMap, now: () => number) {
    this.#now = now
    this.#monmap = monmap
    this.#session = { state: 'hunting', since: now(), cause: undefined, previousMonitor: undefined }
  }

  /** @param text what the command `version` prints */
  version(text: string): void {
    const [, number, name] = /^ceph version (\S+) \(.*\) (\S+)/.exec(text) ?? []
    this.#release = number === undefined ? undefined : `${number} ${name ?? ''}`
  }

  status(status: MonClientStatus): void {
    const [since, before] = [this.#now(), this.#session]
    if (status.state === 'have_session') {
      const { monitor, addr } = status
      const last = before.state === 'have_session' ? before.monitor : before.previousMonitor
      const previousMonitor = last === monitor ? undefined : last
      this.#session = { state: 'have_session', monitor, addr, since, previousMonitor }
    } else if (status.state === 'hunting') {
      const lost = before.state === 'have_session'
      this.#session = {
        state: 'hunting',
        since: lost ? since : before.since,
        cause: status.cause?.message ?? (lost ? undefined : before.cause),
        previousMonitor: lost ? before.monitor : before.previousMonitor
      }
    }
  }

  monmap(map: MonMap): void {
    this.#monmap = map
    for (const name of this.#heard.keys()) if (!map.mons.has(name)) this.#heard.delete(name)
  }

  /** @returns whether the quorum is another than before */
  digest(health: Health, monStatus: unknown): boolean {
    const at = this.#now()
    this.#health = { at, status: text(health.status), checks: checksOf(health) }
    const { name, state, quorum } = fields(monStatus)
    const ranks = list(quorum).filter(rank => typeof rank === 'number')
    const changed = this.#quorum?.ranks.join() !== ranks.join()
    this.#quorum = { at, ranks }
    if (typeof name === 'string' && typeof state === 'string') this.#hear(name).state = state
    return changed
  }

  /** Whether the monitor of the session has reported its state recently. */
  get isFresh(): boolean {
    return isRecent(this.#quorum?.at ?? 0, this.#now())
  }

  answered(name: string, roundTrip: number, state?: string): void {
    const heard = this.#hear(name)
    heard.at = this.#now()
    heard.roundTrip = roundTrip
    heard.unreachable = undefined
    if (state !== undefined) heard.state = state
  }

  /** A monitor has not answered. */
  unreachable(name: string, reason: string): void {
    const heard = this.#hear(name)
    heard.at = this.#now()
    heard.roundTrip = undefined
    heard.unreachable = { since: heard.unreachable?.since ?? heard.at, reason }
  }

  mgrmap({ activeName, activeGid, available, standbys, activeChange }: MgrMap): void {
    this.mgr = {
      active: activeGid === 0n ? '' : activeName,
      available,
      standbys: [...standbys.values()].map(({ name }) => name).sort(),
      since: activeChange.sec * 1000
    }
  }

  /** @param key of {@link logKey} */
  log(key: string, line: LogView): void {
    if (this.#log.some(known => known.key === key)) return
    const after = this.#log.findLastIndex(({ at }) => at <= line.at)
    this.#log = this.#log.toSpliced(after + 1, 0, { ...line, key }).slice(-MAX_LOG)
  }

  get model(): ClusterModel {
    const now = this.#now()
    return {
      now,
      utcOffset: -new Date(now).getTimezoneOffset(),
      fsid: this.#monmap.fsid,
      release: this.#release ?? cephReleaseName(this.#monmap.minMonRelease),
      session: this.#session,
      health: this.#health,
      monitors: this.#monmap.ranks.map((name, rank) => this.#monitor(name, rank)),
      mgr: this.mgr,
      osds: this.osds,
      usage: this.usage,
      usageError: this.usageError,
      log: this.#log.map(({ at, who, priority, message }) => ({ at, who, priority, message }))
    }
  }

  #hear(name: string): Heard {
    const heard = this.#heard.get(name)
    if (heard !== undefined) return heard
    const fresh: Heard = { at: 0, state: undefined, roundTrip: undefined, unreachable: undefined }
    this.#heard.set(name, fresh)
    return fresh
  }

  #monitor(name: string, rank: number): MonitorView {
    const { at = 0, state, roundTrip, unreachable } = this.#heard.get(name) ?? {}
    const addrs = this.#monmap.mons.get(name)?.publicAddrs ?? []
    const told = this.#quorum?.ranks.includes(rank) ?? false
    // The newest information counts: its own answer, its silence, or the quorum that another monitor has reported.
    const own = unreachable === undefined && (state === undefined ? told : state === 'leader' || state === 'peon')
    const inQuorum = at > (this.#quorum?.at ?? 0) ? own : told
    return {
      name,
      addr: addrs[0] === undefined ? '' : formatEntityAddr(addrs[0]),
      inQuorum,
      state,
      roundTrip,
      unreachable
    }
  }
}
