// For the other packages of Cephwire. Not part of the public API.
export { parseCephRelease } from './releases.js'
export { monFeatureCodec, monInfoCodec } from './monmap.js'
export { featureMapCodec, featureMapToJson } from './feature-map.js'
export { healthCheckCodec, healthCheckMapCodec, healthCheckMapToJson, healthMuteCodec } from './health.js'
export { mgrModuleInfoCodec, mgrModuleOptionCodec, mgrStandbyInfoCodec } from './mgrmap.js'
export type { MgrStandbyInfo } from './mgrmap.js'
export { serviceCodec, serviceDaemonCodec } from './servicemap.js'
export type { ServiceDaemon } from './servicemap.js'
export { compatSetCodec } from './fsmap/compat-set.js'
export { filesystemCodec, mirrorInfoCodec } from './fsmap/fsmap.js'
export { mdsInfoCodec, mdsInfoToJson } from './fsmap/mds-info.js'
export { pgMapDigestCodec, pgMapDigestToJson } from './pgmap/digest.js'
export { osdStatCodec } from './pgmap/osd-stat.js'
export {
  objectStatCollectionCodec,
  objectStatSumCodec,
  poolStatCodec,
  poolStatToJson,
  storeStatfsCodec
} from './pgmap/pool-stat.js'
export { osdInfoCodec, osdXinfoCodec } from './osdmap/osd.js'
export { encodingFeatures } from './osdmap/versions.js'
export { formatPgPool } from './osdmap/osdmap-text.js'
export { osdMapDistance, stableMod } from './osdmap/placement.js'
export { pgPoolCodec, pgPoolToJson } from './osdmap/pool/pool-codec.js'
export { poolOptNames } from './osdmap/pool/pool-parts.js'
export { crushItemWeights } from './crush/buckets.js'
export { crushDistance } from './crush/location.js'
export type { CrushLocation } from './crush/location.js'
export { nextOsdMap } from './osdmap/incremental/next-map.js'
