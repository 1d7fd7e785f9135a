import { byteString, map } from '@cephwire/codec/struct'
import { healthMuteCodec } from '@cephwire/maps/internal/cli'

/** Codec for the monitors' stored health mutes, keyed by health check code. */
export const healthMutesCodec = map(byteString, healthMuteCodec)
