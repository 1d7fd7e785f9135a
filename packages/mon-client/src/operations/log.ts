import { utimeFromMillis } from '@cephwire/codec'
import { ClogType, decodeFront, encodeMessage, MLog, MLogAck } from '@cephwire/messages'
import { invalidArgument, MonCommandError, MonTimeoutError, argumentOutOfRange } from '../errors.js'
import { commandRequest } from './command.js'
import type { AuthEntity } from '@cephwire/auth'
import type { EntityAddrvec, Utime } from '@cephwire/codec'
import type { LogEntry } from '@cephwire/messages'
import type { Message } from '@cephwire/messenger'
import type { ClientContext } from '../context.js'
import type { BareRequest } from '../requests/request.js'
import type { WaitOptions } from '../call-options.js'
import type { LogLevel } from '../subscriptions/log.js'

type LogContext = Pick<
  ClientContext,
  'calls' | 'requests' | 'keeper' | 'monmaps' | 'clock' | 'explainer' | 'sessionInit'
>

/** Options of `log()`: level, channel, timeout and signal. */
export interface ClusterLogOptions extends LogOptions, WaitOptions {}

/** Time to wait for an MLogAck before the client reads the cluster log to look for its entry. */
const ACK_TIMEOUT_MS = 2000
/** Interval between two reads of the cluster log. */
const POLL_INTERVAL_MS = 500
/** Number of recent cluster log entries that the client searches to confirm that its entry was committed. */
const SEARCHED_ENTRIES = 500
/** Minimum number of recent entries that a monitor retains: mon_log_max_summary in Pacific. */
const MIN_RETAINED_ENTRIES = 50

/**
 * Writes to the cluster log, and waits until the entry is committed.
 *
 * MLogAck does not prove the commit. It may arrive for an entry that an election has discarded. It never arrives for a
 * duplicate entry, or from a peon that runs Tentacle. The client therefore reads the log and resends the entry if it is
 * missing. Monitors deduplicate resent entries.
 */
export async function clusterLog(context: LogContext, text: string, options: ClusterLogOptions): Promise<void> {
  const { calls, requests, keeper, clock, explainer } = context
  const { signal, timeout, ...entryOptions } = options
  const { entity } = context.sessionInit.credentials
  const selfAddr = keeper.session?.connection.selfAddr
  const sender = { name: entity, globalId: keeper.globalId, addrs: selfAddr === undefined ? [] : [selfAddr] }
  // Log entries carry the wall-clock time of their sender.
  const since = Date.now()
  const request = logRequest(context.monmaps.monmap.fsid, sender, text, utimeFromMillis(since), entryOptions)
  let seq: bigint | undefined
  const encode: typeof request.encode = tid => {
    seq = tid
    return request.encode(tid)
  }
  let sent = false
  const onSent = (): void => void (sent = true)
  const key = { rank: `client.${sender.globalId}`, seq: () => seq, since, channel: entryOptions.channel ?? 'cluster' }
  const write = async (signal: AbortSignal): Promise<void> => {
    const settled = new AbortController()
    const both = AbortSignal.any([signal, settled.signal])
    const acknowledged = requests.run({ ...request, encode, onSent, signal: both, timeout: 0 })
    const waitForAck = (): Promise<boolean> =>
      Promise.race([acknowledged.then(() => true), clock.sleep(ACK_TIMEOUT_MS, { signal: both }).then(() => false)])
    try {
      const wasAcknowledged = await waitForAck()
      let logged = await isLogged(context, key, both)
      if (logged === false && !wasAcknowledged) {
        // After a delay on either side, the monitor may only just have received the entry.
        await waitForAck()
        logged = await isLogged(context, key, both)
      }
      while (logged === false) {
        if (seq !== undefined && keeper.send(request.encode(seq))) onSent()
        await clock.sleep(POLL_INTERVAL_MS, { signal: both })
        logged = await isLogged(context, key, both)
      }
      if (logged === undefined) await acknowledged
    } finally {
      settled.abort(new MonTimeoutError({ operation: 'log', timeout: 0 }))
      await Promise.allSettled([acknowledged])
    }
  }
  await calls.withTimeout('log', { signal, timeout }, write, () => ({
    mayHaveExecuted: sent,
    ...explainer.explain({ operation: 'log', hints: { caps: 'mon w' }, attempts: Number(sent) })
  }))
}

/**
 * Returns whether an entry is in the cluster log. Returns undefined if that is unknown, because the client lacks
 * permission to read the log or the entry may have been trimmed.
 */
async function isLogged(
  { requests, monmaps }: LogContext,
  { rank, seq, since, channel }: EntryKey,
  signal: AbortSignal
): Promise<boolean | undefined> {
  const command = { prefix: 'log last', num: SEARCHED_ENTRIES, level: 'debug', channel, format: 'json' }
  try {
    const reply = await requests.run({ ...commandRequest(monmaps.monmap.fsid, command), signal, timeout: 0 })
    const entries = reply.json<readonly ListedEntry[]>()
    if (entries.some(entry => entry.rank === rank && BigInt(entry.seq) === seq())) return true
    return entries.length >= MIN_RETAINED_ENTRIES && Date.parse(entries[0]!.stamp) >= since ? undefined : false
  } catch (error) {
    if (error instanceof MonCommandError) return undefined
    throw error
  }
}

interface EntryKey {
  readonly rank: string
  /** Returns the entry's sequence number; undefined until the entry is sent. */
  readonly seq: () => bigint | undefined
  /** Timestamp of the entry in milliseconds since the epoch. */
  readonly since: number
  readonly channel: string
}

interface ListedEntry {
  readonly stamp: string
  readonly rank: string
  readonly seq: number
}

/** Identity of the client that is recorded as the sender of a log entry. Monitors do not verify it. */
export interface LogSender {
  readonly name: AuthEntity
  /** The global_id of the current session. */
  readonly globalId: bigint
  readonly addrs: EntityAddrvec
}

/** Level and channel of a cluster log entry. */
export interface LogOptions {
  /** Severity of the entry. Default: `info`. */
  readonly level?: LogLevel | undefined
  /** Log channel, such as `audit`. Default: `cluster`. */
  readonly channel?: string | undefined
}

const levels = {
  debug: ClogType.Debug,
  info: ClogType.Info,
  sec: ClogType.Sec,
  warn: ClogType.Warn,
  error: ClogType.Error
} as const

/** Maximum number of lines in one MLog: Ceph's mon_client_max_log_entries_per_message. */
const MAX_LINES = 1000
const MAX_TEXT_LENGTH = 64 * 1024
const NSEC_PER_SEC = 1_000_000_000
/** Valid channel names. Monitors use the channel as part of a file name. */
const CHANNEL = /^[A-Za-z0-9_-]{1,64}$/

/**
 * Creates the MLog request that writes each line of a text as an entry to the cluster log. Needs write caps.
 *
 * A resent entry is logged once: monitors deduplicate against their last 50 entries (mon_log_max_summary) by sender,
 * timestamp and sequence number. They acknowledge only new entries, after the commit. A Tentacle peon logs the entry
 * without acknowledging it.
 *
 * @param stamp the current time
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
    throw invalidArgument('channel', `${JSON.stringify(channel)} is not a valid cluster log channel`)
  const rank = { type: sender.name.type, num: sender.globalId }
  // All lines share one sequence number and differ in their timestamps.
  const entry = (seq: bigint, msg: string, index: number): LogEntry => {
    const { name, addrs } = sender
    return { name, rank, addrs, stamp: addNanoseconds(stamp, index), seq, prio: levels[level], msg, channel }
  }
  return {
    operation: 'log',
    encode: tid => {
      const entries = lines.map((line, index) => entry(tid, line, index))
      return { tid, ...encodeMessage(MLog, { version: 0n, fsid, entries }) }
    },
    replyType: MLogAck.type,
    decode: reply => void decodeFront(MLogAck, reply)
  }
}

/**
 * Returns the tid of the request that an MLogAck belongs to. An MLogAck has no tid, only the sequence number of the
 * last entry. This client uses the request's tid as that sequence number.
 * @throws CodecError if the message is malformed
 */
export function logAckTid(message: Message): bigint {
  return decodeFront(MLogAck, message).last
}

function linesOf(text: string): readonly string[] {
  if (text.length > MAX_TEXT_LENGTH) {
    throw argumentOutOfRange('text', `Log text of ${text.length} characters exceeds the limit of ${MAX_TEXT_LENGTH}`)
  }
  const lines = text.split('\n').filter(line => line !== '')
  if (lines.length === 0) throw invalidArgument('text', 'The log text is empty')
  if (lines.length > MAX_LINES)
    throw argumentOutOfRange('text', `Log text of ${lines.length} lines exceeds the limit of ${MAX_LINES}`)
  return lines
}

/** Adds less than one second, given in nanoseconds, to a timestamp. */
function addNanoseconds({ sec, nsec }: Utime, nanoseconds: number): Utime {
  const sum = nsec + nanoseconds
  return sum < NSEC_PER_SEC ? { sec, nsec: sum } : { sec: sec + 1, nsec: sum - NSEC_PER_SEC }
}
