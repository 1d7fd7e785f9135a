/** Helpers for the tests of encoders and decoders. They cannot import @cephwire/codec, whose own tests use them. */
export { everySplit, everyTruncation } from './every-split.js'
export { laterRelease } from './later-release.js'
export { stringOffsets, tryOddStrings } from './odd-strings.js'
export { parseJson } from './parse-json.js'
export { roundTripChecks } from './round-trip.js'
export type { CodecOf, RoundTripChecks } from './round-trip.js'
