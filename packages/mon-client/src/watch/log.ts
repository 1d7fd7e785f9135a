import { fieldsToJson, printable } from '@cephwire/codec'
import { ClogType, decodeFront, log } from '@cephwire/messages'
import { invalidArgument } from '../errors.js'
import { Backlog } from '../queue.js'
import type { LogEntry } from '@cephwire/messages'
import type { Feed, Update, WatchBuffer } from './watcher.js'

/** Levels of the cluster log, the most talkative first: log-debug … log-error. */
export const LogLevel = { Debug: 'debug', Info: 'info', Sec: 'sec', Warn: 'warn', Error: 'error' } as const
export type LogLevel = (typeof LogLevel)[keyof typeof LogLevel]

/** By rising importance. */
const LEVELS = Object.values(LogLevel)
const PRIO: Readonly<Record<LogLevel, number>> = {
  debug: ClogType.Debug,
  info: ClogType.Info,
  sec: ClogType.Sec,
  warn: ClogType.Warn,
  error: ClogType.Error
}

/** Returns whether monitors know the subscription, such as `log-warn`: src/common/LogEntry.cc, str_to_level() */
export const isLogName = (name: string): boolean => /^log-(debug|info|sec|warn|warning|err|error)$/i.test(name)

/**
 * The subscription of every watch.log(), which filters by level itself. Monitors send nothing for a version without an
 * entry of the subscribed level, so with a higher level the position would fall behind what they keep.
 */
export const ALL_LOG_ENTRIES = 'log-debug'

/** The number of a level. @throws TypeError */
function prioOf(level: LogLevel): number {
  if (Object.hasOwn(PRIO, level)) return PRIO[level]
  throw invalidArgument('level', `No level ${level} of the cluster log, there are ${LEVELS.join(', ')}`)
}

/** A line of the cluster log as a watcher is given it. */
export interface WatchedLogEntry extends LogEntry {
  /**
   * Number of entries before this one that were dropped because more than `maxWaiting` were unread. Usually 0.
   *
   * If the monitors have trimmed entries that the watcher has not received, it gets their warning "skipped log messages from
   * A to B" regardless of its level and channel. `lost` is then B - A, a count of log versions with one entry or more each.
   */
  readonly lost: number
}

const printableEntry = printable<WatchedLogEntry>(fieldsToJson)

export const logFeed: Feed<readonly LogEntry[]> = {
  type: log.type,
  whole: false,
  fromNow: true,
  dedicated: true,
  read(message) {
    const { version, entries } = decodeFront(log, message)
    return { version, value: entries }
  }
}

export interface LogBufferInit {
  readonly level: LogLevel
  /** `cluster` or `audit`; undefined for all. */
  readonly channel?: string | undefined
  /** Entries that may wait for a slow reader. */
  readonly maxWaiting: number
}

/** Returns how many versions the entry reports as trimmed: LogMonitor::_create_sub_incremental. 0 for ordinary entries. */
function trimmedVersionsOf({ channel, seq, msg }: LogEntry): number {
  const range = channel === '' && seq === 0n ? /^skipped log messages from (\d+) to (\d+)$/.exec(msg) : null
  return range === null ? 0 : Number(range[2]) - Number(range[1])
}

/** Keeps entries in order up to a bound; past it the oldest are dropped, and counted. */
export class LogBuffer implements WatchBuffer<readonly LogEntry[], WatchedLogEntry> {
  readonly #prio: number
  readonly #channel: string | undefined
  readonly #backlog: Backlog<LogEntry>

  constructor({ level, channel, maxWaiting }: LogBufferInit) {
    this.#prio = prioOf(level)
    this.#channel = channel
    this.#backlog = new Backlog(maxWaiting)
  }

  put({ value }: Update<readonly LogEntry[]>): boolean {
    for (const entry of value) {
      const matches = entry.prio >= this.#prio && (this.#channel === undefined || entry.channel === this.#channel)
      const trimmed = trimmedVersionsOf(entry)
      if (matches || trimmed > 0) this.#backlog.put(entry, trimmed)
    }
    return true
  }

  get waiting(): boolean {
    return this.#backlog.waiting
  }

  take(): WatchedLogEntry | undefined {
    const next = this.#backlog.take()
    return next && printableEntry({ ...next.value, lost: next.lost })
  }
}
