import * as cluster from './cluster.js'
import * as commands from './commands.js'
import * as maps from './maps.js'
import { createDecoder } from './message.js'
import * as mgr from './mgr.js'
import * as osd from './osd.js'
import * as session from './session.js'
import type { ReaderLimits } from '@cephwire/codec'
import type { DecodedOf, EncodedMessage } from './message.js'

/** All exports of the message modules: codecs and constants. */
type Declared = typeof session & typeof commands & typeof cluster & typeof maps & typeof mgr & typeof osd
type CodecOf = Extract<Declared[keyof Declared], { readonly headVersion: number }>

/** The codecs of all supported message types. */
export const messageCodecs: readonly CodecOf[] = [session, commands, cluster, maps, mgr, osd]
  .flatMap((file): unknown[] => Object.values(file))
  .filter((value): value is CodecOf => typeof value === 'object' && value !== null && 'headVersion' in value)

/** A decoded message of any supported type, discriminated by `name`. */
export type DecodedMessage = DecodedOf<CodecOf>

const byType: ReadonlyMap<number, CodecOf> = new Map(messageCodecs.map(codec => [codec.type, codec]))

/** Returns the codec for a message type number, or undefined if the type is not supported. */
export function messageCodec(type: number): CodecOf | undefined {
  return byType.get(type)
}

const decodeByType = createDecoder(messageCodecs)

/**
 * Decodes a message with the codec for its type. Returns undefined if the type is not supported, and for the messages of
 * CephFS, which `decodeMdsMessage()` of `@cephwire/messages/mds` decodes.
 * @throws IncompatibleVersionError if `header.compat_version` is newer than the codec
 * @throws CodecError if the front is malformed
 */
export function decodeMessage(message: EncodedMessage, limits?: Partial<ReaderLimits>): DecodedMessage | undefined {
  return decodeByType(message, limits)
}
