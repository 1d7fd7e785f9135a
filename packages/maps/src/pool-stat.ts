// A separate entry point, so that the client can decode pool statistics without loading the other maps.
export { poolStatCodec } from './pgmap/pool-stat.js'
export type { PoolStat } from './pgmap/pool-stat.js'
