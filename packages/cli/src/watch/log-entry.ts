import { formatAuthEntity } from '@cephwire/auth'
import { entityAddrvecToJson, formatEntityName } from '@cephwire/codec'
import { logTag } from '@cephwire/messages'
import { formatLocal } from '../terminal/units.js'
import type { Json } from '@cephwire/codec'
import type { LogEntry } from '@cephwire/messages'

/** A line as `ceph -w` prints it: `2024-05-31T12:11:12.345678+0200 mon.a [INF] …` */
export function formatLogEntry(entry: LogEntry): string {
  return `${formatLocal(entry.stamp)} ${logWords(entry)}`
}

/** The same without the time. */
export function logWords({ name, prio, msg }: LogEntry): string {
  return `${formatAuthEntity(name)} ${logTag(prio)} ${msg}`
}

/** An entry as `ceph log last -f json` prints it, in local time. */
export function logEntryToJson({ name, rank, addrs, stamp, seq, channel, prio, msg }: LogEntry): Json {
  return {
    name: formatAuthEntity(name),
    rank: formatEntityName(rank),
    addrs: entityAddrvecToJson(addrs) as unknown as Json,
    stamp: formatLocal(stamp),
    seq,
    channel,
    priority: logTag(prio),
    message: msg
  }
}

/** For stderr, when entries arrived faster than they could be written. */
export function lostWarning(lost: number): string {
  return `Warning: ${lost} lines of the log are missing: they came too fast, or were trimmed\n`
}
