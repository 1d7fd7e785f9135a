import { ClogType } from '@cephwire/messages'
import { EntityType } from '@cephwire/codec'
import { checkOptions } from '@cephwire/internal'
import type { LogEntry } from '@cephwire/messages'
import type { Notify, Timekeeper } from './change-feed.js'
import type { OptionKinds } from '@cephwire/internal'

/** An entry of the cluster log and the version of the log that brought it. */
export interface LoggedEntry {
  readonly version: number
  readonly entry: LogEntry
}

/** An entry to append. By default a monitor says it, on the channel `cluster` with the level info. */
export type NewLogEntry = Pick<LogEntry, 'msg'> & Partial<LogEntry>

/** Entries that are kept: mon_log_max of Ceph. */
const MAX_ENTRIES = 10_000
/** The newest entries that `contains` compares with: mon_log_max_summary of Ceph. */
const REMEMBERED = 50

const entryKinds = {
  name: 'object',
  rank: 'object',
  addrs: 'object',
  stamp: 'object',
  seq: 'bigint',
  prio: 'any',
  channel: 'string',
  msg: 'string'
} as const satisfies OptionKinds<LogEntry>

/** The cluster log. Every call of `append` makes a new version. */
export class LogState {
  readonly #time: Timekeeper
  readonly #notify: Notify
  #entries: LoggedEntry[] = []
  #version = 1
  #seq = 0n

  constructor(time: Timekeeper, notify: Notify) {
    this.#time = time
    this.#notify = notify
  }

  get version(): number {
    return this.#version
  }

  /** The oldest version that is kept. */
  get firstCommitted(): number {
    return this.#entries[0]?.version ?? this.#version
  }

  /** Oldest first. */
  get entries(): readonly LoggedEntry[] {
    return this.#entries
  }

  /** Entries of versions from `version` on. */
  since(version: number): readonly LoggedEntry[] {
    return this.#entries.filter(entry => entry.version >= version)
  }

  /** Whether the log has an entry with the same writer, number and time: LogSummary::contains */
  contains({ rank, seq, stamp }: LogEntry): boolean {
    return this.#entries
      .slice(-REMEMBERED)
      .some(
        ({ entry }) =>
          entry.rank.type === rank.type &&
          entry.rank.num === rank.num &&
          entry.seq === seq &&
          entry.stamp.sec === stamp.sec &&
          entry.stamp.nsec === stamp.nsec
      )
  }

  append(...entries: readonly (NewLogEntry | string)[]): void {
    if (entries.length === 0) return
    for (const entry of entries) if (typeof entry !== 'string') checkOptions(entry, entryKinds, 'log.append')
    this.#version++
    const version = this.#version
    for (const entry of entries) this.#entries.push({ version, entry: this.#complete(entry) })
    if (this.#entries.length > 2 * MAX_ENTRIES) this.#entries = this.#entries.slice(-MAX_ENTRIES)
    this.#notify('log')
  }

  #complete(given: NewLogEntry | string): LogEntry {
    this.#seq++
    return {
      name: { type: EntityType.Mon, id: 'a' },
      rank: { type: EntityType.Mon, num: 0n },
      addrs: [],
      stamp: this.#time.now(),
      seq: this.#seq,
      prio: ClogType.Info,
      channel: 'cluster',
      ...(typeof given === 'string' ? { msg: given } : given)
    }
  }
}
