import { CephError, EntityType } from '@cephwire/codec'
import { messageTypeName } from '@cephwire/messages'
import { escapeLine, stringify, cut } from '../terminal/escape.js'
import { frameText } from './frame-text.js'
import { messageText } from './message-text.js'
import type { RecordedFrame } from '@cephwire/messenger/recorded'
import type { Heard } from './connections.js'

/** The parts of a line. Those that are undefined are left out. */
interface Entry {
  /** Seconds since the first packet. */
  readonly time: number
  readonly from: string
  readonly to: string
  /** `HELLO`, `MESSAGE` */
  readonly frame?: string
  /** The length of each segment. */
  readonly sizes?: readonly number[]
  readonly seq?: bigint | undefined
  readonly tid?: bigint | undefined
  /** `MMonCommand` */
  readonly message?: string | undefined
  readonly summary?: string | undefined
  /** What could not be read, with the reason. */
  readonly note?: string | undefined
}

/** The longest summary, in characters. */
const MAX_SUMMARY = 500

/** @param time seconds since the first packet */
export function entryOf({ event, from, to }: Heard, time: number): Entry {
  const place = { time, from, to }
  if (event.kind === 'secure') return { ...place, note: 'secure mode: all that follows is encrypted' }
  if (event.kind === 'frame') return { ...place, ...frameEntry(event) }
  const { bytes, missing, why } = event
  const lost = missing === 0 ? '' : `, ${missing} bytes not captured`
  return { ...place, note: `${bytes} bytes not read${lost}: ${why}` }
}

function frameEntry(frame: RecordedFrame): Omit<Entry, 'time' | 'from' | 'to'> {
  const { name, lengths, message, missing, damaged } = frame
  const notes = [
    ...(missing === 0 ? [] : [`${missing} bytes not captured`]),
    ...(damaged === undefined ? [] : [`the sum of ${damaged} is wrong`])
  ]
  let summary = ''
  try {
    if (missing === 0) summary = textOf(frame)
  } catch (error) {
    if (!CephError.isCephError(error)) throw error
    notes.push(`it does not decode: ${error.message}`)
  }
  return {
    frame: name,
    sizes: lengths,
    ...(message && { seq: message.seq, tid: message.tid, message: nameOf(frame) }),
    summary: summary === '' ? undefined : cut(summary, MAX_SUMMARY),
    note: notes.length === 0 ? undefined : notes.join('; ')
  }
}

/** Numbers of messages between OSDs up to Luminous. Now OSDs and monitors have them. */
const reused: ReadonlyMap<number, string> = new Map([
  [76, 'MOSDSubOp'],
  [77, 'MOSDSubOpReply']
])

function nameOf({ protocol, message, peers = [] }: RecordedFrame): string {
  const { type } = message!
  // Older than msgr2.
  const isOld = protocol === 'msgr1' && !peers.includes(EntityType.Mon)
  return (isOld ? reused.get(type) : undefined) ?? messageTypeName(type)
}

function textOf({ protocol, tag, segments, message }: RecordedFrame): string {
  if (message !== undefined) return messageText(message)
  return protocol === 'msgr2' && tag !== 0 ? frameText(tag, segments[0]!) : ''
}

/** `0.001234 10.0.0.1:50000 > 10.0.0.2:3300 MESSAGE [41, 79] seq=3 tid=1 MMonCommand {"prefix":"status"}` */
export function plainLine({ time, from, to, frame, sizes, seq, tid, message, summary, note }: Entry): string {
  const words = [
    `${time.toFixed(6)} ${from} > ${to}`,
    frame,
    sizes && `[${sizes.join(', ')}]`,
    seq !== undefined && `seq=${seq} tid=${tid!}`,
    message,
    summary,
    note && `(${note})`
  ]
  return escapeLine(words.filter(word => typeof word === 'string').join(' '))
}

/** The same as JSON. */
export function jsonLine(entry: Entry): string {
  return stringify({ ...entry })
}
