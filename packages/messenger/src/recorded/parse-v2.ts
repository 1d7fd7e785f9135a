import { decode } from '@cephwire/codec'
import { ConMode, Msgr2Feature, Tag, tagName } from '../constants.js'
import { authDoneCodec } from '../frames/control.js'
import { FrameIntegrityError } from '../errors.js'
import { checkPreamble, preambleCrc } from '../frames/frame.js'
import { BANNER_HEAD_BYTES, checkBannerHead } from '../handshake/banner.js'
import { MESSAGE_HEADER_BYTES, MessageSegment, toMessage } from '../frames/message.js'
import { crcOpen } from '../onwire/crc.js'
import { take, takeBody } from './parser.js'
import { bannerPayloadParser, msgHeaderV2Parser, preambleParser } from './structs.js'
import type { ConnectionPlace } from '../errors.js'
import type { Frame, Preamble, Revision } from '../frames/frame.js'
import type { ParserOwner, RecordedBytes, Parser, SideEvent } from './parser.js'

/** What one side of msgr2 has to know of the other. */
export interface SharedV2 {
  /** The features in each banner so far. */
  readonly supported: bigint[]
  /** Whether what follows is encrypted. */
  secure: boolean
}

/** One side, from its banner on. */
export function* parseV2(shared: SharedV2, owner: ParserOwner): Parser {
  const length = checkBannerHead(yield* take(BANNER_HEAD_BYTES), owner.limits.maxBannerBytes, owner.place)!
  const banner = yield* take(length)
  shared.supported.push(bannerPayloadParser.decodeAt(banner).supported)
  const lengths = [BANNER_HEAD_BYTES + length]
  owner.emit({ kind: 'frame', protocol: 'msgr2', tag: 0, name: 'BANNER', lengths, segments: [banner], missing: 0 })
  yield* parseFramesV2(shared, owner)
}

/** One side, from the start of any frame on, until frames are encrypted. */
export function* parseFramesV2(shared: SharedV2, owner: ParserOwner): Parser {
  const { place, limits, emit } = owner
  const strict = { 0: crcOpen(0, place), 1: crcOpen(1, place) }
  const lax = { 0: crcOpen(0, place, { verifyCrc: false }), 1: crcOpen(1, place, { verifyCrc: false }) }
  while (!shared.secure) {
    const bytes = yield* take(preambleParser.span)
    // A side sends its first frame after the other's banner, so both are known here.
    const revision = revisionOf(shared)
    const preamble = parsePreamble(bytes, place)
    checkPreamble(preamble, limits, true, place)
    const body = yield* takeBody(strict[revision].bodyBytes(preamble))
    if (body.missing > 0) {
      emit(inPart(preamble, body))
      continue
    }
    let damaged: string | undefined
    let frame: Frame | undefined
    try {
      frame = strict[revision].openBody(preamble, body.bytes)
    } catch (error) {
      // The preamble has its own checksum, so its lengths are right. Peers may also be configured to send no checksums.
      if (!(error instanceof FrameIntegrityError)) throw error
      damaged = error.part
      frame = lax[revision].openBody(preamble, body.bytes)
    }
    if (frame === undefined) continue
    const { tag, segments } = frame
    const header = segments[MessageSegment.Header]!
    const message = tag === Tag.Message ? toMessage(msgHeaderV2Parser.decodeAt(header), segments) : undefined
    emit({ ...named(preamble), segments, message, missing: 0, damaged })
    if (tag === Tag.AuthDone && decode(authDoneCodec, segments[0]!).conMode === ConMode.Secure) {
      shared.secure = true
      emit({ kind: 'secure' })
    }
  }
}

/** @throws FrameIntegrityError if the checksum is wrong */
function parsePreamble(bytes: Uint8Array, place: ConnectionPlace): Preamble {
  const { tag, numSegments, length0, length1, length2, length3, flags, crc } = preambleParser.decodeAt(bytes)
  if (crc !== preambleCrc(bytes)) throw new FrameIntegrityError('preamble', place)
  // A fifth length keeps an invalid segment count visible to checkPreamble().
  return { tag, lengths: [length0, length1, length2, length3, 0].slice(0, numSegments), flags }
}

function revisionOf({ supported }: SharedV2): Revision {
  return supported.every(features => (features & Msgr2Feature.Revision1) !== 0n) ? 1 : 0
}

function named({ tag, lengths }: Preamble): {
  readonly kind: 'frame'
  readonly protocol: 'msgr2'
  readonly tag: number
  readonly name: string
  readonly lengths: readonly number[]
} {
  return { kind: 'frame', protocol: 'msgr2', tag, name: tagName(tag), lengths }
}

/** What is known about a frame with missing bytes. A message has its header, if that was recorded. */
function inPart(preamble: Preamble, { bytes, missing }: RecordedBytes): SideEvent {
  const hasHeader = preamble.tag === Tag.Message && bytes.length >= MESSAGE_HEADER_BYTES
  const message = hasHeader ? toMessage(msgHeaderV2Parser.decodeAt(bytes), []) : undefined
  return { ...named(preamble), segments: [], missing, message }
}
