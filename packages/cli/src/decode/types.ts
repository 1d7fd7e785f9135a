import * as base from '@cephwire/codec'
import { entityAddrToJson, entityAddrvecToJson, fieldsToJson } from '@cephwire/codec/internal'
import { CodecError, decode, encode, explain, toJson, authEntityCodec } from '@cephwire/codec'
import {
  authCapsInfoCodec,
  authTicketCodec,
  cephxAuthenticateCodec,
  cephxAuthorizeChallengeCodec,
  cephxAuthorizeCodec,
  cephxAuthorizeReplyCodec,
  cephxChallengeBlobCodec,
  cephxRequestHeaderCodec,
  cephxResponseHeaderCodec,
  cephxServerChallengeCodec,
  cephxServiceTicketCodec,
  cephxServiceTicketInfoCodec,
  cephxServiceTicketRequestCodec,
  cephxTicketBlobCodec,
  cryptoKeyCodec,
  entityAuthCodec
} from '@cephwire/auth/internal/cli'
import * as maps from '@cephwire/maps'
import { filesystemCodec, poolStatCodec } from '@cephwire/maps/internal'
import {
  compatSetCodec,
  featureMapCodec,
  featureMapToJson,
  healthCheckCodec,
  healthCheckMapCodec,
  healthCheckMapToJson,
  healthMuteCodec,
  mdsInfoCodec,
  mdsInfoToJson,
  mgrModuleInfoCodec,
  mgrModuleOptionCodec,
  mgrStandbyInfoCodec,
  mirrorInfoCodec,
  monFeatureCodec,
  monInfoCodec,
  objectStatCollectionCodec,
  objectStatSumCodec,
  osdInfoCodec,
  osdStatCodec,
  osdXinfoCodec,
  pgMapDigestCodec,
  pgMapDigestToJson,
  pgPoolCodec,
  pgPoolToJson,
  poolStatToJson,
  serviceCodec,
  serviceDaemonCodec,
  storeStatfsCodec
} from '@cephwire/maps/internal/cli'
import { decodeFront, logEntryCodec, messageCodecs } from '@cephwire/messages'
import { logTag } from '@cephwire/messages/internal'
import { blob, record, u16, u32, u64, u8 } from '@cephwire/codec/struct'
import type { Codec, Explanation, Features, Json } from '@cephwire/codec'
import type { EncodedMessage, MessageCodec } from '@cephwire/messages'

/** Result of decoding one object for `cephwire decode`. */
export interface Decoded {
  readonly json: Json
  /**
   * Re-encodes the decoded value for a peer with the given Ceph feature bits.
   * @throws CodecError if the value has no encoding for these features
   */
  encode(features: Features): Uint8Array
  /** Input bytes from which the value was decoded. Re-encoding the value is expected to reproduce them. */
  readonly bytes: Uint8Array
}

/** A type that `cephwire decode` can print. */
export interface Decodable {
  /** Ceph's type name, such as `entity_addr_t`. */
  readonly name: string
  /**
   * Decodes one value from its Ceph binary encoding.
   * @throws CodecError if the bytes are malformed
   */
  decode(bytes: Uint8Array): Decoded
  /**
   * Decodes a value and describes each encoded field, for `cephwire decode --explain`. Stops at the first decoding
   * error. On success, the first entry of the result covers the whole value.
   */
  explain(bytes: Uint8Array): Explanation
  /**
   * Whether the encoding contains a secret key. If so, undecodable bytes must not be printed, because they could be
   * part of the key.
   */
  readonly hasSecret?: boolean
}

/**
 * Wraps a codec as a type that `cephwire decode` can print.
 * @param print converts the value to JSON; by default every field is printed under its name
 */
function decodable<T>(name: string, codec: Codec<T>, print: (value: T) => object | Json = toJson): Decodable {
  return {
    name,
    decode(bytes) {
      const value = decode(codec, bytes)
      return { json: print(value) as Json, encode: features => encode(codec, value, features), bytes }
    },
    explain: bytes => explain({ decode: r => r.field(name, codec.decode) }, bytes)
  }
}

/**
 * Codec for a complete Ceph message with header and footer, in the format that `ceph-dencoder` reads. See
 * encode_message() in src/msg/Message.cc.
 */
const encodedMessage = record({
  seq: u64,
  tid: u64,
  type: u16,
  priority: u16,
  version: u16,
  frontLen: u32,
  middleLen: u32,
  dataLen: u32,
  dataOff: u16,
  srcType: u8,
  srcNum: u64,
  compatVersion: u16,
  reserved: u16,
  crc: u32,
  frontCrc: u32,
  middleCrc: u32,
  dataCrc: u32,
  flags: u8,
  front: blob,
  middle: blob,
  data: blob
})

/**
 * Wraps the codec of a Ceph message as a type that `cephwire decode` can print. The bytes to decode may be a complete
 * message or only its front section. A front section alone is assumed to have the message's current encoding version
 * (HEAD_VERSION).
 */
function messageType(codec: MessageCodec<unknown>): Decodable {
  const { name, type, headVersion: version, compatVersion } = codec
  const messageIn = (bytes: Uint8Array): EncodedMessage => {
    try {
      const message = decode(encodedMessage, bytes)
      if (message.type === type) return message
    } catch (error) {
      if (!(error instanceof CodecError)) throw error
    }
    return { type, version, compatVersion, front: bytes }
  }
  return {
    name,
    decode(bytes) {
      const message = messageIn(bytes)
      const value = decodeFront(codec, message)
      return { json: toJson(value), encode: features => encode(codec, value, features), bytes: message.front }
    },
    explain(bytes) {
      const { version, front } = messageIn(bytes)
      const before = front.byteOffset - bytes.byteOffset
      const explained = explain({ decode: r => r.field(name, r => codec.decode(r, version)) }, front)
      const fields = explained.fields.map(field => ({ ...field, offset: before + field.offset }))
      return { ...explained, fields, offset: before + explained.offset }
    }
  }
}

/** Types that `cephwire decode` supports. For a cephx key, only the key type is printed, never the secret. */
const types: readonly Decodable[] = [
  // @cephwire/codec
  decodable('entity_addr_t', base.entityAddrCodec, entityAddrToJson),
  decodable('entity_addrvec_t', base.entityAddrvecCodec, entityAddrvecToJson),
  decodable('entity_name_t', base.entityNameCodec, ({ type, num }) => ({ type: base.entityTypeName(type), num })),
  decodable('utime_t', base.utimeCodec, ({ sec, nsec }) => ({ seconds: sec, nanoseconds: nsec })),
  decodable('uuid_d', base.uuidCodec, uuid => ({ uuid })),
  // @cephwire/auth
  decodable('AuthCapsInfo', authCapsInfoCodec),
  decodable('AuthTicket', authTicketCodec),
  decodable('CephXAuthenticate', cephxAuthenticateCodec),
  decodable('CephXAuthorize', cephxAuthorizeCodec, ({ authorizerNonce, serverChallengePlusOne }) => ({
    nonce: authorizerNonce,
    have_challenge: serverChallengePlusOne !== undefined,
    server_challenge_plus_one: serverChallengePlusOne ?? 0n
  })),
  decodable('CephXAuthorizeChallenge', cephxAuthorizeChallengeCodec),
  decodable('CephXAuthorizeReply', cephxAuthorizeReplyCodec, ({ noncePlusOne, connectionSecret }) => ({
    nonce_plus_one: noncePlusOne,
    connection_secret: { length: connectionSecret.length }
  })),
  decodable('CephXChallengeBlob', cephxChallengeBlobCodec),
  decodable('CephXRequestHeader', cephxRequestHeaderCodec),
  decodable('CephXResponseHeader', cephxResponseHeaderCodec),
  decodable('CephXServerChallenge', cephxServerChallengeCodec),
  decodable('CephXServiceTicket', cephxServiceTicketCodec, ({ sessionKey, validity }) => ({
    session_key: toJson(sessionKey),
    validity: { seconds: validity.sec, nanoseconds: validity.nsec }
  })),
  decodable('CephXServiceTicketInfo', cephxServiceTicketInfoCodec),
  decodable('CephXServiceTicketRequest', cephxServiceTicketRequestCodec),
  decodable('CephXTicketBlob', cephxTicketBlobCodec),
  decodable('CryptoKey', cryptoKeyCodec, key => ({
    type: key.type,
    type_name: key.typeName,
    created: toJson(key.created),
    secret: { length: key.exportSecret().length }
  })),
  decodable('EntityAuth', entityAuthCodec),
  decodable('EntityName', authEntityCodec, ({ type, id }) => ({ type: base.entityTypeName(type), id })),
  // @cephwire/maps
  decodable('FeatureMap', featureMapCodec, featureMapToJson),
  decodable('MonMap', maps.monMapCodec, maps.monMapToJson),
  decodable('mon_feature_t', monFeatureCodec, features => ({ features: maps.monFeatureNames(features) })),
  decodable('mon_info_t', monInfoCodec, info => ({
    ...monInfoCodec.json(info),
    public_addrs: entityAddrvecToJson(info.publicAddrs)
  })),
  decodable('health_check_map_t', healthCheckMapCodec, healthCheckMapToJson),
  decodable('health_check_t', healthCheckCodec, healthCheckCodec.json),
  decodable('health_mute_t', healthMuteCodec, healthMuteCodec.json),
  decodable('CrushWrapper', maps.crushMapCodec, map => maps.crushMapToJson(map)),
  decodable('OSDMap', maps.osdMapCodec, map => maps.osdMapToJson(map)),
  decodable('OSDMap::Incremental', maps.osdMapIncrementalCodec, maps.osdMapIncrementalToJson),
  decodable('osd_info_t', osdInfoCodec),
  decodable('osd_xinfo_t', osdXinfoCodec),
  decodable('pg_pool_t', pgPoolCodec, pool => pgPoolToJson(pool)),
  decodable('pg_t', base.pgIdCodec),
  decodable('CompatSet', compatSetCodec, compatSetCodec.json),
  decodable('FSMap', maps.fsMapCodec, maps.fsMapToJson),
  decodable('FSMapUser', maps.fsMapUserCodec),
  decodable('Filesystem', filesystemCodec, filesystemCodec.json),
  decodable('MDSMap', maps.mdsMapCodec, maps.mdsMapToJson),
  decodable('MDSMap::mds_info_t', mdsInfoCodec, info => mdsInfoToJson(info)),
  decodable('MirrorInfo', mirrorInfoCodec, mirrorInfoCodec.json),
  decodable('MgrMap', maps.mgrMapCodec, maps.mgrMapToJson),
  decodable('MgrMap::ModuleInfo', mgrModuleInfoCodec, mgrModuleInfoCodec.json),
  decodable('MgrMap::ModuleOption', mgrModuleOptionCodec, mgrModuleOptionCodec.json),
  decodable('MgrMap::StandbyInfo', mgrStandbyInfoCodec, mgrStandbyInfoCodec.json),
  decodable('ServiceMap', maps.serviceMapCodec, maps.serviceMapToJson),
  decodable('ServiceMap::Daemon', serviceDaemonCodec, serviceDaemonCodec.json),
  decodable('ServiceMap::Service', serviceCodec, serviceCodec.json),
  decodable('PGMapDigest', pgMapDigestCodec, pgMapDigestToJson),
  decodable('object_stat_collection_t', objectStatCollectionCodec, ({ sum }) => ({
    stat_sum: objectStatSumCodec.json(sum)
  })),
  decodable('object_stat_sum_t', objectStatSumCodec, objectStatSumCodec.json),
  decodable('osd_stat_t', osdStatCodec, osdStatCodec.json),
  decodable('pool_stat_t', poolStatCodec, poolStatToJson),
  decodable('store_statfs_t', storeStatfsCodec, storeStatfsCodec.json),
  // @cephwire/messages
  ...messageCodecs.map(codec => messageType(codec as unknown as MessageCodec<unknown>)),
  decodable('LogEntry', logEntryCodec, ({ prio, msg, ...entry }) => ({
    ...fieldsToJson(entry),
    addrs: entityAddrvecToJson(entry.addrs),
    priority: logTag(prio),
    message: msg
  }))
]

const typesWithSecrets: ReadonlySet<string> = new Set([
  'CephXAuthorizeReply',
  'CephXServiceTicket',
  'CephXServiceTicketInfo',
  'CryptoKey',
  'EntityAuth'
])

/** All types that `cephwire decode` supports, keyed and sorted by Ceph's type name. */
export const decodableTypes: ReadonlyMap<string, Decodable> = new Map(
  types
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(type => [type.name, { hasSecret: typesWithSecrets.has(type.name), ...type }])
)
