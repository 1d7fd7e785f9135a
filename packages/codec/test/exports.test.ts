import { expect } from 'chai'
import * as codec from '@cephwire/codec'
import * as decodeOnly from '@cephwire/codec/decode-only'
import * as packed from '@cephwire/codec/packed'
import * as struct from '@cephwire/codec/struct'
import * as testing from '@cephwire/codec/testing'

describe('@cephwire/codec', () => {
  it('@cephwire/codec exports exactly the expected names', () => {
    expect(Object.keys(codec)).to.have.members([
      'BLANK_ADDR',
      'CEPH_FEATURES_ALL',
      'CephError',
      'CephFeature',
      'CodecError',
      'EntityType',
      'IncompatibleVersionError',
      'LimitError',
      'NIL_UUID',
      'Reader',
      'TrailingBytesError',
      'TruncatedError',
      'Writer',
      'authEntityCodec',
      'canonicalHost',
      'compareBytes',
      'compareUtf8',
      'concatBytes',
      'crc32c',
      'crc32cPortable',
      'decode',
      'decodeByteString',
      'defaultReaderLimits',
      'encode',
      'encodeByteString',
      'copyBytes',
      'errnoName',
      'errnoNumber',
      'errnoText',
      'explain',
      'dumpInt',
      'dumpUnsigned',
      'dumped',
      'entityAddrCodec',
      'entityAddrToJson',
      'entityAddrvecCodec',
      'entityAddrvecToJson',
      'entityNameCodec',
      'entityTypeName',
      'formatPgId',
      'parsePgId',
      'pgIdCodec',
      'featureNames',
      'formatAuthEntity',
      'fieldsToJson',
      'forStringify',
      'fromHex',
      'formatEntityAddr',
      'formatEntityAddrvec',
      'formatEntityName',
      'formatSockaddr',
      'formatUtime',
      'haveFeature',
      'isIPv4',
      'isError',
      'containsKey',
      'redactKeys',
      'Errno',
      'isIPv6',
      'parseIPv6',
      'legacyAddr',
      'msgr2Addr',
      'parseAuthEntity',
      'parseEntityAddr',
      'parseEntityAddrvec',
      'parseEntityName',
      'parseEntityType',
      'parseUuid',
      'printable',
      'sameEntityAddr',
      'sanitizeFeatures',
      'sortedByKey',
      'sortedByNumber',
      'stringifyJson',
      'toBytes',
      'toHex',
      'toJson',
      'utimeCodec',
      'utimeFromMillis',
      'utimeToMillis',
      'uuidCodec',
      'withJson'
    ])
  })

  it('@cephwire/codec/decode-only exports exactly the expected names', () => {
    expect(Object.keys(decodeOnly)).to.have.members(['createParser', 'createView'])
  })

  it('@cephwire/codec/packed exports exactly the expected names', () => {
    expect(Object.keys(packed)).to.have.members(['packed'])
  })

  it('@cephwire/codec/struct exports exactly the expected names', () => {
    expect(Object.keys(struct).sort()).to.deep.equal([
      'Table',
      'before',
      'blob',
      'bool',
      'byteString',
      'convert',
      'defined',
      'derivedFrom',
      'enumeration',
      'f32',
      'f64',
      'fromCodec',
      'hashMap',
      'hashSet',
      'like',
      'list',
      'map',
      'named',
      'nested',
      'onlySince',
      'openEnumeration',
      'optional',
      'padded',
      'pick',
      'printed',
      'readTail',
      'record',
      'rest',
      's16',
      's32',
      's64',
      's8',
      'sameAs',
      'set',
      'since',
      'string',
      'struct',
      'text',
      'trailing',
      'u16',
      'u32',
      'u64',
      'u8',
      'union',
      'unused',
      'versioned'
    ])
  })

  it('@cephwire/codec/testing exports exactly the expected names', () => {
    expect(Object.keys(testing)).to.have.members([
      'acceptedTruncations',
      'checkRoundTrip',
      'createRandom',
      'everySplit',
      'everyTruncation',
      'fromHex',
      'hexDump',
      'laterRelease',
      'parseJson',
      'toHex'
    ])
  })
})
