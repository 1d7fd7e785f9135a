/*
  The banner of msgr2                        doc/dev/msgr2.rst, src/msg/async/ProtocolV2.cc
*/
import { concatBytes } from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import { Msgr2Feature } from '../constants.js'
import { BannerError, FeatureMismatchError, FrameTooLargeError } from '../errors.js'
import { Untagged } from '../frames/recent-frames.js'
import { crcOpen, crcSeal } from '../onwire/crc.js'
import type { ConnectionPlace } from '../errors.js'
import type { FrameStream } from '../frames/frame-stream.js'
import type { Revision } from '../frames/frame.js'

const PREFIX = new TextEncoder().encode('ceph v2\n')

const bannerHeadCodec = packed({
  prefix: 'bytes:8',
  /** Size of the payload, which a later release may extend. */
  length: 'u16'
})
export const BANNER_HEAD_BYTES = bannerHeadCodec.span

/** Both fields are masks of CEPH_MSGR2_FEATURE_*. */
export const bannerPayloadCodec = packed({ supported: 'u64', required: 'u64' })
const PAYLOAD_BYTES = bannerPayloadCodec.span

/** What both sides of msgr2 say first. */
export interface Banner {
  readonly supported: bigint
  readonly required: bigint
}

export function encodeBanner(banner: Banner): Uint8Array {
  const head = bannerHeadCodec.toBytes({ prefix: PREFIX, length: PAYLOAD_BYTES })
  return concatBytes([head, bannerPayloadCodec.toBytes(banner)])
}

/**
 * Reads the first BANNER_HEAD_BYTES, or as many of them as have come.
 *
 * @returns the length of the payload behind them; undefined when bytes are missing
 * @throws BannerError as soon as `head` cannot be the start of a banner
 */
export function checkBannerHead(head: Uint8Array, maxBytes: number, place: ConnectionPlace): number | undefined {
  const differs = PREFIX.findIndex((byte, i) => i < head.length && head[i] !== byte)
  if (differs >= 0) throw new BannerError(`The peer does not speak msgr2${strangerHint(head)}`, place)
  if (head.length < BANNER_HEAD_BYTES) return undefined
  const { length } = bannerHeadCodec.decodeAt(head)
  if (length > maxBytes) throw new FrameTooLargeError('Banner', length, maxBytes, place)
  if (length < PAYLOAD_BYTES) throw new BannerError(`Banner with a payload of ${length} bytes`, place)
  return length
}

/** Ignores what a later version appends. */
export function decodeBannerPayload(payload: Uint8Array): Banner {
  return bannerPayloadCodec.decodeAt(payload)
}

/** Guesses from its first bytes what else is listening on the port. */
function strangerHint(head: Uint8Array): string {
  const text = new TextDecoder('latin1').decode(head)
  if (text.startsWith('ceph v0')) {
    return ': it speaks msgr1, use its v1 address (usually port 6789), or legacy for the option msMode'
  }
  if (text.startsWith('HTTP/')) return ': this looks like HTTP'
  if (text.startsWith('SSH-')) return ': this looks like SSH'
  if (head[0] === 0x16 && head[1] === 0x03) return ': this looks like TLS'
  return ''
}

/** Exchanges banners, and protects the frames that follow as both sides can. @returns the revision that both speak */
export async function exchangeBanners(stream: FrameStream, newest: Revision, verifyCrc: boolean): Promise<Revision> {
  const { limits, place } = stream
  const own = newest === 1 ? Msgr2Feature.Revision1 : 0n
  const bytes = encodeBanner({ supported: own, required: 0n })
  place.frames.add('out', Untagged.Banner, [bytes.length])
  await stream.writeBytes(bytes)

  let length = 0
  await stream.takeBanner(BANNER_HEAD_BYTES, head => {
    length = checkBannerHead(head, limits.maxBannerBytes, place) ?? 0
  })
  const { supported, required } = decodeBannerPayload(await stream.take(length))
  place.frames.add('in', Untagged.Banner, [BANNER_HEAD_BYTES + length])
  const unknown = required & ~own
  if (unknown !== 0n) {
    const text = `The peer requires msgr2 features 0x${unknown.toString(16)}, which are unknown here`
    throw new FeatureMismatchError(text, unknown, place)
  }
  const revision = (own & supported & Msgr2Feature.Revision1) === 0n ? 0 : 1
  stream.protect(crcSeal(revision), crcOpen(revision, place, { verifyCrc }))
  return revision
}
