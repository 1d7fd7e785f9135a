import { utimeFromMillis } from '@cephwire/codec'
import { ClogType, decodeFront, encodeMessage, log, logAck } from '@cephwire/messages'
import { invalidArgument, MonCommandError, MonTimeoutError, outOfRange } from '../errors.js'
import { commandRequest } from './command.js'
import type { AuthEntity } from '@cephwire/auth'
import type { EntityAddrvec, Utime } from '@cephwire/codec'
import type { LogEntry } from '@cephwire/messages'
import type { Message } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { BareRequest, WaitOptions } from './request.js'

/** What to write how into the cluster log, and how long to wait for it. */
export interface ClusterLogOptions extends LogOptions, WaitOptions {}

/** Milliseconds to wait for an acknowledgement before the log itself is looked at. */
const PATIENCE = 2000
/** Milliseconds from one look at the log to the next. */
const PAUSE = 500
/** Entries of the log that are looked through. */
const LOOK_BACK = 500
/** mon_log_max_summary of Pacific: the least that a monitor keeps. */
const KEPT = 50

/**
 * Writes into the cluster log once, and waits until the log has it. Acknowledgements are not reliable: one may come for an
 * entry that an election has thrown away. None comes for an entry that the monitor has already, nor from a monitor of
 * Tentacle that is not the leader. So the client reads the log, and sends a missing entry again. Monitors drop duplicates.
 */
export async function clusterLog(core: Core, text: string, options: ClusterLogOptions): Promise<void> {
  const { requests, keeper, clock, inquiry } = core
  const { signal, timeout, ...how } = options
  requests.throwIfClosed()
  const { entity } = core.sessionInit.credentials
  const selfAddr = keeper.session?.connection.selfAddr
  const sender = { name: entity, globalId: keeper.globalId, addrs: selfAddr === undefined ? [] : [selfAddr] }
  // Entries have the time of the client that writes them.
  const since = Date.now()
  const request = logRequest(core.monmaps.monmap.fsid, sender, text, utimeFromMillis(since), how)
  let seq: bigint | undefined
  const encode: typeof request.encode = tid => request.encode((seq = tid))
  let sent = false
  const onSent = (): void => void (sent = true)
  const sought = { rank: `client.${sender.globalId}`, seq: () => seq, since, channel: how.channel ?? 'cluster' }
  const write = async (signal: AbortSignal): Promise<void> => {
    const settled = new AbortController()
    const both = AbortSignal.any([signal, settled.signal])
    const acknowledged = requests.run({ ...request, encode, onSent, signal: both, timeout: 0 })
    const patience = clock.sleep(PATIENCE, { signal: both })
    try {
      await Promise.race([acknowledged, patience])
      for (let logged = await look(core, sought, both); logged !== true; logged = await look(core, sought, both)) {
        if (logged === undefined) return await acknowledged
        if (seq !== undefined && keeper.send(request.encode(seq))) onSent()
        await clock.sleep(PAUSE, { signal: both })
      }
    } finally {
      settled.abort(new MonTimeoutError({ operation: 'log', timeout: 0 }))
      await Promise.allSettled([acknowledged, patience])
    }
  }
  await requests.inTime('log', { signal, timeout }, write, () => ({
    mayHaveExecuted: sent,
    ...inquiry.explain({ what: 'log', hints: { caps: 'mon w' }, attempts: Number(sent) })
  }))
}

/** Whether an entry is in the log; undefined to a client that may not read it, and if newer ones may have pushed it out. */
async function look(
  { requests, monmaps }: Core,
  { rank, seq, since, channel }: Sought,
  signal: AbortSignal
): Promise<boolean | undefined> {
  const command = { prefix: 'log last', num: LOOK_BACK, level: 'debug', channel, format: 'json' }
  try {
    const reply = await requests.run({ ...commandRequest(monmaps.monmap.fsid, command), signal, timeout: 0 })
    const entries = reply.json<readonly ShownEntry[]>()
    if (entries.some(entry => entry.rank === rank && BigInt(entry.seq) === seq())) return true
    return entries.length >= KEPT && Date.parse(entries[0]!.stamp) >= since ? undefined : false
  } catch (error) {
    if (error instanceof MonCommandError) return undefined
    throw error
  }
}

interface Sought {
  readonly rank: string
  /** Undefined before it was sent. */
  readonly seq: () => bigint | undefined
  /** When it was written, in milliseconds. */
  readonly since: number
  readonly channel: string
}

interface ShownEntry {
  readonly stamp: string
  readonly rank: string
  readonly seq: number
}

/** Who logs. Monitors believe it. */
export interface LogSender {
  readonly name: AuthEntity
  /** Of the present session. */
  readonly globalId: bigint
  readonly addrs: EntityAddrvec
}

/** How to log. */
export interface LogOptions {
  /** Default: `info`. */
  readonly level?: keyof typeof levels
  /** Default: `cluster`. */
  readonly channel?: string
}

const levels = {
  debug: ClogType.Debug,
  info: ClogType.Info,
  sec: ClogType.Sec,
  warn: ClogType.Warn,
  error: ClogType.Error
} as const

/** mon_client_max_log_entries_per_message */
const MAX_LINES = 1000
const MAX_TEXT_LENGTH = 64 * 1024
const NSEC = 1_000_000_000
/** Monitors make names of files of them. */
const CHANNEL = /^[A-Za-z0-9_-]{1,64}$/

/**
 * Writes each line of a text as an entry into the cluster log. Needs write caps.
 *
 * An entry that is sent twice is logged once: monitors know the last 50 entries (mon_log_max_summary) by sender, time and
 * number. They acknowledge only new entries, when these are committed. A monitor of Tentacle that is not the leader logs
 * the entry without an answer.
 *
 * @param stamp the present time
 * @throws TypeError for an empty text or an invalid channel; RangeError for a text that is too long
 */
export function logRequest(
  fsid: string,
  sender: LogSender,
  text: string,
  stamp: Utime,
  options: LogOptions = {}
): BareRequest<void> {
  const lines = linesOf(text)
  const { level = 'info', channel = 'cluster' } = options
  if (!CHANNEL.test(channel))
    throw invalidArgument('channel', `${JSON.stringify(channel)} is no channel of the cluster log`)
  const rank = { type: sender.name.type, num: sender.globalId }
  // One number for all lines: the time tells them apart.
  const entry = (seq: bigint, msg: string, index: number): LogEntry => {
    const { name, addrs } = sender
    return { name, rank, addrs, stamp: later(stamp, index), seq, prio: levels[level], msg, channel }
  }
  return {
    what: 'log',
    encode: tid => {
      const entries = lines.map((line, index) => entry(tid, line, index))
      return { tid, ...encodeMessage(log, { version: 0n, fsid, entries }) }
    },
    replyType: logAck.type,
    decode: reply => void decodeFront(logAck, reply)
  }
}

/**
 * Which request an acknowledgement is for: it has no tid, but the number of the last entry, which is our tid.
 *
 * @throws CodecError
 */
export function logAckTid(message: Message): bigint {
  return decodeFront(logAck, message).last
}

function linesOf(text: string): readonly string[] {
  if (text.length > MAX_TEXT_LENGTH) {
    throw outOfRange('text', `${text.length} characters to be logged, at most ${MAX_TEXT_LENGTH}`)
  }
  const lines = text.split('\n').filter(line => line !== '')
  if (lines.length === 0) throw invalidArgument('text', 'Nothing to be logged')
  if (lines.length > MAX_LINES) throw outOfRange('text', `${lines.length} lines to be logged, at most ${MAX_LINES}`)
  return lines
}

/** Some nanoseconds later, fewer than a second. */
function later({ sec, nsec }: Utime, nanoseconds: number): Utime {
  const sum = nsec + nanoseconds
  return sum < NSEC ? { sec, nsec: sum } : { sec: sec + 1, nsec: sum - NSEC }
}
