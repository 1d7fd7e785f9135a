/*
  One side of msgr1, as v1/frames.ts shows it: a banner with addresses, connects or their replies until one is READY or SEQ,
  then messages.
*/
import { CephFeature, EntityType, haveFeature } from '@cephwire/codec'
import { BannerError, FrameIntegrityError, UnexpectedFrameError } from '../errors.js'
import { ADDR_BYTES, BANNER, TagV1, checkAuthorizerLen, protocolVersion, tagV1Name, tailBytes } from '../v1/frames.js'
import { MSG_HEADER_V1_BYTES, bodyBytesV1, decodeMessageV1, verifyHeaderV1 } from '../v1/message.js'
import { take, takeBody } from './parser.js'
import { msgConnectParser, msgConnectReplyParser, msgHeaderV1Parser } from './structs.js'
import type { Message } from '../frames/message.js'
import type { MsgHeaderV1 } from '../v1/message.js'
import type { Side } from '../onwire/secure.js'
import type { Need, Parser, ParserOwner, RecordedBytes, RecordedFrame, SideEvent } from './parser.js'

/** What one side of msgr1 has to know of the other. */
export interface SharedV1 {
  /** Of the last connect, and of the last reply to one. */
  connectFeatures: bigint
  replyFeatures: bigint
  /** Tags of the replies that the client has not read yet. */
  readonly replies: number[]
  /** Entity types, as far as they are known. */
  readonly types: { [S in Side]?: number | undefined }
}

const EMPTY = new Uint8Array(0)

/** Servers whose protocol has a version of its own. Daemons of one kind have another one among themselves. */
const serverTypes: readonly number[] = [EntityType.Mon, EntityType.Mds, EntityType.Osd]

/** One side, from its banner on. */
export function* parseV1(shared: SharedV1, owner: ParserOwner): Parser {
  const { side } = owner
  const struct = side === 'client' ? msgConnectParser : msgConnectReplyParser
  yield* parseBanner(side === 'client' ? 1 : 2, owner)
  for (let reply = 0; reply !== TagV1.Ready && reply !== TagV1.Seq;) {
    const part = struct.decodeAt(yield* take(struct.span))
    checkAuthorizerLen(part, owner.place)
    yield* take(part.authorizerLen)
    const lengths = [struct.span, part.authorizerLen]
    if ('tag' in part) {
      reply = part.tag
      shared.replyFeatures = part.features
      owner.emit(handshake(reply, tagV1Name(reply), lengths))
      shared.replies.push(reply)
    } else {
      shared.connectFeatures = part.features
      shared.types.client = part.hostType
      shared.types.server ??= serverTypes.find(type => protocolVersion(type) === part.protocolVersion)
      owner.emit(handshake(0, 'CONNECT', lengths))
      yield () => shared.replies.length > 0
      reply = shared.replies.shift()!
    }
    if (reply === TagV1.Seq) owner.emit(handshake(reply, tagV1Name(reply), [(yield* take(8)).length]))
  }
  yield* parseMessagesV1(shared, owner)
}

/** Either side, from any tag on. */
export function* parseMessagesV1(shared: SharedV1, owner: ParserOwner): Parser {
  const { place, limits, emit } = owner
  for (;;) {
    const tag = (yield* take(1))[0]!
    if (tag === TagV1.Close) {
      emit(handshake(tag, tagV1Name(tag), []))
      continue
    }
    if (tag !== TagV1.Msg) {
      const tail = tailBytes[tag]
      if (tail === undefined) throw new UnexpectedFrameError(tag, place, undefined, tagV1Name(tag))
      yield* take(tail)
      emit(handshake(tag, tagV1Name(tag), tail === 0 ? [] : [tail]))
      continue
    }
    const bytes = yield* take(MSG_HEADER_V1_BYTES)
    const header = verifyHeaderV1(msgHeaderV1Parser.decodeAt(bytes), bytes, limits, place)
    shared.types[owner.side] = header.srcType
    const peers = [header.srcType, shared.types[owner.side === 'client' ? 'server' : 'client']]
    const msgAuth = haveFeature(shared.connectFeatures & shared.replyFeatures, CephFeature.MSG_AUTH)
    const body = yield* takeBody(bodyBytesV1(header, msgAuth))
    const event = messageOf(header, body, msgAuth, owner)
    if (event !== undefined) emit({ ...event, peers })
  }
}

function* parseBanner(addrs: number, { place, emit }: ParserOwner): Generator<Need, void, RecordedBytes> {
  const banner = yield* take(BANNER.length)
  if (banner.some((byte, i) => byte !== BANNER[i])) throw new BannerError('This is no banner of msgr1', place)
  const lengths = [BANNER.length]
  for (let i = 0; i < addrs; i++) lengths.push((yield* take(ADDR_BYTES)).length)
  emit(handshake(0, 'BANNER', lengths))
}

function handshake(tag: number, name: string, lengths: readonly number[]): SideEvent {
  return { kind: 'frame', protocol: 'msgr1', tag, name, lengths, segments: [], missing: 0 }
}

/** @returns undefined for a message that its sender did not complete */
function messageOf(
  header: MsgHeaderV1,
  body: RecordedBytes,
  msgAuth: boolean,
  { place }: ParserOwner
): RecordedFrame | undefined {
  const { frontLen, middleLen, dataLen } = header
  const { seq, tid, type, priority, version, compatVersion } = header
  const bare: Message = { seq, tid, type, priority, version, compatVersion, front: EMPTY, middle: EMPTY, data: EMPTY }
  const facts = {
    kind: 'frame',
    protocol: 'msgr1',
    tag: TagV1.Msg,
    name: tagV1Name(TagV1.Msg),
    lengths: [frontLen, middleLen, dataLen],
    segments: [],
    missing: body.missing
  } as const
  if (body.missing > 0) return { ...facts, message: bare }
  try {
    const message = decodeMessageV1(header, body.bytes, { msgAuth }, { verifyCrc: true, place })
    return message && { ...facts, message }
  } catch (error) {
    // The header has its own checksum, so its lengths are right and the next frame can be found.
    if (!(error instanceof FrameIntegrityError)) throw error
    const message = decodeMessageV1(header, body.bytes, { msgAuth }, { verifyCrc: false, place })
    return { ...facts, message, damaged: error.part }
  }
}
