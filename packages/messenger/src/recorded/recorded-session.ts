import { CephError } from '@cephwire/codec'
import { Tag } from '../constants.js'
import { MAX_SEGMENTS, PREAMBLE_BYTES, preambleCrc } from '../frames/frame.js'
import { ReceiveBuffer } from '../frames/receive-buffer.js'
import { defaultMessengerLimits } from '../limits.js'
import { TagV1 } from '../v1/frames.js'
import { MSG_HEADER_V1_BYTES, headerCrcV1 } from '../v1/message.js'
import { parseMessagesV1, parseV1 } from './parse-v1.js'
import { parseFramesV2, parseV2 } from './parse-v2.js'
import { msgHeaderV1Parser, preambleParser } from './structs.js'
import type { MessengerLimits } from '../limits.js'
import type { SharedV1 } from './parse-v1.js'
import type { SharedV2 } from './parse-v2.js'
import type { Side } from '../onwire/secure.js'
import type { Need, Parser, ParserOwner, RecordedBytes, RecordedEvent, SideEvent } from './parser.js'

export interface RecordedSessionInit {
  /** Whether the recording starts with the first byte of the connection. */
  readonly fromStart: boolean
  readonly limits?: MessengerLimits
}

const greetings: ReadonlyMap<string, Found['protocol']> = new Map([
  ['ceph v2', 'msgr2'],
  ['ceph v0', 'msgr1']
])
const GREETING_BYTES = 7

const NOTHING: RecordedBytes = { bytes: new Uint8Array(0), missing: 0 }

/** A body with missing bytes. */
interface Gap {
  /** The bytes before the gap. */
  readonly head: Uint8Array
  missing: number
  /** Bytes of the body that are still to come. */
  left: number
}

/** The state of one side. */
interface SideState {
  readonly owner: ParserOwner
  readonly queue: ReceiveBuffer
  state: 'greeting' | 'parsing' | 'seeking'
  parser: Parser | undefined
  need: Need | undefined
  gap: Gap | undefined
  /** Bytes since the last frame that were not read, and why. */
  unread: number
  missing: number
  why: string
}

/**
 * Reads a connection from a recording of both directions: the handshake, frames in crc mode, and messages of msgr1.
 * Encrypted bytes are only counted. After a gap, or in the middle of a connection, it finds the next frame by the checksum
 * of its header.
 */
export class RecordedSession {
  readonly #sides: Readonly<Record<Side, SideState>>
  readonly #fromStart: boolean
  readonly #sharedV1: SharedV1 = { connectFeatures: ~0n, replyFeatures: ~0n, replies: [], types: {} }
  readonly #sharedV2: SharedV2 = { supported: [], secure: false }
  #protocol: Found['protocol'] | undefined
  #foreign = false
  #events: RecordedEvent[] = []

  constructor({ fromStart, limits = defaultMessengerLimits }: RecordedSessionInit) {
    this.#fromStart = fromStart
    const place = { peer: '', phase: '' }
    const ownerOf = (from: Side): ParserOwner => ({
      side: from,
      place,
      limits,
      emit: (event: SideEvent) => void this.#events.push({ ...event, from })
    })
    this.#sides = { client: createSide(ownerOf('client')), server: createSide(ownerOf('server')) }
  }

  /** Undefined until the first banner or frame. */
  get protocol(): Found['protocol'] | undefined {
    return this.#protocol
  }

  /** Whether this is not a connection of Ceph, by its first bytes. Then nothing of it is read. */
  get foreign(): boolean {
    return this.#foreign
  }

  /** Bytes that are kept until more come. */
  get heldBytes(): number {
    return Object.values(this.#sides).reduce((sum, { queue, gap }) => sum + queue.length + (gap?.head.length ?? 0), 0)
  }

  /** Takes the next bytes of a side. They are not copied. @returns what they complete */
  push(from: Side, bytes: Uint8Array): readonly RecordedEvent[] {
    if (this.#foreign) return []
    this.#sides[from].queue.push(bytes)
    this.#advance(from)
    // The other side may have waited for this.
    this.#advance(from === 'client' ? 'server' : 'client')
    return this.#takeEvents()
  }

  /** The next bytes of a side were sent but not recorded. @returns what that completes */
  lose(from: Side, bytes: number): readonly RecordedEvent[] {
    const side = this.#sides[from]
    for (let left = this.#foreign ? 0 : bytes; left > 0;) {
      const { need } = side
      if (side.gap === undefined && !this.#sharedV2.secure && typeof need === 'object' && need.gaps) {
        const head = drain(side)
        side.gap = { head, missing: 0, left: need.bytes - head.length }
      }
      const lost = Math.min(left, side.gap?.left ?? left)
      left -= lost
      if (side.gap !== undefined) {
        side.gap.missing += lost
        side.gap.left -= lost
      } else {
        side.unread += drain(side).length
        side.missing += lost
        if (!this.#sharedV2.secure) this.#loseTrack(from, 'a gap in the recording')
      }
      this.#advance(from)
    }
    return this.#takeEvents()
  }

  /** The connection or the recording has ended. @returns what was left over */
  end(): readonly RecordedEvent[] {
    for (const side of Object.values(this.#sides)) {
      side.unread += drain(side).length + (side.gap?.head.length ?? 0)
      side.missing += side.gap?.missing ?? 0
      if (side.state === 'parsing' && !this.#sharedV2.secure) side.why = 'it ends inside a frame'
      side.gap = undefined
      if (!this.#foreign) tellUnread(side)
    }
    return this.#takeEvents()
  }

  #takeEvents(): readonly RecordedEvent[] {
    const events = this.#events
    this.#events = []
    return events
  }

  #advance(from: Side): void {
    const side = this.#sides[from]
    for (let moved = true; moved;) {
      if (this.#sharedV2.secure) {
        if (side.why !== 'encrypted') tellUnread(side)
        side.why = 'encrypted'
        side.unread += drain(side).length
        return
      }
      if (side.state === 'greeting') moved = this.#greet(from)
      else if (side.state === 'seeking') moved = this.#seek(from)
      else moved = this.#parse(from)
    }
  }

  /** @returns whether there may be more to do */
  #greet(from: Side): boolean {
    const side = this.#sides[from]
    if (side.queue.length < GREETING_BYTES) return false
    const bytes = drain(side)
    side.queue.push(bytes)
    const protocol = greetings.get(String.fromCharCode(...bytes.subarray(0, GREETING_BYTES)))
    if (protocol !== undefined && (this.#protocol ?? protocol) === protocol) {
      this.#protocol = protocol
      side.state = 'parsing'
      side.parser = protocol === 'msgr2' ? parseV2(this.#sharedV2, side.owner) : parseV1(this.#sharedV1, side.owner)
      return true
    }
    if (this.#fromStart && this.#protocol === undefined) {
      this.#foreign = true
      for (const side of Object.values(this.#sides)) drain(side)
      return false
    }
    this.#loseTrack(from, 'the recording begins later')
    return true
  }

  #seek(from: Side): boolean {
    const side = this.#sides[from]
    const bytes = drain(side)
    const found = findFrame(bytes, this.#protocol)
    const end = found?.at ?? Math.max(0, bytes.length - FIND_BYTES + 1)
    side.unread += end
    // A few bytes are copied, so that they do not keep a large buffer.
    side.queue.push(found === undefined ? bytes.slice(end) : bytes.subarray(end))
    if (found === undefined) return false
    tellUnread(side)
    this.#protocol = found.protocol
    side.state = 'parsing'
    side.parser =
      found.protocol === 'msgr2'
        ? parseFramesV2(this.#sharedV2, side.owner)
        : parseMessagesV1(this.#sharedV1, side.owner)
    return true
  }

  #parse(from: Side): boolean {
    const side = this.#sides[from]
    const { need } = side
    const bytes = available(side)
    if (bytes === undefined) return false
    side.need = undefined
    try {
      const next = side.parser!.next(bytes)
      if (next.done !== true) side.need = next.value
    } catch (error) {
      if (!CephError.isCephError(error)) throw error
      if (typeof need === 'object') side.unread += need.bytes
      this.#loseTrack(from, error.message)
    }
    return true
  }

  #loseTrack(from: Side, why: string): void {
    const sides = [this.#sides[from]]
    const other = this.#sides[from === 'client' ? 'server' : 'client']
    // It waits for this side, in vain.
    if (typeof other.need === 'function') sides.push(other)
    for (const side of sides) {
      Object.assign(side, { state: 'seeking', parser: undefined, need: undefined, gap: undefined, why })
    }
  }
}

function tellUnread(side: SideState): void {
  const { owner, unread: bytes, missing, why } = side
  if (bytes > 0 || missing > 0) owner.emit({ kind: 'unread', bytes, missing, why })
  side.unread = side.missing = 0
}

function createSide(owner: ParserOwner): SideState {
  const nothing = { parser: undefined, need: undefined, gap: undefined }
  return {
    owner,
    queue: new ReceiveBuffer(),
    state: 'greeting',
    ...nothing,
    unread: 0,
    missing: 0,
    why: 'it ends too soon'
  }
}

const drain = ({ queue }: SideState): Uint8Array => queue.take(queue.length)!

/** What the parser waits for; undefined if it has not come yet. */
function available(side: SideState): RecordedBytes | undefined {
  const { queue, need, gap } = side
  if (need === undefined) return NOTHING
  if (typeof need === 'function') return need() ? NOTHING : undefined
  if (gap === undefined) {
    const bytes = queue.take(need.bytes)
    return bytes && { bytes, missing: 0 }
  }
  gap.left -= queue.take(Math.min(queue.length, gap.left))!.length
  if (gap.left > 0) return undefined
  side.gap = undefined
  return { bytes: gap.head, missing: gap.missing }
}

/** Where a frame begins, and of which protocol. */
interface Found {
  readonly at: number
  readonly protocol: 'msgr1' | 'msgr2'
}

/** Bytes that decide about a place: tag and header of a msgr1 message. A preamble is shorter. */
const FIND_BYTES = 1 + MSG_HEADER_V1_BYTES

const LAST_TAG = Math.max(...Object.values(Tag))

/**
 * The first place where the checksum of a preamble fits, or on msgr1 that of a message's header. Of other bytes, one place
 * in four thousand million would fit.
 *
 * @param protocol the only one to look for, if it is known
 */
function findFrame(bytes: Uint8Array, protocol?: Found['protocol']): Found | undefined {
  for (let at = 0; at + PREAMBLE_BYTES <= bytes.length; at++) {
    if (protocol !== 'msgr1' && isPreamble(bytes, at)) return { at, protocol: 'msgr2' }
    if (protocol !== 'msgr2' && isMessageV1(bytes, at)) return { at, protocol: 'msgr1' }
  }
  return undefined
}

function isPreamble(bytes: Uint8Array, at: number): boolean {
  const tag = bytes[at]!
  const numSegments = bytes[at + 1]!
  if (tag === 0 || tag > LAST_TAG || numSegments === 0 || numSegments > MAX_SEGMENTS) return false
  const preamble = bytes.subarray(at, at + PREAMBLE_BYTES)
  return preambleParser.decodeAt(preamble).crc === preambleCrc(preamble)
}

function isMessageV1(bytes: Uint8Array, at: number): boolean {
  if (bytes[at] !== TagV1.Msg || at + FIND_BYTES > bytes.length) return false
  const header = bytes.subarray(at + 1, at + FIND_BYTES)
  return msgHeaderV1Parser.decodeAt(header).crc === headerCrcV1(header)
}
