/// <reference types="node" preserve="true" />
/** Standalone msgr2 frame encoders and decoders, for tools and tests. */
export { decodeBannerPayload, encodeBanner } from './handshake/banner.js'
export type { Banner } from './handshake/banner.js'
export { FrameDecoder } from './frames/frame-stream.js'
export type { FrameDecoderInit } from './frames/frame-stream.js'
export { describeFrame } from './frames/frame.js'
export type { Frame, Open, Preamble, Revision, Seal } from './frames/frame.js'
export { decodeMessageV2, encodeMessageV2 } from './frames/message.js'
export { crcOpen, crcSeal } from './onwire/crc.js'
export type { CrcOptions } from './onwire/crc.js'
export { secureOpen, secureSeal } from './onwire/secure.js'
export type { Side } from './onwire/secure.js'
export {
  authBadMethodCodec,
  authDoneCodec,
  authRequestCodec,
  clientIdentCodec,
  helloCodec,
  identMissingFeaturesCodec,
  seqCodec,
  serverIdentCodec
} from './frames/control.js'
