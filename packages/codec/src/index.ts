export { decode, encode, explain } from './codec.js'
export type { Codec, Decode, DecodeOptions, Encode, ExplainedField, Explanation } from './codec.js'
export { compareBytes, concatBytes, copyBytes, fromHex, toBytes, toHex } from './bytes.js'
export type { BytesLike } from './bytes.js'
export { Reader } from './reader.js'
export { Writer } from './writer.js'
export type { WireType } from './struct/wire-types.js'
export type { LegacyHeader } from './versioned.js'
export { crc32c } from './crc32c.js'
export { CEPH_FEATURES_ALL, CephFeature, featureNames, haveFeature } from './features.js'
export type { Features } from './features.js'
export type { ReaderLimits } from './limits.js'
export {
  CephError,
  CodecError,
  IncompatibleVersionError,
  isError,
  LimitError,
  TrailingBytesError,
  TruncatedError
} from './errors.js'
export { containsKey, redactKeys } from './redact.js'
export type { CephErrorCode, CephErrorOptions, CodecErrorContext } from './errors.js'
export { EntityType, entityTypeName, parseEntityType } from './types/entity-type.js'
export { authEntityCodec, formatAuthEntity, parseAuthEntity } from './types/auth-entity.js'
export type { AuthEntity } from './types/auth-entity.js'
export { entityNameCodec, formatEntityName, parseEntityName } from './types/entity-name.js'
export type { EntityName } from './types/entity-name.js'
export {
  BLANK_ADDR,
  entityAddrCodec,
  entityAddrToJson,
  formatEntityAddr,
  formatSockaddr,
  parseEntityAddr,
  sameEntityAddr
} from './types/entity-addr.js'
export type { EntityAddr, EntityAddrJson, EntityAddrType } from './types/entity-addr.js'
export {
  entityAddrvecCodec,
  entityAddrvecToJson,
  formatEntityAddrvec,
  legacyAddr,
  msgr2Addr,
  parseEntityAddrvec
} from './types/entity-addrvec.js'
export type { EntityAddrvec, EntityAddrvecJson } from './types/entity-addrvec.js'
export { canonicalHost } from './types/sockaddr.js'
export type { Sockaddr } from './types/sockaddr.js'
export { Errno, errnoName, errnoNumber, errnoText } from './errno.js'
export type { ErrnoName } from './errno.js'
export { isIPv4, isIPv6, parseIPv6 } from './types/ip.js'
export { formatPgId, parsePgId, pgIdCodec } from './types/pg-id.js'
export type { PgId } from './types/pg-id.js'
export { formatUtime, utimeCodec, utimeFromMillis, utimeToMillis } from './types/utime.js'
export type { Utime } from './types/utime.js'
export { NIL_UUID, parseUuid, uuidCodec } from './types/uuid.js'
export type { Uuid } from './types/uuid.js'
export { dumped, dumpInt, dumpUnsigned, forStringify, printable, stringifyJson, withJson } from './json.js'
export type { Json, JsonInteger, JsonObject } from './json.js'
export { fieldsToJson, toJson } from './to-json.js'
export { decodeByteString, encodeByteString } from './text.js'
export { compareUtf8, sortedByKey, sortedByNumber } from './std-order.js'
