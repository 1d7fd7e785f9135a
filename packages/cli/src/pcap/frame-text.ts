import { AuthMethod } from '@cephwire/auth'
import { decode, entityTypeName, featureNames } from '@cephwire/codec'
import { Tag, conModeName } from '@cephwire/messenger'
import {
  authBadMethodCodec,
  authDoneCodec,
  authRequestCodec,
  clientIdentCodec,
  helloCodec,
  identMissingFeaturesCodec,
  seqCodec,
  serverIdentCodec
} from '@cephwire/messenger/frames'

const methodNames: ReadonlyMap<number, string> = new Map(
  Object.entries(AuthMethod).map(([name, method]) => [method, name.toLowerCase()])
)

/** Returns the name of an auth method, such as `cephx`, or `method(N)` for an unknown number. */
export function authMethodName(method: number): string {
  return methodNames.get(method) ?? `method(${method})`
}

const seq = (bytes: Uint8Array): string => `seq=${decode(seqCodec, bytes)}`

/**
 * Functions that summarize a msgr2 control frame in one line, keyed by frame tag. A cephx payload is shown only as its
 * size.
 */
const texts: Readonly<Partial<Record<number, (bytes: Uint8Array) => string>>> = {
  [Tag.Hello]: bytes => entityTypeName(decode(helloCodec, bytes).entityType),
  [Tag.AuthRequest](bytes) {
    const { method, preferredModes, payload } = decode(authRequestCodec, bytes)
    return `${authMethodName(method)} modes=${preferredModes.map(conModeName).join()} ${payload.length} bytes`
  },
  [Tag.AuthBadMethod](bytes) {
    const { method, result, allowedMethods, allowedModes } = decode(authBadMethodCodec, bytes)
    const allowed = [...allowedMethods.map(authMethodName), ...allowedModes.map(conModeName)].join()
    return `${authMethodName(method)} result=${result} allowed=${allowed}`
  },
  [Tag.AuthDone](bytes) {
    const { globalId, conMode, payload } = decode(authDoneCodec, bytes)
    return `global_id=${globalId} mode=${conModeName(conMode)} ${payload.length} bytes`
  },
  [Tag.ClientIdent]: bytes => `gid=${decode(clientIdentCodec, bytes).gid}`,
  [Tag.ServerIdent]: bytes => `gid=${decode(serverIdentCodec, bytes).gid}`,
  [Tag.IdentMissingFeatures]: bytes => featureNames(decode(identMissingFeaturesCodec, bytes)).join(),
  [Tag.SessionRetry]: seq,
  [Tag.SessionRetryGlobal]: seq,
  [Tag.SessionReconnectOk]: seq,
  [Tag.Ack]: seq
}

/**
 * Summarizes a msgr2 control frame.
 * @throws CodecError if the frame is malformed
 */
export function frameText(tag: number, bytes: Uint8Array): string {
  return texts[tag]?.(bytes) ?? ''
}
